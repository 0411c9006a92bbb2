package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.core.block.BlockLineage;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.block.BlockOrigin;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** A block that replicas have marked is compared with its neighbours once all of them exist. */
final class RetriedDuplicatesTest {
    private SchedulerKit kit;
    private DeduplicationPlanner deduplication;

    @BeforeEach
    void start() throws IOException {
        kit = new SchedulerKit();
        deduplication = new DeduplicationPlanner(kit.context());
    }

    /** Publishes a block of received spans, which the next poll finds. */
    private BlockMeta publish(Instant start, Instant end, boolean isMarked) throws IOException {
        BlockMeta plain =
                new BlockMeta(
                        "vParquet5",
                        UUID.randomUUID(),
                        TENANT.value(),
                        start,
                        end,
                        1,
                        1,
                        0,
                        1,
                        1,
                        1,
                        List.of(),
                        1);
        var json = BlockMetaJson.toJsonNode(plain).put("possibleDuplicates", isMarked);
        json.putArray("bloomChecksums").add(1);
        BlockMeta block = BlockMetaJson.fromJsonNode(json, "the meta");
        kit.store.publish(block);
        return block;
    }

    private List<BlockMeta> dueAfter(Duration time) throws IOException {
        kit.pass(time);
        deduplication.settle(kit::poll);
        return deduplication.blocks(TENANT);
    }

    @Test
    void jobWaitsForLateRetriesAndForTheBlocksOfAllReplicas() throws IOException {
        Instant now = kit.clock.instant();
        BlockMeta marked = publish(now, now, true);
        assertThat(dueAfter(Duration.ZERO)).isEmpty();
        assertThat(dueAfter(Duration.ofMinutes(5))).isEmpty();
        kit.recent.unstoredAge = Duration.ofMinutes(10);
        assertThat(dueAfter(Duration.ofMinutes(5))).isEmpty();

        BlockMeta late = publish(now, now.plusSeconds(600), false);
        kit.recent.unstoredAge = Duration.ZERO;

        assertThat(deduplication.settle(kit::poll)).isTrue();
        assertThat(deduplication.blocks(TENANT)).containsExactly(marked);
        assertThat(deduplication.operation(TENANT, marked, Set.of()))
                .contains(new BlockJob.DropDuplicates(List.of(late)));
        assertThat(deduplication.operation(TENANT, marked, Set.of(late.blockId()))).isEmpty();
    }

    @Test
    void spanFrom1970DoesNotInvolveOldBlocks() throws IOException {
        Instant now = kit.clock.instant();
        Instant old = now.minus(Duration.ofDays(2));
        BlockMeta marked = publish(Instant.EPOCH, now, true);
        publish(old, old, false);
        dueAfter(Duration.ZERO);

        assertThat(dueAfter(Duration.ofMinutes(7))).containsExactly(marked);
        assertThat(deduplication.operation(TENANT, marked, Set.of()))
                .contains(new BlockJob.DropDuplicates(List.of()));
    }

    @Test
    void onlyTheRemovalOfDuplicatesClearsTheMarkAndItKeepsTheOrigin() throws IOException {
        Instant now = kit.clock.instant();
        BlockLineage rewritten = BlockLineage.of(List.of(publish(now, now, true)));

        assertThat(rewritten.withRetentionApplied("rules").hasPossibleDuplicates()).isTrue();
        assertThat(rewritten.asDeduplicated().hasPossibleDuplicates()).isFalse();
        assertThat(rewritten.asDeduplicated().origin()).isEqualTo(BlockOrigin.RECEIVED);
    }
}
