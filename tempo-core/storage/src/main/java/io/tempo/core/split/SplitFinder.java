package io.tempo.core.split;

import io.tempo.core.columns.Bounds;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.storage.Concurrently;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Finds the traces that have parts in places that are near each other, by merging the places'
 * sorted ids. Holds a few runs of ids of each place at a time. For one use by one thread.
 */
public final class SplitFinder {
    /** Runs that are read at a time. */
    private static final int CONCURRENT_READS = 32;

    private final List<Cursor> cursors = new ArrayList<>();
    private final BooleanSupplier cancelled;
    private final List<Exception> failures = new CopyOnWriteArrayList<>();
    private final PriorityQueue<Cursor> ahead = new PriorityQueue<>((a, b) -> a.id.compareTo(b.id));
    private long parts;

    /**
     * The split traces.
     *
     * @param byPlace those of each place, in the order of the places
     * @param isCut whether the limit was reached, so that traces with greater ids are missing
     * @param failures of places that could not be read, whose parts may be missing
     */
    public record Found(List<TraceIds> byPlace, boolean isCut, List<Exception> failures) {}

    private SplitFinder(BooleanSupplier cancelled) {
        this.cancelled = cancelled;
    }

    /**
     * Finds the split traces that have a part in one of the first {@code targets} places.
     *
     * @param maxParts the search ends when so many parts have been found
     * @throws CancellationException once {@code cancelled} is true
     * @throws IOException if the thread is interrupted
     */
    public static Found find(
            List<Place> places, int targets, long maxParts, BooleanSupplier cancelled)
            throws IOException {
        SplitFinder finder = new SplitFinder(cancelled);
        for (int i = 0; i < places.size(); i++) {
            finder.cursors.add(finder.new Cursor(places.get(i), i < targets));
        }
        boolean isCut = places.size() > 1 && !finder.merge(maxParts);
        return new Found(
                finder.cursors.stream().map(cursor -> cursor.split.build()).toList(),
                isCut,
                finder.failures);
    }

    /** Returns whether all ids were compared. */
    private boolean merge(long maxParts) throws IOException {
        advance(cursors);
        List<Cursor> holders = new ArrayList<>();
        while (ahead.size() > 1 && parts < maxParts) {
            TraceId id = ahead.element().id;
            holders.clear();
            while (!ahead.isEmpty() && ahead.element().id.equals(id)) {
                holders.add(ahead.remove());
            }
            if (holders.size() > 1) {
                add(id, holders);
            }
            advance(holders);
        }
        return ahead.size() <= 1;
    }

    private void advance(List<Cursor> some) throws IOException {
        for (Cursor cursor : some) {
            cursor.advance();
        }
    }

    /** Ids are spread evenly, so when one place needs its next run, others soon will. */
    private void readAhead() throws IOException {
        Concurrently.forEach(
                cursors.stream().filter(Cursor::needsRuns).toList(),
                CONCURRENT_READS,
                Cursor::readRuns);
    }

    private void add(TraceId id, List<Cursor> holders) {
        List<Cursor> near =
                holders.stream().filter(one -> holders.stream().anyMatch(one::isNear)).toList();
        if (near.stream().anyMatch(cursor -> cursor.isTarget)) {
            near.forEach(cursor -> cursor.split.add(id));
            parts += near.size();
        }
    }

    /** A position among the ids of a place. */
    private final class Cursor {
        final Place place;
        final Bounds times;
        final boolean isTarget;
        final TraceIds.Builder split = new TraceIds.Builder();
        final Deque<TraceIds> unread = new ArrayDeque<>();
        TraceIds run = TraceIds.NONE;
        int position;
        int nextRun;
        boolean hasMoreRuns = true;
        TraceId id;

        Cursor(Place place, boolean isTarget) {
            this.place = place;
            this.times = place.times();
            this.isTarget = isTarget;
        }

        boolean isNear(Cursor other) {
            return other != this && Place.areNear(times, other.times);
        }

        boolean needsRuns() {
            return unread.isEmpty() && hasMoreRuns;
        }

        /** Enters the queue with the next id, if there is one. */
        void advance() throws IOException {
            while (position == run.size()) {
                if (needsRuns()) {
                    readAhead();
                }
                if (unread.isEmpty()) {
                    return;
                }
                run = unread.remove();
                position = 0;
            }
            id = run.get(position++);
            ahead.add(this);
        }

        void readRuns() {
            if (cancelled.getAsBoolean()) {
                throw new CancellationException("the search for split traces was cancelled");
            }
            try {
                int left = place.runs() - nextRun;
                TraceIds[] runs =
                        new TraceIds
                                [Math.min(left, Math.ceilDiv(CONCURRENT_READS, cursors.size()))];
                Concurrently.forEach(
                        IntStream.range(0, runs.length).boxed().toList(),
                        CONCURRENT_READS,
                        i -> runs[i] = place.ids(nextRun + i));
                Collections.addAll(unread, runs);
                nextRun += runs.length;
                hasMoreRuns = runs.length < left;
            } catch (IOException | UncheckedIOException e) {
                failures.add(e);
                hasMoreRuns = false;
            }
        }
    }
}
