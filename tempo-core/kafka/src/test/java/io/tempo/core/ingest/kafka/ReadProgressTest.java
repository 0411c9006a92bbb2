package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.time.Duration;

class ReadProgressTest {

    private static final long NOW = 1_000_000_000L;

    private final ReadProgress progress = new ReadProgress();

    @Test
    void nothingIsKnownBeforeTheStart() {
        assertThat(progress.lag(NOW)).isEqualTo(Duration.ofMillis(NOW));
        progress.ended(7, NOW);
        assertThat(progress.lag(NOW)).isEqualTo(Duration.ofMillis(NOW));
        assertThat(progress.position()).isEqualTo(-1);
        progress.begin(3);
        assertThat(progress.lag(NOW)).isEqualTo(Duration.ofMillis(NOW));
        assertThat(progress.backlog()).isEqualTo(4);
    }

    @Test
    void anEmptyPartitionHasNoLag() {
        progress.begin(0);
        progress.ended(0, NOW);
        assertThat(progress.lag(NOW + 100)).isZero();
        assertThat(progress.hasCaughtUp()).isTrue();
    }

    @Test
    void farBehindTheTimesOfRecordsTell() {
        progress.begin(0);
        progress.ended(100, NOW);
        progress.read(10, NOW - 60_000);
        assertThat(progress.lag(NOW)).isEqualTo(Duration.ofSeconds(60));
        assertThat(progress.behind(NOW)).isEqualTo(Duration.ofSeconds(60));
    }

    @Test
    void whatHadBeenThereWhenKafkaWasAskedHasBeenRead() {
        progress.begin(0);
        progress.ended(10, NOW);
        progress.read(10, NOW - 60_000);
        progress.ended(20, NOW + 1_000);
        assertThat(progress.lag(NOW + 1_500)).isEqualTo(Duration.ofMillis(1_500));
    }

    @Test
    void whereKafkaDoesNotAnswerTheLagGrows() {
        progress.begin(0);
        progress.ended(0, NOW);
        assertThat(progress.lag(NOW + 60_000)).isEqualTo(Duration.ofSeconds(60));
        assertThat(progress.behind(NOW + 60_000)).isEqualTo(Duration.ofSeconds(60));
    }

    @Test
    void anIdlePartitionIsNotBehind() {
        progress.begin(0);
        progress.read(10, NOW - 3_600_000);
        progress.ended(10, NOW);
        assertThat(progress.behind(NOW + 1_000)).isZero();
    }

    @Test
    void endsCountAfterTheClockWasSetBack() {
        progress.begin(0);
        progress.ended(0, NOW);
        progress.ended(5, NOW - 3_600_000);
        assertThat(progress.backlog()).isEqualTo(5);
        assertThat(progress.lag(NOW - 3_600_000)).isPositive();
    }

    @Test
    void aClockThatIsAheadMakesNothingComplete() {
        progress.begin(0);
        progress.ended(100, NOW);
        progress.read(10, NOW + 60_000);
        assertThat(progress.lag(NOW)).isPositive();
    }

    @Test
    void anAnswerThatTookItsTimeChangesNothing() {
        progress.begin(0);
        progress.ended(20, NOW + 1_000);
        progress.ended(0, NOW);
        assertThat(progress.end()).isEqualTo(20);
        assertThat(progress.hasCaughtUp()).isFalse();
    }
}
