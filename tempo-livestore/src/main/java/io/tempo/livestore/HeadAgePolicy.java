package io.tempo.livestore;

import java.time.Duration;
import java.time.Instant;

/**
 * Decides when a head is cut for its age.
 *
 * <p>A block costs about 38 kB and 8 ms however few spans it has. With many tenants, small heads
 * therefore stay longer than {@code max_block_duration}, so that they make about as many blocks
 * together as {@value #TENANTS_PER_PERIOD} tenants would. Their spans are in the write-ahead log
 * and are found meanwhile.
 *
 * @param configured {@code max_block_duration}
 * @param tenants the number of tenants with recent data
 */
record HeadAgePolicy(Duration configured, int tenants) {

    private static final int TENANTS_PER_PERIOD = 20;

    /** The maximum age of a head, which bounds how long spans exist only on the local disk. */
    private static final Duration LONGEST = Duration.ofMinutes(15);

    boolean isDue(Segment head, Instant now) {
        Duration age = Duration.between(head.created, now);
        if (age.compareTo(configured) < 0) {
            return false;
        }
        if (tenants <= TENANTS_PER_PERIOD || !head.isSmall() || age.compareTo(LONGEST) >= 0) {
            return true;
        }
        long millis =
                Math.min(LONGEST.toMillis(), configured.toMillis() * tenants / TENANTS_PER_PERIOD);
        // After a start all heads have the same age. The random block id spreads their cuts.
        return age.toMillis() >= millis - Math.floorMod(head.blockId.hashCode(), millis / 2 + 1);
    }
}
