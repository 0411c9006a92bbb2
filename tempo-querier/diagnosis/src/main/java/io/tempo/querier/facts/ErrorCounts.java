package io.tempo.querier.facts;

import com.google.common.collect.Maps;
import com.google.common.collect.Multimaps;

import io.tempo.core.cause.ErrorAnalysis;
import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.counts.CountHistogram;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.counts.SampleExtrapolation;
import io.tempo.core.facts.ErrorFact;
import io.tempo.core.jobs.RowsMessages;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.facts.scan.CountedTrace;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Counts the errors of a set of traces by {@link ErrorKey}, and the traces with errors by their
 * outcome.
 *
 * <p>The counts keep within a memory budget. If they exceed it, each error first forgets its rare
 * messages and root operations, unless it is among the most harmful errors. If that is not enough,
 * the least harmful errors are <em>folded</em>, which means that errors that differ only in their
 * message or operation are counted together. Totals stay exact, and so does the count of each error
 * for which {@link #isFolded} is false. Not thread-safe.
 */
public final class ErrorCounts {
    /** The fewest errors that are folded into a new entry for their operation or service. */
    private static final int LEAST_FOLDED = 4;

    /** When errors are folded, a request that one has failed counts as this many other requests. */
    private static final int FAILURE_WEIGHT = 100;

    private static final int ADMISSION_FACTOR = 4;
    private static final int HARM_SLOTS = 1 << 15;

    private static final ErrorKey ALL_OTHERS = othersOf("");

    private static final int KEY_BYTES = 300;

    /**
     * {@link #correctBy} replaces an uncertain count of an error only if the sample has at least
     * this many traces with that error.
     */
    private static final int ENOUGH_SAMPLED = 30;

    private final Map<Key, ErrorTally> tallies = new HashMap<>();
    private final Map<TraceOutcome, EstimatedCount> totals = new EnumMap<>(TraceOutcome.class);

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

    private final long maxBytes;
    private MergedRareErrors folded = new MergedRareErrors();
    private long tallyBytes;

    /** The greatest harm of an error that was evicted; 0 until the budget is first used up. */
    private double evictedHarm;

    /** The harm that was folded since the last eviction, by the hash of the error. */
    private float[] foldedHarm;

    private long traces;

    /**
     * The key under which errors are counted together.
     *
     * @param lacksCallee whether the errors are calls without a child span. Such an error may
     *     really have begun in a span that has not arrived yet
     */
    public record Key(ErrorKey error, boolean lacksCallee) {}

    /** Creates empty counts that take about {@code maxBytes} of heap at most. */
    ErrorCounts(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Counts the errors of a trace that lie in the spec's time range. The trace counts once for
     * each distinct error, and stands for {@code stored} stored traces.
     *
     * @param withDetails whether to collect the values and examples of each error, and {@link
     *     #passedOn}
     */
    void add(
            CountedTrace trace,
            List<ErrorFact> errors,
            double stored,
            CountSpec spec,
            boolean withDetails) {
        Set<ErrorKey> seen = errors.size() == 1 ? null : new HashSet<>();
        ErrorFact first = null;
        boolean allLackCallees = true;
        for (ErrorFact error : errors) {
            ErrorKey key = error.type().key();
            if (!spec.covers(error.second()) || (seen != null && !seen.add(key))) {
                continue;
            }
            if (withDetails && seen != null && !seen.add(key.withOtherMessages())) {
                addRepeated(key.withOtherMessages());
            }
            first = first == null ? error : first;
            boolean lacksCallee = error.has(ErrorAnalysis.Trait.LACKS_CALLEE);
            allLackCallees &= lacksCallee;
            double weight = stored * error.adjustedCount();
            boolean failed =
                    error.has(ErrorAnalysis.Trait.CAUSE) && trace.outcome() == TraceOutcome.FAILED;
            Key own = new Key(key, lacksCallee);
            Key admitted = admit(own, harmOf(weight, failed ? weight : 0));
            ErrorTally tally = tally(admitted, error.type().fields());
            tallyBytes -= tally.memoryBytes();
            tally.add(
                    trace,
                    error,
                    stored,
                    weight == 1 && trace.isSure(),
                    (int) spec.stepOf(error.second()));
            if (withDetails) {
                if (admitted.equals(own) || tally.examples().isEmpty()) {
                    tally.addDetails(trace, error, stored);
                } else {
                    tally.omitDetails();
                }
                for (ErrorKey call : error.type().chain()) {
                    addTo(passedOn, call, weight);
                }
            }
            tallyBytes += tally.memoryBytes();
            shrinkIfFull();
        }
        if (first != null) {
            double weight = addToTotals(trace, first, stored);
            if (allLackCallees && withDetails) {
                addTo(withoutCallees, first.type().key(), weight);
            }
        }
    }

    /** Counts a trace only in the totals, if one of its errors lies in the spec's time range. */
    void addToTotals(CountedTrace trace, List<ErrorFact> errors, double stored, CountSpec spec) {
        for (ErrorFact error : errors) {
            if (spec.covers(error.second())) {
                addToTotals(trace, error, stored);
                return;
            }
        }
    }

    private double addToTotals(CountedTrace trace, ErrorFact first, double stored) {
        double weight = stored * first.adjustedCount();
        traces++;
        totals.merge(
                trace.outcome(),
                EstimatedCount.of(weight, weight == 1 && trace.isSure()),
                EstimatedCount::plus);
        return weight;
    }

    /** Each map of keys gets a tenth of the budget. If it is full, its lighter half is dropped. */
    private void addTo(Map<ErrorKey, Double> sums, ErrorKey key, double weight) {
        sums.merge(key, weight, Double::sum);
        if (isFull(sums.keySet())) {
            List<Map.Entry<ErrorKey, Double>> sorted = new ArrayList<>(sums.entrySet());
            sorted.sort(Map.Entry.comparingByValue());
            for (ErrorKey light :
                    sorted.stream().limit(sorted.size() / 2).map(Map.Entry::getKey).toList()) {
                sums.remove(light);
                folded.add(light);
            }
        }
    }

    private void addRepeated(ErrorKey key) {
        if (!isFull(repeated)) {
            repeated.add(key);
        } else if (!repeated.contains(key)) {
            folded.add(key);
        }
    }

    private boolean isFull(Set<ErrorKey> keys) {
        return (long) KEY_BYTES * keys.size() > maxBytes / 10;
    }

    private static double harmOf(ErrorTally tally) {
        return harmOf(tally.requests().value(), tally.requests(TraceOutcome.FAILED).value());
    }

    private static double harmOf(double requests, double failed) {
        return requests + FAILURE_WEIGHT * failed;
    }

    /**
     * Returns the key under which to count an error. Once the budget was used up, a new error gets
     * an entry only when it has done clearly more harm than those that were evicted. Otherwise most
     * of the time would go into entries that are evicted again.
     */
    private Key admit(Key key, double harm) {
        if (evictedHarm == 0 || tallies.containsKey(key) || outweighsEvicted(key.error, harm)) {
            return key;
        }
        Key target = new Key(key.error.withOtherMessages(), false);
        folded.add(key.error);
        folded.add(target.error);
        if (!tallies.containsKey(target) && !outweighsEvicted(target.error, harm)) {
            target = new Key(othersOf(key.error.service()), false);
            target = tallies.containsKey(target) ? target : new Key(ALL_OTHERS, false);
            folded.add(target.error);
        }
        return target;
    }

    private boolean outweighsEvicted(ErrorKey error, double harm) {
        int slot = (int) TraceOrder.mix(ListMatchingTraces.hashOf(error)) & (HARM_SLOTS - 1);
        foldedHarm[slot] += (float) harm;
        return foldedHarm[slot] > ADMISSION_FACTOR * evictedHarm;
    }

    private ErrorTally tally(Key key, TraceCause fields) {
        ErrorTally tally = tallies.get(key);
        if (tally == null) {
            tally = new ErrorTally(fields);
            tallies.put(key, tally);
            tallyBytes += tally.memoryBytes();
        }
        return tally;
    }

    private void add(Key key, ErrorTally more, SampleExtrapolation expansion, boolean withDetails) {
        ErrorTally tally = tally(key, more.fields());
        tallyBytes -= tally.memoryBytes();
        tally.add(more, expansion, withDetails || tally.examples().isEmpty());
        tallyBytes += tally.memoryBytes();
    }

    /** Frees about half of the budget if it is used up, so that this is rarely needed. */
    private void shrinkIfFull() {
        for (long kept = maxBytes / 2; kept > 0 && tallyBytes + keyBytes() > maxBytes; kept /= 2) {
            shrinkTo(kept);
        }
    }

    private long keyBytes() {
        return (long) KEY_BYTES * (passedOn.size() + withoutCallees.size() + repeated.size());
    }

    private void shrinkTo(long keptBytes) {
        record Ranked(Key key, ErrorTally tally, double harm, int hash) {}
        List<Ranked> ranked = new ArrayList<>(tallies.size());
        tallies.forEach((key, tally) -> {
            // Breaking ties by a hash makes all jobs keep the same errors.
            ranked.add(new Ranked(key, tally, harmOf(tally), ListMatchingTraces.hashOf(key.error)));
        });
        ranked.sort(
                Comparator.comparingDouble(Ranked::harm).reversed().thenComparingInt(Ranked::hash));
        Map<Key, ErrorTally> rest = new HashMap<>();
        tallyBytes = 0;
        for (Ranked one : ranked) {
            if (tallyBytes < keptBytes) {
                if (tallyBytes > keptBytes / 2) {
                    one.tally.trim();
                }
                tallyBytes += one.tally.memoryBytes();
            } else {
                evictedHarm = Math.max(evictedHarm, one.harm);
                rest.put(one.key, tallies.remove(one.key));
                folded.add(one.key.error);
                folded.add(one.key.error.withOtherMessages());
            }
        }
        foldedHarm = new float[HARM_SLOTS];
        fold(rest, ErrorKey::withOtherMessages, LEAST_FOLDED);
        fold(rest, error -> othersOf(error.service()), LEAST_FOLDED);
        fold(rest, _ -> ALL_OTHERS, 1);
    }

    /** Moves errors from {@code rest} to a coarser key, if it exists or has enough of them. */
    private void fold(Map<Key, ErrorTally> rest, UnaryOperator<ErrorKey> coarser, int least) {
        Multimaps.index(List.copyOf(rest.keySet()), key -> new Key(coarser.apply(key.error), false))
                .asMap()
                .forEach((target, keys) -> {
                    if (keys.size() >= least || tallies.containsKey(target)) {
                        folded.add(target.error);
                        keys.forEach(key ->
                                add(target, rest.remove(key), SampleExtrapolation.NONE, false));
                        ErrorTally sum = tallies.get(target);
                        tallyBytes -= sum.memoryBytes();
                        sum.trim();
                        tallyBytes += sum.memoryBytes();
                    }
                });
    }

    private static ErrorKey othersOf(String service) {
        return new ErrorKey(
                service, CountKey.OTHER_OPERATIONS, "", "", "", ErrorKey.OTHER_MESSAGES);
    }

    /** Adds the errors of other traces. */
    public void add(ErrorCounts other) {
        add(other, SampleExtrapolation.NONE);
    }

    /** Adds the scaled errors of a sampled block. */
    public void add(ErrorCounts other, SampleExtrapolation expansion) {
        double weight = expansion.weight();
        other.tallies.forEach((key, more) -> {
            Key admitted = admit(key, weight * harmOf(more));
            add(admitted, more, expansion, admitted.equals(key));
            shrinkIfFull();
        });
        other.totals.forEach((outcome, count) ->
                totals.merge(outcome, count.times(weight), EstimatedCount::plus));
        other.passedOn.forEach((key, count) -> addTo(passedOn, key, weight * count));
        other.withoutCallees.forEach((key, count) -> addTo(withoutCallees, key, weight * count));
        other.repeated.forEach(this::addRepeated);
        traces += other.traces;
        folded.add(other.folded);
    }

    /**
     * Corrects counts that rest on guesses with the help of a sample. This object has counted every
     * trace with an error, but has read it only in the blocks in which it has errors. Its spans in
     * other blocks can change the outcome, for example by showing that an error was handled. The
     * sample has few traces, but all their spans. So its estimate replaces an uncertain count if it
     * has at least 30 traces with that error.
     */
    public void correctBy(ErrorCounts sample) {
        sample.tallies.forEach((key, sampled) -> {
            ErrorTally own = tallies.get(key);
            if (own != null
                    && own.requests().isEstimate()
                    && sampled.traces() >= ENOUGH_SAMPLED
                    && !sample.isFolded(key.error)) {
                tallies.put(key, sampled);
                tallyBytes += sampled.memoryBytes() - own.memoryBytes();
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
        for (CountKey error : inAll.tallies().keySet()) {
            if (error.message() == 0) {
                lumped.add(error.error() == 0 ? error.service() : error.error());
            }
        }
        Map<TraceOutcome, Double> before = sumsByOutcome();
        tallies.forEach((key, tally) -> {
            CountKey error = CountKey.of(key.error);
            CountHistogram sampled = inSample.tallies().get(error);
            CountHistogram all = inAll.tallies().get(error);
            if (sampled != null
                    && all != null
                    && Stream.of(error.error(), error.service(), "").noneMatch(lumped::contains)) {
                tally.calibrate((double) all.count() / (double) sampled.count(), all);
            }
        });
        Map<TraceOutcome, Double> after = sumsByOutcome();
        totals.replaceAll((outcome, count) ->
                before.get(outcome) == 0
                        ? count
                        : count.times(after.get(outcome) / before.get(outcome)));
    }

    private Map<TraceOutcome, Double> sumsByOutcome() {
        return Maps.toMap(
                EnumSet.allOf(TraceOutcome.class),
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
    public EstimatedCount requests(Predicate<TraceOutcome> wanted) {
        EstimatedCount sum =
                Maps.filterKeys(totals, wanted::test).values().stream()
                        .reduce(EstimatedCount.NONE, EstimatedCount::plus);
        return totals.values().stream().anyMatch(EstimatedCount::isEstimate) ? sum.marked() : sum;
    }

    /** Returns whether all errors lie in a range of time steps. */
    public boolean areInSteps(IntPredicate range) {
        return tallies.values().stream().allMatch(tally -> tally.isInSteps(range));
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
        return totals.values().stream().mapToDouble(EstimatedCount::value).sum()
                > (double) traces + 0.5;
    }

    /** Returns whether the errors exceeded the memory budget, so that some were folded. */
    public boolean isCut() {
        return !folded.isEmpty();
    }

    /**
     * Returns whether the tally of a key may be wrong because of folding: it lacks occurrences, or
     * has those of other errors.
     */
    public boolean isFolded(ErrorKey key) {
        return folded.mayHave(key);
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return tallyBytes
                + keyBytes()
                + folded.memoryBytes()
                + (foldedHarm == null ? 0 : Float.BYTES * HARM_SLOTS);
    }

    /** Returns the message that sends these counts to another process. */
    public RowsMessages.Errors toMessage() {
        RowsMessages.Errors.Builder message =
                RowsMessages.Errors.newBuilder()
                        .addAllTotals(EstimatedCount.toMessages(totals))
                        .setTraces(traces)
                        .setIsCut(isCut())
                        .setFolded(folded.toBytes());
        tallies.forEach((key, tally) ->
                message.addTalliesBuilder()
                        .setKey(toMessage(key.error))
                        .setLacksCallee(key.lacksCallee)
                        .setTally(tally.toMessage()));
        passedOn.forEach((key, weight) ->
                message.addPassedOnBuilder().setKey(toMessage(key)).setWeight(weight));
        withoutCallees.forEach((key, weight) ->
                message.addWithoutCalleesBuilder().setKey(toMessage(key)).setWeight(weight));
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
        ErrorCounts counts = new ErrorCounts(FactResult.MAX_COUNT_BYTES);
        for (RowsMessages.Errors.Entry entry : message.getTalliesList()) {
            counts.tallies.put(
                    new Key(keyOf(entry.getKey()), entry.getLacksCallee()),
                    ErrorTally.of(entry.getTally()));
        }
        counts.totals.putAll(EstimatedCount.of(message.getTotalsList()));
        message.getPassedOnList()
                .forEach(one -> counts.passedOn.put(keyOf(one.getKey()), one.getWeight()));
        message.getWithoutCalleesList()
                .forEach(one -> counts.withoutCallees.put(keyOf(one.getKey()), one.getWeight()));
        message.getWithSeveralMessagesList().forEach(key -> counts.repeated.add(keyOf(key)));
        counts.traces = message.getTraces();
        counts.folded = MergedRareErrors.of(message.getFolded());
        counts.tallyBytes =
                counts.tallies.values().stream().mapToLong(ErrorTally::memoryBytes).sum();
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
