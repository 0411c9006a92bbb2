package io.tempo.core.block;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tempo.core.model.HashRange;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

class BlockLineageTest {

    private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");

    @Test
    void takesTheWholeTimeRangeAndTheNextLevel() {
        BlockMeta early = meta(2, NOON.minusSeconds(60), NOON.minusSeconds(30), List.of());
        BlockMeta late = meta(0, NOON.minusSeconds(40), NOON, List.of());

        BlockLineage lineage = BlockLineage.of(List.of(late, early));

        assertEquals(NOON.minusSeconds(60), lineage.start());
        assertEquals(NOON, lineage.end());
        assertEquals(3, lineage.level());
        assertEquals(List.of(late.blockId(), early.blockId()), lineage.replaces());
    }

    @Test
    void remembersWhatInputsOfAnyAgeHadReplaced() {
        UUID gone = UUID.randomUUID();
        UUID longGone = UUID.randomUUID();
        BlockMeta recent = meta(1, NOON.minusSeconds(60), NOON, List.of(gone));
        Instant old = NOON.minus(Duration.ofDays(2));
        BlockMeta ancient = meta(1, old, old, List.of(longGone));

        BlockLineage lineage = BlockLineage.of(List.of(recent, ancient));

        assertEquals(
                List.of(recent.blockId(), ancient.blockId(), gone, longGone), lineage.replaces());
    }

    private static BlockMeta meta(int level, Instant start, Instant end, List<UUID> replaces) {
        return new BlockMeta(
                "vParquet5",
                UUID.randomUUID(),
                "a",
                start,
                end,
                1,
                1,
                level,
                1,
                1,
                1,
                List.of(),
                1,
                replaces,
                List.of(),
                0,
                HashRange.ALL);
    }
}
