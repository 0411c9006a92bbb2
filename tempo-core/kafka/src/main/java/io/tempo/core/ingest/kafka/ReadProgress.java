package io.tempo.core.ingest.kafka;

import java.time.Duration;

/**
 * How far a partition has been read, and how much may be missing. Times are unix milliseconds.
 * Thread-safe.
 *
 * <p>How old the unread records may be follows from Kafka's answers alone: where the log ended at a
 * moment, and whether that has been read since. Far behind, where no such moment is known, it is
 * taken from the timestamps of the records.
 */
public final class ReadProgress {

    /** Where the log ended so long ago may count as where it ends now. */
    private static final long FRESH_MILLIS = 5_000;

    /** No response takes this long, so a greater difference means that the clock was set back. */
    private static final long LATE_MILLIS = 5_000;

    private static final long NEVER = Long.MIN_VALUE;

    private long position = NEVER;
    private long end = NEVER;
    private long endAsked = NEVER;
    private long lastRecord = NEVER;

    /** All records that were there at this time have been read. */
    private long readUntil = NEVER;

    /**
     * When the log ended at {@link #target}, which has not been read yet; NEVER if there is none.
     */
    private long targetTime = NEVER;

    private long target;
    private boolean caughtUp;

    /** Reading begins. */
    synchronized void begin(long offset) {
        position = offset;
    }

    /** A record has been taken. */
    public synchronized void read(long nextOffset, long timestamp) {
        position = nextOffset;
        lastRecord = timestamp;
        if (targetTime != NEVER && position >= target) {
            readUntil = targetTime;
            targetTime = NEVER;
        }
    }

    /**
     * Kafka has told the end of the log.
     *
     * @param asked when it was asked
     */
    public synchronized void ended(long endOffset, long asked) {
        if (asked < endAsked && endAsked - asked <= LATE_MILLIS) {
            return; // an answer that took its time
        }
        end = endOffset;
        endAsked = asked;
        if (position == NEVER) {
            return;
        }
        if (position >= endOffset) {
            readUntil = asked;
            targetTime = NEVER;
            caughtUp = true;
        } else if (targetTime == NEVER) {
            target = endOffset;
            targetTime = asked;
        }
    }

    /** No record that has not been read is older than this; zero if there was none just now. */
    public synchronized Duration lag(long now) {
        if (position != NEVER && isFresh(now) && position >= end) {
            return Duration.ZERO;
        }
        // Something may be missing, whatever the clocks of those say who wrote the records.
        long since = Math.max(readUntil, lastRecord);
        return Duration.ofMillis(since == NEVER ? now : Math.max(1, now - since));
    }

    /** Whether Kafka has stopped telling where the log ends. */
    public synchronized boolean isCutOff(long now) {
        return end != NEVER && now - endAsked > FRESH_MILLIS;
    }

    private boolean isFresh(long now) {
        return end != NEVER && Math.abs(now - endAsked) <= FRESH_MILLIS;
    }

    /**
     * How old the last record is that was read; zero if there are no more. While Kafka does not tell
     * where the log ends, it is the {@link #lag}.
     */
    public synchronized Duration behind(long now) {
        if (!isFresh(now) && Math.max(readUntil, lastRecord) != NEVER) {
            return lag(now);
        }
        if (backlog() == 0) {
            return Duration.ZERO;
        }
        return Duration.ofMillis(lastRecord == NEVER ? 0 : Math.max(0, now - lastRecord));
    }

    /** Records that have not been read, as far as is known. */
    public synchronized long backlog() {
        return position == NEVER ? Math.max(0, end) : Math.max(0, end - position);
    }

    /** Whether everything had been read at some moment, so that what comes now is new. */
    public synchronized boolean hasCaughtUp() {
        return caughtUp;
    }

    /** The next record to be read; -1 if that is not decided. */
    public synchronized long position() {
        return position == NEVER ? -1 : position;
    }

    /** The end of the log; -1 if that is not known. */
    public synchronized long end() {
        return end == NEVER ? -1 : end;
    }
}
