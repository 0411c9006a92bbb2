package io.tempo.livestore.kafka;

import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.recent.RecentPartitions;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The sections of a partition that are here, and when each may go: when all its records are old,
 * and it has been in blocks for so long that every query knows them. After a day age alone decides:
 * queries know the blocks of that time only. The last section never goes: the next record may be of
 * it, and what is let go is let go while records are being taken. Thread-safe.
 */
final class HeldSections {

    /**
     * How old records are when they go in any case: some time before queries stop naming blocks of
     * them. Blocks may end a little before their records came, and queries take time.
     */
    static final Duration LONGEST = RecentPartitions.KEPT_AT_MOST.minusHours(1);

    private final Duration keep;
    private final Duration afterBlocks;
    private final Deque<Held> sections = new ArrayDeque<>();

    private static final class Held {
        final Section section;
        long lastMillis = Long.MIN_VALUE;

        /** When its first spans were written; the maximum while it has only ticks. */
        long firstSpansMillis = Long.MAX_VALUE;

        /** Where the next section begins; not known of the last. */
        long endOffset = Long.MAX_VALUE;

        /** The running time since which it is known to have ended; null before. */
        Long endedNanos;

        /** Likewise, since which it is known to be in blocks; null if it is not. */
        Long inBlocksNanos;

        Held(Section section) {
            this.section = section;
        }

        void note(long nanos, long inBlocks) {
            if (endedNanos == null) {
                endedNanos = nanos;
            }
            if (inBlocks < endOffset) {
                inBlocksNanos = null;
            } else if (inBlocksNanos == null) {
                inBlocksNanos = nanos;
            }
        }
    }

    /**
     * @param keep how long records are kept
     * @param afterBlocks how long after they have become blocks they are kept, at least
     */
    HeldSections(Duration keep, Duration afterBlocks) {
        this.keep = keep;
        this.afterBlocks = afterBlocks;
    }

    /** The records that follow are of another section. */
    synchronized void begin(Section section) {
        if (!sections.isEmpty()) {
            sections.getLast().endOffset = section.firstOffset();
        }
        sections.addLast(new Held(section));
    }

    /** A record of the last section has come, written at this time. */
    synchronized void add(long arrivalMillis) {
        Held last = sections.getLast();
        last.lastMillis = Math.max(last.lastMillis, arrivalMillis);
    }

    /** A record of the last section, written at this time, has spans. */
    synchronized void addSpans(long arrivalMillis) {
        Held last = sections.getLast();
        last.firstSpansMillis = Math.min(last.firstSpansMillis, arrivalMillis);
    }

    /** The age of the oldest spans from an offset on; zero if there are none. */
    synchronized Duration ageFrom(long offset, Instant now) {
        long oldest = now.toEpochMilli();
        for (Held held : sections) {
            if (held.section.firstOffset() >= offset) {
                oldest = Math.min(oldest, held.firstSpansMillis);
            }
        }
        return Duration.ofMillis(now.toEpochMilli() - oldest);
    }

    /**
     * Takes out the sections that may go now.
     *
     * @param nanos as {@link System#nanoTime}. A wrong wall clock must neither release a section before
     *     queries know its blocks, nor keep it
     * @param inBlocks up to where the partition is in blocks
     */
    synchronized Set<Section> takeOld(Instant now, long nanos, long inBlocks) {
        Set<Section> old = new HashSet<>();
        long oldest = now.minus(keep).toEpochMilli();
        long oldestOfAll = now.minus(LONGEST).toEpochMilli();
        for (Iterator<Held> i = sections.iterator(); i.hasNext(); ) {
            Held held = i.next();
            if (!i.hasNext()) {
                break; // records are being added to it
            }
            held.note(nanos, inBlocks);
            boolean isKeptLong = Duration.ofNanos(nanos - held.endedNanos).compareTo(keep) > 0;
            boolean isOld = held.lastMillis < oldest || isKeptLong;
            // Queries find a section without blocks only here, so a jump of the clock is not enough.
            boolean isTooOld = held.lastMillis < oldestOfAll && (held.inBlocksNanos != null || isKeptLong);
            if (isKnown(held, nanos) && isOld || isTooOld) {
                old.add(held.section);
                i.remove();
            }
        }
        return old;
    }

    private boolean isKnown(Held held, long nanos) {
        return held.inBlocksNanos != null && Duration.ofNanos(nanos - held.inBlocksNanos).compareTo(afterBlocks) >= 0;
    }

    /** How many there are. */
    synchronized int count() {
        return sections.size();
    }

    /** Where the oldest begins. */
    synchronized OptionalLong firstOffset() {
        return sections.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(sections.getFirst().section.firstOffset());
    }
}
