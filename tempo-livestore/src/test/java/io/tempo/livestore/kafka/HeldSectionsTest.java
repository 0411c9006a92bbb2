package io.tempo.livestore.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.recent.RecentPartitions;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.Set;

class HeldSectionsTest {

    private static final Instant T0 = Instant.parse("2026-01-01T00:00:00Z");

    private final HeldSections held =
            new HeldSections(Duration.ofMinutes(20), Duration.ofMinutes(10));

    private static Section section(long firstOffset) {
        return new Section(0, firstOffset, 0);
    }

    private void begin(long firstOffset, Instant recordAt) {
        held.begin(section(firstOffset));
        held.add(recordAt.toEpochMilli());
    }

    private Set<Section> takeOld(Instant now, long inBlocks) {
        return held.takeOld(now, Duration.between(T0, now).toNanos(), inBlocks);
    }

    @Test
    void aClockThatJumpsAheadReleasesNothingThatQueriesDoNotKnow() {
        begin(0, T0);
        begin(5, T0);
        held.takeOld(T0, 0, 5);
        assertThat(held.takeOld(T0.plus(Duration.ofHours(2)), 1, 5)).isEmpty();
    }

    @Test
    void aClockThatJumpsAheadByDaysReleasesNothingThatIsInNoBlock() {
        begin(0, T0);
        begin(5, T0);
        held.takeOld(T0, 0, 0);
        assertThat(held.takeOld(T0.plus(Duration.ofDays(2)), 1, 0)).isEmpty();
    }

    @Test
    void aClockThatIsSetBackKeepsNothingLonger() {
        begin(0, T0);
        begin(5, T0);
        held.takeOld(T0, 0, 5);
        assertThat(held.takeOld(T0.minus(Duration.ofHours(2)), Duration.ofMinutes(21).toNanos(), 5))
                .containsExactly(section(0));
    }

    @Test
    void theLastSectionStaysHoweverOldItLooks() {
        held.begin(section(0));
        assertThat(takeOld(T0, 100)).as("no record was added yet").isEmpty();
        held.add(T0.toEpochMilli());
        Instant later = T0.plus(Duration.ofDays(1));
        assertThat(takeOld(later, 100)).isEmpty();
        assertThat(held.count()).isEqualTo(1);
    }

    @Test
    void whatIsLongInBlocksStaysForItsTime() {
        begin(0, T0);
        begin(5, T0.plusSeconds(60));
        assertThat(takeOld(T0, 5)).isEmpty();
        assertThat(takeOld(T0.plus(Duration.ofMinutes(20)), 5)).isEmpty();
        assertThat(takeOld(T0.plus(Duration.ofMinutes(20)).plusMillis(1), 5))
                .containsExactly(section(0));
        assertThat(held.firstOffset()).hasValue(5);
    }

    @Test
    void whatIsInBlocksStaysUntilEveryQueryKnowsThem() {
        begin(0, T0);
        begin(5, T0);
        Instant old = T0.plus(Duration.ofHours(1));
        assertThat(takeOld(old, 4)).as("not in blocks").isEmpty();
        assertThat(takeOld(old, 5)).as("just now").isEmpty();
        Instant almost = old.plus(Duration.ofMinutes(10)).minusMillis(1);
        assertThat(takeOld(almost, 5)).isEmpty();
        assertThat(takeOld(almost.plusMillis(1), 5)).containsExactly(section(0));
    }

    @Test
    void blocksThatAreMadeAnewCountFromThenOn() {
        begin(0, T0);
        begin(5, T0);
        Instant old = T0.plus(Duration.ofHours(1));
        takeOld(old, 5);
        takeOld(old, 0);
        assertThat(takeOld(old.plus(Duration.ofMinutes(10)), 5)).isEmpty();
    }

    @Test
    void nothingStaysThatIsOlderThanTheBlocksThatQueriesName() {
        begin(0, T0);
        begin(5, T0);
        takeOld(T0, 0);
        Instant almost = T0.plus(HeldSections.LONGEST);
        assertThat(takeOld(almost, 0)).as("in no block").isEmpty();
        assertThat(takeOld(almost.plusMillis(1), 0)).containsExactly(section(0));
        assertThat(HeldSections.LONGEST).isLessThan(RecentPartitions.KEPT_AT_MOST);
    }

    /** As when a live-store reads a backlog: no query names the blocks of such old records. */
    @Test
    void aSectionOlderThanADayGoesAsSoonAsItIsInBlocks() {
        begin(0, T0.minus(Duration.ofDays(2)));
        begin(5, T0);

        assertThat(takeOld(T0, 4)).isEmpty();
        assertThat(takeOld(T0, 5)).containsExactly(section(0));
    }

    @Test
    void aSectionThatWasOldWhenItWasReadGoesOnceQueriesKnowItsBlocks() {
        begin(0, T0.minus(Duration.ofHours(1)));
        begin(5, T0);

        assertThat(takeOld(T0, 5)).isEmpty();
        assertThat(takeOld(T0.plus(Duration.ofMinutes(10)), 5)).containsExactly(section(0));
    }

    @Test
    void onlySpansThatAreInNoBlockHaveAnAge() {
        begin(0, T0);
        held.addSpans(T0.toEpochMilli());
        begin(5, T0.plusSeconds(60)); // a tick
        assertThat(held.ageFrom(0, T0.plusSeconds(90))).hasSeconds(90);
        assertThat(held.ageFrom(5, T0.plusSeconds(90))).isZero();
    }

    @Test
    void aPartitionWithoutRecordsHoldsNothing() {
        assertThat(takeOld(T0, 0)).isEmpty();
        assertThat(held.firstOffset()).isEmpty();
    }
}
