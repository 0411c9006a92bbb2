package io.tempo.querier.diagnosis.count;

import com.google.common.collect.Maps;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.Verdict;
import io.tempo.core.counts.CountPlan;
import io.tempo.core.counts.Stratum;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.tracerows.ErrorRow;
import io.tempo.core.tempopb.TraceCause;

import java.io.IOException;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The errors of some traces by their keys, and these traces by their outcome. Not thread-safe. */
public final class ErrorCounts {
    /** Further errors are counted without their message, and then without their operation. */
    private static final int MAX_KEYS = 4_000;

    private static final int KEY_BYTES = 300;

    /** Groups of a key that was counted so often in a sample are as good as counted. */
    private static final int ENOUGH_SAMPLED = 30;

    private final Map<Key, ErrorTally> tallies = new HashMap<>();
    private final Map<Outcome, Count> totals = new EnumMap<>(Outcome.class);

    /** The errors that calls had only passed on. */
    private final Map<ErrorKey, Double> passedOn = new HashMap<>();

    /** The traces whose errors all lack their callee, by the first of these. */
    private final Map<ErrorKey, Double> withoutCallees = new HashMap<>();

    /** The keys without a message of which some trace has several messages. */
    private final Set<ErrorKey> repeated = new HashSet<>();

    private long traces;
    private boolean isCut;

    /**
     * Errors that are counted together.
     *
     * @param lacksCallee whether they are calls without a span below them, so that their error may
     *     have begun in a span that has not arrived
     */
    public record Key(ErrorKey error, boolean lacksCallee) {}

    /** Counts the errors of a trace that a plan covers. A trace counts once for each key. */
    void add(CountedTrace trace, List<ErrorRow> errors, double stored, CountPlan plan) {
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
            tally(new Key(key, lacksCallee), error.type().fields())
                    .add(
                            trace,
                            error,
                            stored,
                            weight == 1 && trace.isSure(),
                            (int) plan.stepOf(error.second()));
            for (ErrorKey call : error.type().chain()) {
                addTo(passedOn, call, weight);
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
        other.tallies.forEach((key, more) -> tally(key, more.fields()).add(more));
        other.totals.forEach((outcome, count) -> totals.merge(outcome, count, Count::plus));
        other.passedOn.forEach((key, weight) -> addTo(passedOn, key, weight));
        other.withoutCallees.forEach((key, weight) -> addTo(withoutCallees, key, weight));
        repeated.addAll(other.repeated);
        traces += other.traces;
        isCut |= other.isCut;
    }

    /**
     * Replaces the counts that are not certain by those of a sample of the same traces, where that
     * has enough of them. These counts have every error, but not the other parts of its trace.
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

    public Map<Key, ErrorTally> tallies() {
        return Collections.unmodifiableMap(tallies);
    }

    /** The traces with errors that have some outcomes. If any is a guess, all counts are marked. */
    public Count requests(Predicate<Outcome> wanted) {
        Count sum =
                Maps.filterKeys(totals, wanted::test).values().stream()
                        .reduce(Count.NONE, Count::plus);
        return totals.values().stream().anyMatch(Count::isEstimate) ? sum.marked() : sum;
    }

    /** The traces with errors that were counted. */
    public long traces() {
        return traces;
    }

    /** How often calls with a key only passed an error on. */
    public double passedOn(ErrorKey call) {
        return passedOn.getOrDefault(call, 0.0);
    }

    /** The traces whose errors all lack their callee, and whose first error has a key. */
    public double withoutCallees(ErrorKey first) {
        return withoutCallees.getOrDefault(first, 0.0);
    }

    /** Whether a trace has errors that differ from a key only in their messages. */
    public boolean hasSeveralMessages(ErrorKey key) {
        return repeated.contains(key.withOtherMessages());
    }

    /** Whether some traces stand for more than themselves. */
    public boolean isWeighted() {
        return totals.values().stream().mapToDouble(Count::value).sum() > (double) traces + 0.5;
    }

    /** Whether there were too many different errors to count each by itself. */
    public boolean isCut() {
        return isCut;
    }

    /** Heap bytes, about. */
    public long memoryBytes() {
        return tallies.values().stream().mapToLong(ErrorTally::memoryBytes).sum()
                + (long) KEY_BYTES * (passedOn.size() + withoutCallees.size() + repeated.size());
    }

    void write(PageOutput out) {
        out.writeVarint(tallies.size());
        tallies.forEach(
                (key, tally) -> {
                    write(key.error, out);
                    out.writeByte(key.lacksCallee ? 1 : 0);
                    tally.write(out);
                });
        for (Outcome outcome : Outcome.values()) {
            totals.getOrDefault(outcome, Count.NONE).write(out);
        }
        for (Map<ErrorKey, Double> sums : List.of(passedOn, withoutCallees)) {
            out.writeVarint(sums.size());
            sums.forEach(
                    (key, weight) -> {
                        write(key, out);
                        out.writeDouble(weight);
                    });
        }
        out.writeVarint(repeated.size());
        repeated.forEach(key -> write(key, out));
        out.writeVarint(traces);
        out.writeByte(isCut ? 1 : 0);
    }

    private static void write(ErrorKey key, PageOutput out) {
        Stream.of(
                        key.service(),
                        key.operation(),
                        key.exceptionType(),
                        key.code(),
                        key.peer(),
                        key.message())
                .forEach(out::writeText);
    }

    static ErrorCounts read(PageInput in) throws IOException {
        ErrorCounts counts = new ErrorCounts();
        for (int left = in.readCount(); left > 0; left--) {
            counts.tallies.put(new Key(readKey(in), in.readByte() == 1), ErrorTally.read(in));
        }
        for (Outcome outcome : Outcome.values()) {
            counts.totals.put(outcome, Count.read(in));
        }
        for (Map<ErrorKey, Double> sums : List.of(counts.passedOn, counts.withoutCallees)) {
            for (int left = in.readCount(); left > 0; left--) {
                sums.put(readKey(in), in.readDouble());
            }
        }
        for (int left = in.readCount(); left > 0; left--) {
            counts.repeated.add(readKey(in));
        }
        counts.traces = in.readVarint();
        counts.isCut = in.readByte() == 1;
        return counts;
    }

    private static ErrorKey readKey(PageInput in) throws IOException {
        return new ErrorKey(
                in.readText(),
                in.readText(),
                in.readText(),
                in.readText(),
                in.readText(),
                in.readText());
    }
}
