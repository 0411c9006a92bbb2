package io.tempo.querier.diagnosis.traces;

import io.tempo.core.calls.CallTarget;
import io.tempo.core.model.SpanOutcome;
import io.tempo.querier.facts.CallCounts;
import io.tempo.querier.facts.CallCounts.Group;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Estimates the successful calls whose client and server spans are in different sources.
 *
 * <p>The client's source has already counted each such call, as unanswered and under its address.
 * So the sample only has to tell who answered: if a service answers 90% of the sample's unanswered
 * calls to an address, it gets 90% of all of them. Calls without an address, such as messages, are
 * scaled up by the sample's share instead. Not thread-safe.
 */
final class SplitCallEstimate {
    /** If an address has at most this many calls in the sample, similar ones may have none. */
    private static final int FEW_CALLS = 2;

    private final Map<Group, Double> inSample;
    private final CallCounts splitCalls;
    private final double scale;

    /**
     * The counts of all sources with the estimated split calls.
     *
     * @param isDoubtful whether the sample is too small to tell services from external servers
     */
    record Result(CallCounts calls, boolean isDoubtful) {}

    /**
     * The caller's side of a call, as its span describes it, whether or not the call is answered.
     */
    private record CallerEnd(String caller, String address, String rpcService) {
        static CallerEnd of(Group group) {
            CallTarget target = CallTarget.parse(group.call().target());
            return new CallerEnd(
                    isAnswered(group) ? group.call().parentService() : group.service(),
                    target.name(),
                    target.rpcService());
        }

        boolean hasAddress() {
            return !address.equals(CallCounts.OTHER_TARGETS)
                    && !(address.isEmpty() && rpcService.isEmpty());
        }
    }

    /**
     * Creates an estimate from a joined sample.
     *
     * @param sample what the sources have counted in the sample, scaled up
     * @param splitCalls the sample's {@linkplain CallCounts#addSplitCalls split calls}, not scaled
     *     up
     * @param scale how many traces each sampled one stands for
     */
    SplitCallEstimate(CallCounts sample, CallCounts splitCalls, double scale) {
        this.inSample = successes(sample);
        this.splitCalls = splitCalls;
        this.scale = scale;
    }

    /**
     * Adds the estimated split calls to the counts of all sources. It may change {@code stored}.
     */
    Result complete(CallCounts stored) {
        if (splitCalls.groups().isEmpty()) {
            return new Result(stored, false);
        }
        Set<String> doubtful = callersWithBarelySampledAddresses(answered(successes(stored)));
        addSplitCalls(stored);
        Map<Group, Double> all = successes(stored);
        Map<CallerEnd, Double> answered = answered(all);
        Set<Group> assigned = new HashSet<>();
        Map<CallerEnd, Double> gains = new HashMap<>();
        boolean isDoubtful = false;
        for (Map.Entry<Group, Double> calls : all.entrySet()) {
            if (calls.getValue() <= 0 || !isUnsampledExternal(calls.getKey())) {
                continue;
            }
            // These are probably split too, and answered like the other calls to their address.
            CallerEnd end = CallerEnd.of(calls.getKey());
            if (answered.containsKey(end)) {
                assigned.add(calls.getKey());
                gains.merge(end, calls.getValue() / answered.get(end), Double::sum);
            } else if (doubtful.contains(end.caller())) {
                isDoubtful = true;
            }
        }
        return new Result(
                stored.times(group -> {
                    if (isAnswered(group) && isSuccess(group)) {
                        return 1 + gains.getOrDefault(CallerEnd.of(group), 0.0);
                    }
                    return assigned.contains(group.unweighted()) ? 0 : 1;
                }),
                isDoubtful);
    }

    /**
     * Returns the callers with an address whose callee is known only from a few sampled calls, as
     * when they call hundreds of pods whose spans all arrive late.
     */
    private Set<String> callersWithBarelySampledAddresses(Map<CallerEnd, Double> known) {
        Map<CallerEnd, Long> sampled = new HashMap<>();
        splitCalls
                .groups()
                .forEach((group, spans) -> {
                    if (isAnswered(group) && group.weight() > 0) {
                        sampled.merge(CallerEnd.of(group), spans.total(), Long::sum);
                    }
                });
        Set<String> callers = new HashSet<>();
        sampled.forEach((end, calls) -> {
            if (calls <= FEW_CALLS && end.hasAddress() && !known.containsKey(end)) {
                callers.add(end.caller());
            }
        });
        return callers;
    }

    private void addSplitCalls(CallCounts stored) {
        Map<Group, Double> inAll = successes(stored);
        Map<Group, Double> split = successes(splitCalls);
        Map<Group, Double> factors = new HashMap<>();
        // By how many calls the ratios exceed what the sample's share would give.
        Map<CallerEnd, Double> excess = new HashMap<>();
        split.forEach((group, count) -> {
            if (count < 0 && inSample.getOrDefault(group, 0.0) > 0) {
                double factor = scale * inAll.getOrDefault(group, 0.0) / inSample.get(group);
                factors.put(group, factor);
                if (!group.isRequest()) {
                    excess.merge(CallerEnd.of(group), count * (scale - factor), Double::sum);
                }
            }
        });
        Map<CallerEnd, Double> answered = answered(split);
        split.forEach((group, count) -> {
            if (count > 0 && isAnswered(group) && excess.containsKey(CallerEnd.of(group))) {
                CallerEnd end = CallerEnd.of(group);
                factors.put(group, scale + excess.get(end) / answered.get(end));
            }
        });
        stored.add(splitCalls.times(group -> factors.getOrDefault(group.unweighted(), 0.0)), 1);
        // These get the scale as their weight, so their counts are rounded like those of a sample.
        stored.add(
                splitCalls,
                group -> isSuccess(group) && !factors.containsKey(group.unweighted()) ? scale : 0);
    }

    /** The single span of a proxy also stands for the call to the proxy, so it is left alone. */
    private boolean isUnsampledExternal(Group group) {
        String above = group.call().parentService();
        return hasTarget(group, CallTarget.Kind.EXTERNAL)
                && CallerEnd.of(group).hasAddress()
                && (above.isEmpty() || above.equals(group.service()))
                && !inSample.containsKey(group);
    }

    private static Map<CallerEnd, Double> answered(Map<Group, Double> successes) {
        Map<CallerEnd, Double> sums = new HashMap<>();
        successes.forEach((group, count) -> {
            if (count > 0 && isAnswered(group)) {
                sums.merge(CallerEnd.of(group), count, Double::sum);
            }
        });
        return sums;
    }

    private static Map<Group, Double> successes(CallCounts counts) {
        Map<Group, Double> sums = new HashMap<>();
        counts.groups()
                .forEach((group, spans) -> {
                    if (isSuccess(group)) {
                        sums.merge(
                                group.unweighted(),
                                group.weight() * (double) spans.total(),
                                Double::sum);
                    }
                });
        return sums;
    }

    private static boolean isSuccess(Group group) {
        return group.call().outcome() == SpanOutcome.OK;
    }

    private static boolean isAnswered(Group group) {
        return hasTarget(group, CallTarget.Kind.SERVICE);
    }

    private static boolean hasTarget(Group group, CallTarget.Kind kind) {
        return !group.isRequest() && CallTarget.parse(group.call().target()).kind() == kind;
    }
}
