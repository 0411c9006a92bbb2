package io.tempo.querier.facts.scan;

import io.tempo.core.counts.CountSpec;
import io.tempo.core.facts.TraceFacts;

import java.io.IOException;
import java.util.function.IntPredicate;

/**
 * Describes which traces a diagnosis reads. Times are Unix seconds, and both ends are included.
 *
 * @param marginSeconds how far before and after the range to look for further spans of its traces
 * @param share the share of each block's traces to read; less than 1 if the range is too large to
 *     read completely
 */
public record ReadWindow(
        long startSecond, long endSecond, long marginSeconds, double share, Content content) {
    /** Which fragments of traces a job reads. */
    public enum Content {
        ALL,
        /** A job may skip a fragment without errors, unless the query lists its trace as split. */
        TRACES_WITH_ERRORS,
        /** Only the fragments that contain errors. */
        FRAGMENTS_WITH_ERRORS
    }

    /** All traces of any time. */
    public static final ReadWindow ALL_TIMES = of(0, CountSpec.MAX_SECOND);

    /** Returns all traces of a time range, without their spans in blocks outside of it. */
    public static ReadWindow of(long startSecond, long endSecond) {
        return new ReadWindow(startSecond, endSecond, 0, 1, Content.ALL);
    }

    /** Returns a copy for a shorter time range, which must lie within this one. */
    public ReadWindow during(long start, long end) {
        return new ReadWindow(start, end, marginSeconds, share, content);
    }

    /** Returns a copy without a time range, so that cached results serve every range. */
    public ReadWindow ofAllTimes() {
        return new ReadWindow(0, CountSpec.MAX_SECOND, 0, share, content);
    }

    /** Returns a copy that looks at most this many seconds beyond its time range. */
    public ReadWindow reachingAtMost(long seconds) {
        return new ReadWindow(
                startSecond, endSecond, Math.min(marginSeconds, seconds), share, content);
    }

    /**
     * Returns a copy that reads at most about {@code wanted} of the traces. The share is rounded up
     * to a power of two, so that it stays the same while blocks are merged.
     */
    public ReadWindow sampledAt(double wanted) {
        double rounded = wanted >= 1 ? 1 : Math.scalb(2.0, Math.getExponent(wanted));
        return withShare(Math.min(rounded, share));
    }

    /** Returns a copy that reads another share of the traces. */
    public ReadWindow withShare(double other) {
        return new ReadWindow(startSecond, endSecond, marginSeconds, other, content);
    }

    /** Returns a copy that reads all traces of the same time, with another content. */
    public ReadWindow ofAll(Content other) {
        return new ReadWindow(startSecond, endSecond, marginSeconds, 1, other);
    }

    /** Returns whether the content is {@link Content#FRAGMENTS_WITH_ERRORS}. */
    public boolean onlyErrors() {
        return content == Content.FRAGMENTS_WITH_ERRORS;
    }

    /** Returns whether the content is {@link Content#TRACES_WITH_ERRORS}. */
    public boolean skipsSuccesses() {
        return content == Content.TRACES_WITH_ERRORS;
    }

    public TraceFacts rowsOf(FactSource source) throws IOException {
        return onlyErrors() ? source.withErrors() : source.traces();
    }

    /**
     * Returns a test that tells by its row number whether a trace is read. The trace must lie
     * within {@link #marginSeconds} of the time range. If only a share of all traces is read, it
     * must also be in that sample. Random trace ids decide this, so that all blocks with spans of
     * one trace agree; with other ids, each block reads its first traces.
     */
    public IntPredicate readIn(FactSource source, TraceFacts facts) throws IOException {
        if (share >= 1) {
            return row -> isNear(facts, row);
        }
        if (onlyErrors()) {
            return row -> TraceFacts.randomShareOf(facts.hash(row)) < share && isNear(facts, row);
        }
        if (source.hasRandomIds()) {
            return row -> TraceFacts.shareOf(facts.hash(row)) < share && isNear(facts, row);
        }
        double first = source.positionOf(0);
        double step = source.positionOf(1) - first;
        return row -> first + row * step < share && isNear(facts, row);
    }

    private boolean isNear(TraceFacts facts, int row) {
        return facts.overlaps(row, startSecond - marginSeconds, endSecond + marginSeconds);
    }

    public boolean has(TraceFacts facts, int row) {
        return facts.overlaps(row, startSecond, endSecond);
    }
}
