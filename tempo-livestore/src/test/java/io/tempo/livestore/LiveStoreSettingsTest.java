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
}
