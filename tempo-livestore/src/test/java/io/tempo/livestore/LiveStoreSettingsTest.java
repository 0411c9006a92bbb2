package io.tempo.livestore;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;

import org.junit.jupiter.api.Test;

class LiveStoreSettingsTest {

    private static LiveStoreSettings settings(String yaml, long memoryBytes) {
        Config config = ConfigLoader.fromYaml(yaml);
        return LiveStoreSettings.of(
                config.liveStore(), config.storage().trace().block(), memoryBytes);
    }

    @Test
    void writersFollowProcessorsAndMemoryButAreAtLeastTwo() {
        int processors = Runtime.getRuntime().availableProcessors();
        assertThat(settings("", 1L << 40).maxWriters()).isEqualTo(Math.max(2, processors));
        assertThat(settings("", 64 << 20).maxWriters()).isEqualTo(2);
    }

    @Test
    void aConfiguredNumberOfWritersHoldsWhateverTheMemory() {
        String five = "live_store: {complete_block_concurrency: 5}";
        assertThat(settings(five, 1L << 40).maxWriters()).isEqualTo(5);
        LiveStoreSettings small = settings(five, 64 << 20);
        assertThat(small.maxWriters()).isEqualTo(5);
        assertThat(small.budgetedBytes(1 << 30)).isEqualTo(small.writerBudget().shareBytes());
    }

    @Test
    void skippedIndexesLeaveHalfOfTheWritersMemoryToSegments() {
        for (long megabytes : new long[] {64, 400, 1_000, 4_000, 1_000_000}) {
            LiveStoreSettings settings = withSixteenWriters(megabytes << 20);
            long share = settings.writerBudget().shareBytes();
            assertThat(settings.maxIndexers() * Math.max(share, settings.indexerBytes()))
                    .as("with %d MiB", megabytes)
                    .isBetween(1L, (megabytes << 20) / 6);
        }
        assertThat(withSixteenWriters(1L << 40).maxIndexers()).isEqualTo(8);
    }

    /** The defaults of a machine with sixteen processors. */
    private static LiveStoreSettings withSixteenWriters(long memoryBytes) {
        LiveStoreSettings s = settings("", memoryBytes);
        return new LiveStoreSettings(
                s.walPath(),
                s.timeRangeSlack(),
                s.fsyncInterval(),
                s.flushCheckPeriod(),
                s.maxTraceIdle(),
                s.maxTraceLive(),
                s.maxBlockDuration(),
                s.maxBlockBytes(),
                s.maxLiveTracesBytes(),
                s.memoryLimitBytes(),
                s.completeBlockConcurrency(),
                16,
                s.completeBlockTimeout(),
                s.blockReclaimGrace(),
                s.blockVersion(),
                s.bloomFalsePositive(),
                s.bloomShardBytes(),
                s.rowGroupBytes());
    }
}
