package io.tempo.querier.diagnosis.map;

import static io.tempo.querier.diagnosis.map.ServiceMapFields.CALLER;
import static io.tempo.querier.diagnosis.map.ServiceMapFields.OUTCOME;
import static io.tempo.querier.diagnosis.map.ServiceMapFields.SERVICE;
import static io.tempo.querier.diagnosis.map.ServiceMapFields.TARGET;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.calls.CallIntrinsics;
import io.tempo.core.calls.CallTarget;
import io.tempo.core.facts.DurationBuckets;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.facts.CallCounts;
import io.tempo.querier.facts.EstimatedCount;
import io.tempo.querier.facts.Histogram;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The calls from one service that have the same target and outcome.
 *
 * @param callee the service whose spans answer the calls; "" if the calls have no span of a callee
 * @param durations the durations of the calls; empty if the calls were only counted
 */
record CallGroup(
        String caller,
        String callee,
        CallTarget target,
        SpanOutcome outcome,
        EstimatedCount calls,
        List<Weighted> durations) {
    /**
     * A number of calls below this is treated as zero. Weighted counts are added and subtracted as
     * doubles, so a count that should be zero can keep a small rounding error.
     */
    private static final double LEAST_CALLS = 1e-3;

    /**
     * A histogram of durations, each of which stands for {@code weight} calls. The weight is above
     * 1 because of sampling, and negative for calls that are subtracted; see {@link
     * CallCounts.Group#weight}.
     */
    record Weighted(Histogram durations, double weight) {}

    /**
     * Returns the calls in the given counts, grouped by caller, target and outcome. The counts of
     * requests to each service are skipped.
     */
    static List<CallGroup> of(CallCounts counts) {
        Map<CallCounts.Group, List<Weighted>> byCall = new HashMap<>();
        counts.groups()
                .forEach((group, durations) -> {
                    if (!group.isRequest()) {
                        byCall.computeIfAbsent(group.unweighted(), _ -> new ArrayList<>())
                                .add(new Weighted(durations, group.weight()));
                    }
                });
        cancelInFolded(byCall, CallCounts.Group::withOtherTarget);
        cancelInFolded(byCall, CallCounts.Group::withOtherCallee);
        List<CallGroup> groups = new ArrayList<>();
        byCall.forEach((group, all) -> {
            double calls = sum(all);
            if (calls > LEAST_CALLS) {
                boolean isExact = all.stream().allMatch(one -> Math.abs(one.weight) == 1);
                groups.addAll(
                        of(group.service(), group.call(), EstimatedCount.of(calls, isExact), all));
            }
        });
        // Any edge of a caller may have lost calls to its folded group. And without the addresses
        // of services, an unanswered call to one of them looks like a call to an external server.
        boolean lacksAddresses =
                groups.stream().anyMatch(one -> one.isAnswered() && one.lacksName());
        Set<String> doubtful =
                groups.stream()
                        .filter(one ->
                                one.isFolded()
                                        || (lacksAddresses
                                                && one.target.kind() == CallTarget.Kind.EXTERNAL))
                        .map(CallGroup::caller)
                        .collect(Collectors.toSet());
        groups.replaceAll(
                one -> doubtful.contains(one.caller) ? one.withCalls(one.calls.marked()) : one);
        return groups;
    }

    /** Moves a negative sum to the folded group, which has the calls that it cancels. */
    private static void cancelInFolded(
            Map<CallCounts.Group, List<Weighted>> byCall, UnaryOperator<CallCounts.Group> folded) {
        for (CallCounts.Group group : List.copyOf(byCall.keySet())) {
            if (sum(byCall.get(group)) < -LEAST_CALLS) {
                CallCounts.Group target = folded.apply(group);
                List<Weighted> moved = byCall.remove(group);
                byCall.computeIfAbsent(target, _ -> new ArrayList<>()).addAll(moved);
            }
        }
    }

    private static double sum(List<Weighted> all) {
        return all.stream().mapToDouble(one -> one.weight * (double) one.durations.total()).sum();
    }

    CallGroup withCalls(EstimatedCount other) {
        return new CallGroup(caller, callee, target, outcome, other, durations);
    }

    /**
     * Returns the calls in all traces of a time range, from the span counts that indexes have
     * precomputed. These do not connect a caller and a callee in different blocks, so the counts
     * are marked as estimates.
     */
    static List<CallGroup> ofRollups(ServiceMapQueries source, DiagnosisFilter time)
            throws InterruptedException {
        String count =
                " | count_over_time() by ("
                        + String.join(", ", CALLER, SERVICE, TARGET, OUTCOME)
                        + ")";
        List<CallGroup> groups = new ArrayList<>();
        for (Series series :
                source.measure(
                        SpanQueries.where(time.everything(), CallIntrinsics.CONDITION, count))) {
            List<KeyValue> fields = series.labels();
            SpanDimensions.Call call =
                    new SpanDimensions.Call(
                            KeyValues.text(fields, CALLER),
                            KeyValues.text(fields, TARGET),
                            SpanOutcome.valueOf(
                                    KeyValues.text(fields, OUTCOME).toUpperCase(Locale.ROOT)));
            EstimatedCount calls = EstimatedCount.of(series.values()[0], true).marked();
            groups.addAll(of(KeyValues.text(fields, SERVICE), call, calls, List.of()));
        }
        return groups;
    }

    private static List<CallGroup> of(
            String service,
            SpanDimensions.Call call,
            EstimatedCount calls,
            List<Weighted> durations) {
        String above = call.parentService();
        CallTarget target = CallTarget.parse(call.target());
        if (target.kind() == CallTarget.Kind.SERVICE) {
            return List.of(new CallGroup(above, service, target, call.outcome(), calls, durations));
        }
        CallGroup own = new CallGroup(service, "", target, call.outcome(), calls, durations);
        // A proxy with a single span both answers a call and makes one, so that span gives two
        // groups.
        if (above.isEmpty() || above.equals(service)) {
            return List.of(own);
        }
        CallTarget proxy = new CallTarget(CallTarget.Kind.SERVICE, "", "");
        return List.of(own, new CallGroup(above, service, proxy, call.outcome(), calls, durations));
    }

    /** Returns the 95th percentile of the groups' durations in nanoseconds; 0 if they have none. */
    static long p95(List<CallGroup> groups) {
        NavigableMap<Integer, Double> buckets = new TreeMap<>();
        for (CallGroup group : groups) {
            for (Weighted some : group.durations) {
                some.durations.forEach((bucket, count) ->
                        buckets.merge(bucket, some.weight * (double) count, Double::sum));
            }
        }
        double below = 0.95 * buckets.values().stream().mapToDouble(Double::doubleValue).sum();
        for (Map.Entry<Integer, Double> bucket : buckets.entrySet()) {
            below -= bucket.getValue();
            if (below <= LEAST_CALLS) {
                return DurationBuckets.nanosOf(bucket.getKey());
            }
        }
        return 0;
    }

    /**
     * Returns a key for comparing calls without knowing who answered them. It has only what the
     * caller's span tells: the calling service, the address and the RPC service that it called, and
     * the outcome.
     */
    List<Object> callerEnd() {
        return List.of(caller, target.name(), target.rpcService(), outcome);
    }

    /** Returns a key for comparing answered calls: both services, and the outcome. */
    List<Object> ends() {
        return List.of(caller, callee, outcome);
    }

    /** Returns whether these are the calls to many rare targets, which were counted together. */
    boolean isFolded() {
        return isAnswered() ? callee.equals(CallCounts.OTHER_TARGETS) : lacksName();
    }

    /** Returns whether the name or address of the target was folded. The callee may be known. */
    boolean lacksName() {
        return target.name().equals(CallCounts.OTHER_TARGETS);
    }

    boolean lacksDatabase() {
        return target.kind() == CallTarget.Kind.DATABASE && target.name().isEmpty();
    }

    boolean isAnswered() {
        return target.kind() == CallTarget.Kind.SERVICE;
    }

    /** Returns the TraceQL condition that selects these calls, whatever their outcome. */
    String condition() {
        if (isFolded()) {
            return ServiceMapFields.equal(isAnswered() ? CALLER : SERVICE, caller)
                    + " && "
                    + TARGET
                    + " =~ \""
                    + target.kind().word()
                    + ":.*\"";
        }
        return isAnswered()
                ? ServiceMapFields.equal(CALLER, caller)
                        + " && "
                        + ServiceMapFields.equal(SERVICE, callee)
                : ServiceMapFields.equal(SERVICE, caller)
                        + " && "
                        + ServiceMapFields.equal(TARGET, target.text());
    }
}
