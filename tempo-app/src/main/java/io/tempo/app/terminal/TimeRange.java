package io.tempo.app.terminal;

import com.google.common.collect.Range;

import java.time.Instant;

/**
 * A command's time range, in Unix seconds.
 *
 * @param startSeconds first second
 * @param endSeconds last second; later than the first
 */
public record TimeRange(long startSeconds, long endSeconds) {

    /** Returns the smallest range of whole seconds that covers a bounded range. */
    public static TimeRange holding(Range<Instant> range) {
        Instant end = range.upperEndpoint();
        return new TimeRange(
                range.lowerEndpoint().getEpochSecond(),
                end.getEpochSecond() + (end.getNano() > 0 ? 1 : 0));
    }
}
