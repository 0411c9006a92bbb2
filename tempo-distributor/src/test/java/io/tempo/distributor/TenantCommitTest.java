package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.distributor.TenantCommit.Waiting;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

final class TenantCommitTest {

    /** Brokers keep commits across upgrades. The bytes follow {@code docs/internals/ingest.md}. */
    @Test
    void binaryFormStaysReadable() {
        OffsetAndMetadata stored = new OffsetAndMetadata(100, "streams=rAL/AAAUAQIDAQMDAA");

        TenantCommit commit = TenantCommit.parse(stored);

        assertThat(commit.next()).isEqualTo(300);
        assertThat(commit.waiting())
                .isEqualTo(
                        Map.of(
                                0xff, new Waiting(110, List.of()),
                                0x030201, new Waiting(100, List.of(102L, 105L))));
        assertThat(commit.toMetadata()).isEqualTo(stored);
    }
}
