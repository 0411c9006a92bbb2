package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.loader.ConfigLoader;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;

class BlocksKnownTest {

    private static final Duration HOUR = Duration.ofHours(1);

    @Test
    void whatIsWrittenIsReadBackAmongOtherWords() {
        BlocksKnown known = new BlocksKnown(1_767_225_600_000L, 17);
        assertThat(BlocksKnown.parse(known.encode())).contains(known);
        assertThat(BlocksKnown.parse("section=3 tenants=a,b " + known.encode())).contains(known);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "section=1 tenants=a", "at=5", "known=5", "at=x known=5", "at= known="})
    void whatOthersCommittedSaysNothing(String text) {
        assertThat(BlocksKnown.parse(text)).isEmpty();
    }

    @Test
    void whatWasCommittedLatelyIsNotKnown() {
        long at = 1_767_225_600_000L;
        BlocksKnown known = new BlocksKnown(at, 17);
        long later = at + HOUR.toMillis();
        assertThat(known.unknownFrom(20, at, HOUR)).isEqualTo(17);
        assertThat(known.unknownFrom(20, later - 1, HOUR)).isEqualTo(17);
        assertThat(known.unknownFrom(20, later, HOUR)).isEqualTo(20);
        assertThat(known.unknownFrom(5, at, HOUR)).as("the topic was made anew").isEqualTo(5);
    }

    @Test
    void blocksAreKnownAfterThreePolls() {
        assertThat(
                        BlocksKnown.untilKnown(
                                ConfigLoader.fromYaml("storage: {trace: {blocklist_poll: 1m}}")))
                .hasMinutes(3);
        assertThat(
                        BlocksKnown.untilKnown(
                                ConfigLoader.fromYaml("storage: {trace: {blocklist_poll: 0s}}")))
                .hasMinutes(15);
    }
}
