package io.tempo.core.search;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Keeps the traces that come first in some order, up to a limit. Fragments of one trace are merged.
 * A trace competes with the position of its best fragment, so that the order in which fragments are
 * added does not decide which traces are kept. Thread-safe.
 *
 * <p>Callers check {@link #mayEnter} before they build a trace, and can skip whole tables whose
 * traces all rank below {@link #thresholdNanos}.
 */
public final class TopTraces {

    private final TraceOrder order;
    private final int limit;
    private final LongSupplier floorNanos;
    private final Predicate<TraceId> wanted;
    private final long maxBytes;
    private final Optional<TracePosition> after;
    private final Map<TraceId, Kept> byId = new HashMap<>();
    private final TreeSet<Kept> ordered;
    private volatile long thresholdNanos;
    private long bytes;
    private LongConsumer growth = _ -> {};

    /**
     * A trace that is kept.
     *
     * @param best the fragment that ranks highest
     * @param merged all of its fragments
     */
    public record Kept(TraceMatch best, TraceMatch merged) {

        private boolean hasParts() {
            return !best.equals(merged);
        }

        private long memoryBytes() {
            return merged.memoryBytes() + (hasParts() ? best.memoryBytes() : 0);
        }
    }

    /**
     * Keeps the newest traces.
     *
     * @param limit how many traces to keep, at least 1
     */
    public TopTraces(int limit) {
        this(TraceOrder.NEWEST, limit, () -> 0, Long.MAX_VALUE);
    }

    /**
     * @param limit how many traces to keep, at least 1
     * @param floorNanos traces that rank below it are not wanted, since others have been found
     *     elsewhere; 0 for none, may rise
     * @param maxBytes memory that the kept traces may take; see {@link AnswerTooLargeException}
     */
    public TopTraces(TraceOrder order, int limit, LongSupplier floorNanos, long maxBytes) {
        this(order, limit, floorNanos, maxBytes, id -> true, Optional.empty());
    }

    /**
     * Creates a collector that accepts only some traces.
     *
     * @param wanted tells them
     * @param after only traces and fragments that come after it {@link #mayEnter}
     */
    public TopTraces(
            TraceOrder order,
            int limit,
            LongSupplier floorNanos,
            long maxBytes,
            Predicate<TraceId> wanted,
            Optional<TracePosition> after) {
        if (limit < 1) {
            throw new IllegalArgumentException("a search keeps at least 1 trace, got " + limit);
        }
        this.order = order;
        this.ordered = new TreeSet<>(Comparator.comparing(Kept::best, order.comparator()));
        this.after = after;
        this.limit = limit;
        this.floorNanos = floorNanos;
        this.maxBytes = maxBytes;
        this.wanted = wanted;
    }

    /** Sets who is told {@link #memoryBytes} after each trace; it may wait or throw. */
    public synchronized void reportMemoryTo(LongConsumer heldBytes) {
        growth = heldBytes;
    }

    /** How many traces are kept at most. */
    int limit() {
        return limit;
    }

    /** Nothing that ranks below this enters, not even a fragment of a trace that is kept. */
    long floorNanos() {
        return floorNanos.getAsLong();
    }

    /** Which traces are preferred. */
    public TraceOrder order() {
        return order;
    }

    /**
     * A trace that ranks below this cannot enter any more, unless another fragment of it is kept
     * already; 0 as long as there is room. In nanoseconds, of what the order goes by: the start
     * (unix time) or the duration. Never falls.
     */
    public long thresholdNanos() {
        long floor = floorNanos.getAsLong();
        long own = thresholdNanos;
        return Long.compareUnsigned(floor, own) > 0 ? floor : own;
    }

    /**
     * Whether traces of data that ends at a time may rank high enough; its end says nothing of how
     * long they are.
     *
     * @param endNanos unix time, unsigned
     */
    public boolean mayGainFrom(long endNanos) {
        return switch (order) {
            case NEWEST -> endNanos < 0 || endNanos >= thresholdNanos();
            case LONGEST, RANDOM -> true;
        };
    }

    /** Whether a table may have traces of a rank that is wanted, by its statistics. */
    public boolean mayGainFrom(TraceTable table) {
        Optional<Bounds> ranks =
                switch (order) {
                    case NEWEST -> table.bounds(TraceTable.NumberField.TRACE_START);
                    case LONGEST -> table.bounds(TraceTable.NumberField.TRACE_DURATION);
                    case RANDOM -> Optional.empty();
                };
        if (ranks.isEmpty() || ranks.get().min() < 0) {
            return true;
        }
        long ceiling = after.map(order::rank).orElse(-1L);
        return Long.compareUnsigned(ranks.get().max(), floorNanos()) >= 0
                && Long.compareUnsigned(ranks.get().min(), ceiling) <= 0;
    }

    /** Whether a trace would be kept if it were added now. */
    public boolean mayEnter(TraceId id, long startNanos, long durationNanos) {
        long rank = order.rankNanos(id, startNanos, durationNanos);
        if (Long.compareUnsigned(rank, floorNanos.getAsLong()) < 0 || !wanted.test(id)) {
            return false;
        }
        if (after.isPresent()
                && !order.isAfter(new TracePosition(id, startNanos, durationNanos), after.get())) {
            return false;
        }
        long threshold = thresholdNanos;
        if (threshold == 0 || Long.compareUnsigned(rank, threshold) > 0) {
            return true;
        }
        synchronized (this) {
            if (byId.size() < limit || byId.containsKey(id)) {
                return true;
            }
            TraceMatch last = ordered.last().best;
            return order.compare(
                            startNanos,
                            durationNanos,
                            id,
                            last.startNanos(),
                            last.durationNanos(),
                            last.traceId())
                    < 0;
        }
    }

    /**
     * Adds a trace or a fragment of one; forgets the last trace if there are too many.
     *
     * @throws AnswerTooLargeException if the kept traces take more memory than they may
     */
    public synchronized void add(TraceMatch trace) {
        Kept known = byId.get(trace.traceId());
        Kept kept = new Kept(trace, trace);
        if (known != null) {
            ordered.remove(known);
            bytes -= known.memoryBytes();
            boolean isBetter = order.comparator().compare(trace, known.best) < 0;
            kept = new Kept(isBetter ? trace : known.best, known.merged.merge(trace));
        }
        byId.put(trace.traceId(), kept);
        ordered.add(kept);
        bytes += kept.memoryBytes();
        if (ordered.size() > limit) {
            Kept last = ordered.pollLast();
            byId.remove(last.best.traceId());
            bytes -= last.memoryBytes();
        }
        if (bytes > maxBytes) {
            throw new AnswerTooLargeException(
                    "the search finds more than fits in memory: "
                            + ordered.size()
                            + " traces take "
                            + bytes
                            + " bytes already; ask for fewer traces (limit) or fewer spans of each"
                            + " (spss)");
        }
        thresholdNanos = ordered.size() == limit ? rank(ordered.last().best) : 0;
        growth.accept(bytes);
    }

    private long rank(TraceMatch trace) {
        return order.rankNanos(trace.traceId(), trace.startNanos(), trace.durationNanos());
    }

    /** How many traces are kept now. */
    public synchronized int size() {
        return byId.size();
    }

    /** Memory that the kept traces take, roughly. */
    public synchronized long memoryBytes() {
        return bytes;
    }

    /** The traces kept now, in order. */
    public synchronized List<TraceMatch> results() {
        return ordered.stream().map(Kept::merged).sorted(order.comparator()).toList();
    }

    /** The traces kept now, in the order of their best fragments. */
    public synchronized List<Kept> kept() {
        return List.copyOf(ordered);
    }

    /**
     * Returns the entries to {@link #add} to another instance: each trace, preceded by its best
     * fragment if it has several.
     */
    public synchronized List<TraceMatch> parts() {
        List<TraceMatch> parts = new ArrayList<>(ordered.size());
        for (Kept kept : ordered) {
            if (kept.hasParts()) {
                parts.add(kept.best);
            }
            parts.add(kept.merged);
        }
        return parts;
    }
}
