package io.tempo.querier.diagnosis.count;

import com.google.common.collect.Maps;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.Verdict;
import io.tempo.core.counts.CountPlan;
import io.tempo.core.counts.CountTable;
import io.tempo.core.counts.Expansion;
import io.tempo.core.counts.Stratum;
import io.tempo.core.counts.Tally;
import io.tempo.core.index.tracerows.ErrorRow;
import io.tempo.core.jobs.RowsMessages;
import io.tempo.core.tempopb.TraceCause;

import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Counts the errors of a set of traces by {@link ErrorKey}, and the traces with errors by their
 * outcome. Not thread-safe.
 */
public final class ErrorCounts {
    /**
     * Limits the number of distinct errors, and so the memory. Beyond this number, new errors are
     * counted without their message, and beyond twice as many also without their operation.
     */
    private static final int MAX_KEYS = 4_000;

    private static final int KEY_BYTES = 300;

    /**
     * {@link #correctBy} replaces an uncertain count of an error only if the sample has at least
     * this many traces with that error.
     */
    private static final int ENOUGH_SAMPLED = 30;

    private final Map<Key, ErrorTally> tallies = new HashMap<>();
    private final Map<Outcome, Count> totals = new EnumMap<>(Outcome.class);

    /**
     * For each error key, how often a call with that error only passed on an error of its callee.
     */
    private final Map<ErrorKey, Double> passedOn = new HashMap<>();

    /**
     * Counts the traces in which every error is a failed call whose callee has no span, grouped by
     * the first error. The real error of such a trace may be in a span that has not arrived.
     */
    private final Map<ErrorKey, Double> withoutCallees = new HashMap<>();

    /** The error keys, without their message, that occur with several messages within one trace. */
    private final Set<ErrorKey> repeated = new HashSet<>();

    private long traces;
    private boolean isCut;

    /**
     * The key under which errors are counted together.
     *
     * @param lacksCallee whether the errors are calls without a child span. Such an error may
     *     really have begun in a span that has not arrived yet
     */
    public record Key(ErrorKey error, boolean lacksCallee) {}

    /**
     * Counts the errors of a trace that lie in the plan's time range. The trace counts once for
     * each distinct error, and stands for {@code stored} stored traces.
     *
     * @param withDetails whether to collect the values and examples of each error, and {@link
     *     #passedOn}
     */
    void add(
            CountedTrace trace,
            List<ErrorRow> errors,
            double stored,
            CountPlan plan,
            boolean withDetails) {
        Set<ErrorKey> seen = errors.size() == 1 ? null : new HashSet<>();
        ErrorRow first = null;
        boolean allLackCallees = true;
        for (ErrorRow error : errors) {
            ErrorKey key = error.type().key();
            if (!plan.covers(error.second()) || (seen != null && !seen.add(key))) {
                continue;
            }
            if (seen != null && !seen.add(key.withOtherMessages())) {
                repeated.add(key.withOtherMessages());
            }
            first = first == null ? error : first;
            boolean lacksCallee = error.has(Verdict.Trait.LACKS_CALLEE);
            allLackCallees &= lacksCallee;
            double weight = stored * error.adjustedCount();
            ErrorTally tally = tally(new Key(key, lacksCallee), error.type().fields());
            tally.add(
                    trace,
                    error,
                    stored,
                    weight == 1 && trace.isSure(),
                    (int) plan.stepOf(error.second()));
            if (withDetails) {
                tally.addDetails(trace, error, stored);
                for (ErrorKey call : error.type().chain()) {
                    addTo(passedOn, call, weight);
                }
            }
        }
        if (first != null) {
            double weight = stored * first.adjustedCount();
            traces++;
            totals.merge(
                    trace.outcome(), Count.of(weight, weight == 1 && trace.isSure()), Count::plus);
            if (allLackCallees) {
                addTo(withoutCallees, first.type().key(), weight);
            }
        }
    }

    private static void addTo(Map<ErrorKey, Double> sums, ErrorKey key, double weight) {
        if (sums.size() < 2 * MAX_KEYS || sums.containsKey(key)) {
            sums.merge(key, weight, Double::sum);
        }
    }

    private ErrorTally tally(Key key, TraceCause fields) {
        ErrorTally known = tallies.get(key);
        if (known != null) {
            return known;
        }
        ErrorKey error = key.error;
        if (tallies.size() >= MAX_KEYS && !error.message().isEmpty()) {
            error = error.withOtherMessages();
        }
        if (tallies.size() >= 2 * MAX_KEYS
                && !tallies.containsKey(new Key(error, key.lacksCallee))) {
            String service = tallies.size() < 3 * MAX_KEYS ? error.service() : "";
            error =
                    new ErrorKey(
                            service, Stratum.OTHER_OPERATIONS, "", "", "", ErrorKey.OTHER_MESSAGES);
        }
        isCut |= !error.equals(key.error);
        return tallies.computeIfAbsent(
                new Key(error, key.lacksCallee), _ -> new ErrorTally(fields));
    }

    /** Adds the errors of other traces. */
    public void add(ErrorCounts other) {
        add(other, Expansion.NONE);
    }

    /** Adds the scaled errors of a sampled block. */
    public void add(ErrorCounts other, Expansion expansion) {
        double weight = expansion.weight();
        other.tallies.forEach((key, more) -> tally(key, more.fields()).add(more, expansion));
        other.totals.forEach(
                (outcome, count) -> totals.merge(outcome, count.times(weight), Count::plus));
        other.passedOn.forEach((key, count) -> addTo(passedOn, key, weight * count));
        other.withoutCallees.forEach((key, count) -> addTo(withoutCallees, key, weight * count));
        repeated.addAll(other.repeated);
        traces += other.traces;
        isCut |= other.isCut;
    }

    /**
     * Corrects counts that rest on guesses with the help of a sample. This object has counted every
     * trace with an error, but has read it only in the blocks in which it has errors. Its spans in
     * other blocks can change the outcome, for example by showing that an error was handled. The
     * sample has few traces, but all their spans. So its estimate replaces an uncertain count if it
     * has at least 30 traces with that error.
     */
    public void correctBy(ErrorCounts sample) {
        sample.tallies.forEach(
                (key, sampled) -> {
                    ErrorTally own = tallies.get(key);
                    if (own != null
                            && own.requests().isEstimate()
                            && sampled.traces() >= ENOUGH_SAMPLED) {
                        tallies.put(key, sampled);
                    }
                });
        if (requests(_ -> true).isEstimate() && sample.traces >= ENOUGH_SAMPLED) {
            totals.clear();
            totals.putAll(sample.totals);
        }
    }

    /**
     * Corrects the estimates from a sample of blocks with a ratio estimator. If the precomputed
     * counts of the sampled blocks, scaled up in the same way, have half as many traces with an
     * error as those of all blocks, its estimate is doubled. Precomputed counts do not join split
     * traces, but that error is on both sides of the ratio.
     *
     * @param inAll must have the steps in which these errors were counted
     */
    public void calibrate(CountTable inSample, CountTable inAll) {
        Set<Object> lumped = new HashSet<>();
        for (Stratum error : inAll.tallies().keySet()) {
            if (error.message() == 0) {
                lumped.add(error.error() == 0 ? error.service() : error.error());
            }
        }
        Map<Outcome, Double> before = sumsByOutcome();
        tallies.forEach(
                (key, tally) -> {
                    Stratum error = Stratum.of(key.error);
                    Tally sampled = inSample.tallies().get(error);
                    Tally all = inAll.tallies().get(error);
                    if (sampled != null
                            && all != null
                            && Stream.of(error.error(), error.service(), "")
                                    .noneMatch(lumped::contains)) {
                        tally.calibrate((double) all.count() / (double) sampled.count(), all);
                    }
                });
        Map<Outcome, Double> after = sumsByOutcome();
        totals.replaceAll(
                (outcome, count) ->
                        before.get(outcome) == 0
                                ? count
                                : count.times(after.get(outcome) / before.get(outcome)));
    }

    private Map<Outcome, Double> sumsByOutcome() {
        return Maps.toMap(
                EnumSet.allOf(Outcome.class),
                outcome ->
                        tallies.values().stream()
                                .mapToDouble(one -> one.requests(outcome).value())
                                .sum());
    }

    /** Returns the counts and examples of each distinct error, as an unmodifiable map. */
    public Map<Key, ErrorTally> tallies() {
        return Collections.unmodifiableMap(tallies);
    }

    /**
     * Returns the number of requests with errors whose outcome is one of the wanted ones. The
     * result is marked as an estimate if the count of any outcome is one.
     */
    public Count requests(Predicate<Outcome> wanted) {
        Count sum =
                Maps.filterKeys(totals, wanted::test).values().stream()
                        .reduce(Count.NONE, Count::plus);
        return totals.values().stream().anyMatch(Count::isEstimate) ? sum.marked() : sum;
    }

    /** Returns how many traces with errors were actually read, without scaling up for sampling. */
    public long traces() {
        return traces;
    }

    /** Returns how often a call with the given error only passed on an error of its callee. */
    public double passedOn(ErrorKey call) {
        return passedOn.getOrDefault(call, 0.0);
    }

    /**
     * Returns the number of traces that have the given error first, and in which every error is a
     * failed call whose callee has no span. The real error of such a trace may be in a span that
     * has not arrived.
     */
    public double withoutCallees(ErrorKey first) {
        return withoutCallees.getOrDefault(first, 0.0);
    }

    /** Returns whether some trace has this error several times, with different messages. */
    public boolean hasSeveralMessages(ErrorKey key) {
        return repeated.contains(key.withOtherMessages());
    }

    /** Returns whether some counted traces represent more than one request, because of sampling. */
    public boolean isWeighted() {
        return totals.values().stream().mapToDouble(Count::value).sum() > (double) traces + 0.5;
    }

    /**
     * Returns whether there were more than 4,000 distinct errors, so that some were counted
     * together.
     */
    public boolean isCut() {
        return isCut;
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return tallies.values().stream().mapToLong(ErrorTally::memoryBytes).sum()
                + (long) KEY_BYTES * (passedOn.size() + withoutCallees.size() + repeated.size());
    }

    /** Returns the message that sends these counts to another process. */
    public RowsMessages.Errors toMessage() {
        RowsMessages.Errors.Builder message =
                RowsMessages.Errors.newBuilder()
                        .addAllTotals(Count.toMessages(totals))
                        .setTraces(traces)
                        .setIsCut(isCut);
        tallies.forEach(
                (key, tally) ->
                        message.addTalliesBuilder()
                                .setKey(toMessage(key.error))
                                .setLacksCallee(key.lacksCallee)
                                .setTally(tally.toMessage()));
        passedOn.forEach(
                (key, weight) ->
                        message.addPassedOnBuilder().setKey(toMessage(key)).setWeight(weight));
        withoutCallees.forEach(
                (key, weight) ->
                        message.addWithoutCalleesBuilder()
                                .setKey(toMessage(key))
                                .setWeight(weight));
        repeated.forEach(key -> message.addWithSeveralMessages(toMessage(key)));
        return message.build();
    }

    private static RowsMessages.Errors.Key toMessage(ErrorKey key) {
        return RowsMessages.Errors.Key.newBuilder()
                .setService(key.service())
                .setOperation(key.operation())
                .setExceptionType(key.exceptionType())
                .setCode(key.code())
                .setPeer(key.peer())
                .setMessage(key.message())
                .build();
    }

    /** Returns the counts of a message. */
    public static ErrorCounts of(RowsMessages.Errors message) {
        ErrorCounts counts = new ErrorCounts();
        for (RowsMessages.Errors.Entry entry : message.getTalliesList()) {
            counts.tallies.put(
                    new Key(keyOf(entry.getKey()), entry.getLacksCallee()),
                    ErrorTally.of(entry.getTally()));
        }
        counts.totals.putAll(Count.of(message.getTotalsList()));
        message.getPassedOnList()
                .forEach(one -> counts.passedOn.put(keyOf(one.getKey()), one.getWeight()));
        message.getWithoutCalleesList()
                .forEach(one -> counts.withoutCallees.put(keyOf(one.getKey()), one.getWeight()));
        message.getWithSeveralMessagesList().forEach(key -> counts.repeated.add(keyOf(key)));
        counts.traces = message.getTraces();
        counts.isCut = message.getIsCut();
        return counts;
    }

    private static ErrorKey keyOf(RowsMessages.Errors.Key key) {
        return new ErrorKey(
                key.getService(),
                key.getOperation(),
                key.getExceptionType(),
                key.getCode(),
                key.getPeer(),
                key.getMessage());
    }
}
