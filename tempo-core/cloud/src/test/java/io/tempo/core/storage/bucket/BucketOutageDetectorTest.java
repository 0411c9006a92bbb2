package io.tempo.core.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BucketOutageDetectorTest {
    private static final long SECOND = 1_000_000_000;

    private final BucketException reason =
            new BucketException(BucketException.Kind.TRANSIENT, "timed out", null);
    private final BucketOutageDetector outage =
            new BucketOutageDetector("s3://traces/", Bucket.STALL, 0);

    @Test
    void oneFailingObjectIsNoOutage() {
        outage.answered(2 * SECOND);
        outage.gaveUp(reason, SECOND, 7 * SECOND, 7 * SECOND);

        assertThat(outage.isOn()).isFalse();
    }

    @Test
    void readsAreRefusedFromATimeoutUntilTheNextResponse() {
        outage.gaveUp(reason, 0, 0, 30 * SECOND);
        assertThat(outage.refusal()).contains(reason);

        outage.answered(31 * SECOND);
        assertThat(outage.refusal()).isEmpty();
    }

    @Test
    void aBucketIsSilentAfterFifteenSecondsWithoutAnyResponse() {
        outage.answered(2 * SECOND);
        outage.waiting(SECOND, 16 * SECOND);
        assertThat(outage.refusal()).isEmpty();

        outage.waiting(SECOND, 17 * SECOND);
        assertThat(outage.refusal().orElseThrow()).hasMessage("no response for 15 s");
    }

    @Test
    void anIdleTimeBeforeAReadIsNoSilence() {
        outage.answered(0);
        outage.waiting(3600 * SECOND, 3610 * SECOND);

        assertThat(outage.refusal()).isEmpty();
    }

    @Test
    void theFirstResponseMayTakeLonger() {
        outage.waiting(0, 25 * SECOND);

        assertThat(outage.refusal()).isEmpty();
    }

    @Test
    void aBucketThatTookTwentySecondsMayDoSoAgain() {
        outage.answered(0, 20 * SECOND);
        outage.waiting(20 * SECOND, 45 * SECOND);

        assertThat(outage.refusal()).isEmpty();
    }
}
