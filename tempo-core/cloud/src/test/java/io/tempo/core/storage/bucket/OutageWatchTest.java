package io.tempo.core.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OutageWatchTest {
    private static final long SECOND = 1_000_000_000;

    private final BucketException reason =
            new BucketException(BucketException.Kind.TRANSIENT, "timed out", null);
    private final OutageWatch outage = new OutageWatch(0);

    @Test
    void oneFailingObjectIsNoOutage() {
        outage.answered(2 * SECOND);
        outage.gaveUp(reason, SECOND, 7 * SECOND, 7 * SECOND);

        assertThat(outage.isOn()).isFalse();
    }

    @Test
    void readsPauseAfterATimeOut() {
        outage.gaveUp(reason, 0, 0, 30 * SECOND);

        assertThat(outage.refusal(59 * SECOND)).contains(reason);
        assertThat(outage.refusal(60 * SECOND)).isEmpty();
    }
}
