package io.tempo.core.traceql.metrics;

import io.tempo.core.model.TraceId;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Keeps the best candidates of each of the {@link ExemplarSlots}. For one thread. */
final class ExemplarSet {

    /** Rough heap bytes of a candidate. */
    static final int CANDIDATE_BYTES = 1024;

    /**
     * A span that may become an exemplar.
     *
     * @param exponent its bucket, in functions that have buckets
     */
    record Candidate(TraceId traceId, SeriesKey key, int exponent, Exemplar exemplar) {

        private long priority() {
            return ExemplarSlots.priority(traceId);
        }
    }

    private final int budget;
    private final ExemplarSlots slots;
    private final int perSlot;

    /** By slot; within a slot the one with the smaller priority first. */
    private final Candidate[] kept;

    /**
     * @param budget how many exemplars there may be at most
     */
    ExemplarSet(TimeAxis axis, int budget) {
        this.budget = budget;
        this.slots = new ExemplarSlots(axis, budget);
        this.perSlot = slots.isAligned() ? 1 : 2;
        this.kept = new Candidate[slots.count() * perSlot];
    }

    ExemplarSlots slots() {
        return slots;
    }

    /** Whether any are wanted. */
    boolean isOn() {
        return budget > 0;
    }

    /** Whether a span of that trace and start would be kept. */
    boolean mayEnter(TraceId traceId, long startNanos) {
        Candidate last = kept[(slots.slot(startNanos) + 1) * perSlot - 1];
        return last == null || compare(ExemplarSlots.priority(traceId), startNanos, last) <= 0;
    }

    /** Adds a span that starts in the window; one that has less priority may go. */
    void add(Candidate candidate) {
        int at = slots.slot(candidate.exemplar.startNanos()) * perSlot;
        Candidate best = kept[at];
        if (perSlot == 1) {
            kept[at] = best == null || isBefore(candidate, best) ? candidate : best;
            return;
        }
        Candidate second = kept[at + 1];
        if (best != null && best.traceId.equals(candidate.traceId)) {
            kept[at] = isBefore(candidate, best) ? candidate : best;
        } else if (best == null || isBefore(candidate, best)) {
            kept[at] = candidate;
            kept[at + 1] = best == null ? second : best;
        } else if (second == null || isBefore(candidate, second)) {
            kept[at + 1] = candidate;
        }
    }

    void add(ExemplarSet other) {
        for (Candidate candidate : other.kept) {
            if (candidate != null) {
                add(candidate);
            }
        }
    }

    private static boolean isBefore(Candidate a, Candidate b) {
        int order = compare(a.priority(), a.exemplar.startNanos(), b);
        // Spans of one trace in different tables may start at the same time.
        return (order != 0 ? order : text(a).compareTo(text(b))) < 0;
    }

    private static String text(Candidate candidate) {
        return candidate.exemplar.labels().toString();
    }

    private static int compare(long priority, long startNanos, Candidate other) {
        int c = Long.compareUnsigned(priority, other.priority());
        return c != 0 ? c : Long.compare(startNanos, other.exemplar.startNanos());
    }

    /** All that are kept, by time. */
    List<Candidate> candidates() {
        List<Candidate> list = new ArrayList<>();
        for (Candidate candidate : kept) {
            if (candidate != null) {
                list.add(candidate);
            }
        }
        return list;
    }

    /** The chosen ones by group, each trace once, at most as many as may be. */
    Map<SeriesKey, List<Candidate>> byGroup() {
        Map<TraceId, Candidate> byTrace = new HashMap<>();
        for (Candidate candidate : candidates()) {
            byTrace.merge(candidate.traceId, candidate, (a, b) -> isBefore(b, a) ? b : a);
        }
        Map<SeriesKey, List<Candidate>> groups = new HashMap<>();
        int left = budget;
        for (Candidate candidate : candidates()) {
            if (left > 0 && byTrace.get(candidate.traceId) == candidate) {
                groups.computeIfAbsent(candidate.key, k -> new ArrayList<>()).add(candidate);
                left--;
            }
        }
        return groups;
    }
}
