package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.linecorp.armeria.server.Server;

import io.micrometer.core.instrument.Gauge;
import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobSource;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

class BackendSchedulerTest {

    private final Simulation world = new Simulation();
    private final Simulation.Server process = world.new Server("a");

    @Test
    void receivedBlocksThatFillATieredMergeDoNotWaitForThePoll() throws IOException {
        Simulation busy = new Simulation();
        busy.tiered = true;
        Simulation.Server process = busy.new Server("b");
        process.turn();
        process.workAll();
        for (int i = 0; i < 35; i++) {
            busy.block(busy.clock.instant(), 10L * i + 1);
        }
        busy.pass(Duration.ofMinutes(1));
        process.poller.poll();
        process.turn();
        process.workAll();

        assertThat(busy.live())
                .extracting(BlockMeta::totalObjects)
                .containsExactlyInAnyOrder(32L, 1L, 1L, 1L);
    }

    @Test
    void newBlocksThatFillAMergeGoBeforePlannedMergesOfMergedOnes() throws IOException {
        Simulation busy = new Simulation();
        busy.tiered = true;
        Simulation.Server process = busy.new Server("b");
        for (int i = 0; i < 4; i++) {
            BlockMeta old =
                    busy.block(busy.clock.instant().minus(Duration.ofDays(2 + i / 2)), 10L * i + 1);
            String key = BlockStore.key(Simulation.TENANT, old.blockId(), BlockStore.META);
            String meta = new String(process.store.objects().get(key), UTF_8);
            process.store
                    .objects()
                    .put(
                            key,
                            meta.replace("\"compactionLevel\":0", "\"compactionLevel\":1")
                                    .getBytes(UTF_8));
        }
        process.turn();
        assertThat(process.scheduler.next("first").orElseThrow().inputs())
                .extracting(BlockMeta::compactionLevel)
                .containsExactly(1, 1);

        for (int i = 4; i < 36; i++) {
            busy.block(busy.clock.instant(), 10L * i + 1);
        }
        busy.pass(Duration.ofSeconds(35));
        process.poller.poll();
        process.turn();

        assertThat(process.scheduler.next("second").orElseThrow().inputs()).hasSize(32);
        assertThat(process.scheduler.next("third").orElseThrow().inputs()).hasSize(2);
    }

    @Test
    void smallBlocksBecomeOne() throws IOException {
        world.block(1, 2);
        world.block(3, 11);
        world.block(12);
        process.turn();

        assertThat(process.workAll()).isEqualTo(1);

        assertThat(world.live()).hasSize(1);
        assertThat(world.spans()).containsExactly(1L, 2L, 3L, 11L, 12L);
        assertThat(process.list.blocks(Simulation.TENANT).live()).isEqualTo(world.live());
        assertThat(process.list.blocks(Simulation.TENANT).compacted()).hasSize(3);
        assertThat(process.scheduler.status()).contains("compaction").contains("a block of 2");
    }

    @Test
    void newBlocksWaitUntilThereAreMore() throws IOException {
        world.block(1);
        world.block(2);
        process.turn();
        assertThat(process.workAll()).isEqualTo(1);

        world.block(3);
        process.poller.poll();
        world.pass(Duration.ofMinutes(1));
        assertThat(process.workAll()).isZero();
        world.block(4);
        process.poller.poll();
        world.pass(Duration.ofMinutes(5));
        assertThat(process.workAll()).isEqualTo(1);
    }

    @Test
    void oneOfTwoProcessesWorksAndTheOtherGoesOnWhenItEnds() throws IOException {
        Simulation.Server other = world.new Server("b");
        world.block(1);
        world.block(2);
        process.turn();
        other.turn();

        assertThat(other.scheduler.next("b")).isEmpty();
        BlockJob job = process.scheduler.next("a").orElseThrow();
        assertThat(other.scheduler.status()).contains(process.name);

        process.scheduler.close();
        other.turn();
        BlockJobResult result = other.rewriter.run(job);
        assertThatThrownBy(() -> process.scheduler.report(job.id(), result))
                .isInstanceOf(IOException.class);
        assertThat(other.scheduler.report(job.id(), result)).isTrue();
        assertThat(other.scheduler.report(job.id(), result)).isTrue();
        assertThat(world.live()).extracting(BlockMeta::blockId).containsExactly(job.output());
        assertThat(world.spans()).containsExactly(1L, 2L);
    }

    @Test
    void theJobOfASilentWorkerIsDoneByAnother() throws IOException {
        world.block(1);
        world.block(2);
        process.turn();
        BlockJob lost = process.scheduler.next("gone").orElseThrow();

        world.pass(JobSource.HEARTBEAT_INTERVAL);
        assertThat(process.scheduler.isWanted(lost.id())).isTrue();
        world.pass(ActiveScheduler.SILENCE);
        process.turn();
        assertThat(process.scheduler.isWanted(lost.id())).isFalse();
        assertThat(process.workAll()).isZero();
        world.pass(Duration.ofMinutes(5));
        assertThat(process.workAll()).isEqualTo(1);

        BlockJobResult late = process.rewriter.run(lost);
        assertThat(process.scheduler.report(lost.id(), late)).isFalse();
        assertThat(world.spans()).containsExactly(1L, 2L);
    }

    @Test
    void aDamagedBlockIsSetAsideAndTheOthersAreMerged() throws IOException {
        BlockMeta damaged = world.block(1);
        world.block(2);
        world.block(3);
        String data = BlockStore.key(Simulation.TENANT, damaged.blockId(), BlockStore.DATA);
        world.objects.put(data, new byte[(int) damaged.size()]);
        process.turn();

        assertThat(process.work()).get().isInstanceOf(BlockJobResult.Damaged.class);
        world.pass(Duration.ofSeconds(30));
        assertThat(process.work()).get().isInstanceOf(BlockJobResult.Rewritten.class);

        process.turn();
        assertThat(process.scheduler.status()).contains(damaged.blockId().toString());
        assertThat(
                        process.metrics
                                .get("tempo_backend_scheduler_blocks_set_aside")
                                .tag("tenant", "tenant")
                                .gauge()
                                .value())
                .isEqualTo(1);
        assertThat(world.live()).hasSize(2).contains(damaged);
        assertThat(process.failures()).as("after one failure").isEmpty();

        world.block(4);
        world.pass(Duration.ofMinutes(10));
        process.poller.poll();
        process.turn();
        assertThat(process.work()).get().isInstanceOf(BlockJobResult.Damaged.class);
        process.turn();
        assertThat(process.failures())
                .singleElement()
                .asString()
                .contains("2 jobs on block " + damaged.blockId());
    }

    @Test
    void theBacklogIsMeasuredWithoutWorkers() throws IOException {
        for (int trace = 1; trace <= 4; trace++) {
            world.block(trace);
        }
        process.poller.poll();
        process.turn();
        Gauge backlog = process.metrics.get("tempodb_compaction_outstanding_blocks").gauge();
        assertThat(backlog.value()).isEqualTo(4);

        process.workAll();
        process.turn();
        assertThat(backlog.value()).isZero();
    }

    @Test
    void aRedactionThatADamagedBlockStopsIsFailingWork() throws IOException {
        BlockMeta block = world.block(1);
        world.objects.put(
                BlockStore.key(Simulation.TENANT, block.blockId(), BlockStore.DATA),
                new byte[(int) block.size()]);
        RedactionSelector trace =
                new RedactionSelector(List.of(new TraceId(0, 1)), null, null, null);
        process.turn();
        process.scheduler.redactions().submit(Simulation.TENANT, trace, false, "test");

        for (int step = 0; step < 4; step++) {
            world.pass(Duration.ofSeconds(30));
            process.turn();
            process.workAll();
        }

        assertThat(process.failures())
                .anyMatch(text -> text.matches("redaction .* is blocked: .*"));
    }

    @Test
    void blocksThatMayBeWrittenAnewAreLeftAlone() throws IOException {
        BlockMeta flagged = world.block(1);
        world.block(2);
        String flag =
                BlockStore.key(Simulation.TENANT, flagged.blockId(), BlockStore.NO_COMPACT_FLAG);
        world.objects.put(flag, new byte[0]);
        process.turn();
        assertThat(process.workAll()).isZero();
        assertThat(counted("jobs_dropped_total", "job_type", "JOB_TYPE_COMPACTION")).isEqualTo(1);

        world.objects.delete(flag);
        world.pass(Duration.ofMinutes(5));
        assertThat(process.workAll()).isEqualTo(1);
        assertThat(counted("provider_jobs_merged_total", "id", "0")).isEqualTo(1);
    }

    private double counted(String name, String tag, String value) {
        return process.metrics
                .get("tempo_backend_scheduler_" + name)
                .tag(tag, value)
                .counter()
                .count();
    }

    @Test
    void aTenantsBlocksAreLeftAloneIfItSaysSo() throws IOException {
        world.policies.put(
                Simulation.TENANT,
                new CompactionPolicy(
                        true,
                        Duration.ZERO,
                        new RetentionPolicy(Duration.ofSeconds(1), "key", List.of(), 1, true)));
        world.block(1);
        world.block(2);
        world.pass(Duration.ofMinutes(1));
        process.turn();

        assertThat(process.workAll()).isZero();
        assertThat(world.spans()).containsExactly(1L, 2L);
    }

    @Test
    void temposOwnSchedulerIsLeftAlone() throws IOException {
        world.block(1);
        world.block(2);
        world.objects.put("work.json", new byte[0]);
        process.turn();
        assertThat(process.workAll()).isZero();
        assertThat(process.scheduler.status()).contains("Tempo's own");

        world.pass(Duration.ofMinutes(11));
        process.turn();
        assertThat(process.workAll()).isEqualTo(1);
        assertThat(process.scheduler.status()).doesNotContain("Tempo's own");
    }

    @Test
    void aResultIsRefusedIfItIsAnotherBlockOrAnInputHasGone() throws IOException {
        BlockMeta first = world.block(1);
        world.block(2);
        process.turn();
        BlockJob job = process.scheduler.next("a").orElseThrow();
        assertThat(process.scheduler.report(job.id(), new BlockJobResult.Rewritten(first)))
                .isFalse();

        world.pass(Duration.ofMinutes(5));
        BlockJob again = process.scheduler.next("a").orElseThrow();
        BlockJobResult result = process.rewriter.run(again);
        process.store.delete(Simulation.TENANT, first.blockId());
        assertThat(process.scheduler.report(again.id(), result)).isFalse();
        assertThat(world.spans()).containsExactly(2L);
        assertThat(process.scheduler.report(UUID.randomUUID(), result)).isFalse();
    }

    @Test
    void aJobThatIsGivenBackIsDoneSoon() throws IOException {
        world.block(1);
        world.block(2);
        process.turn();
        BlockJob job = process.scheduler.next("a").orElseThrow();
        Thread.currentThread().interrupt();
        BlockJobResult result = process.rewriter.run(job);
        assertThat(result).isEqualTo(new BlockJobResult.Returned());
        process.scheduler.report(job.id(), result);
        assertThat(process.store.objects().list("tenant/" + job.output() + "/")).isEmpty();

        world.pass(Duration.ofSeconds(30));
        assertThat(process.workAll()).isEqualTo(1);
        assertThat(List.of(1L, 2L)).isEqualTo(world.spans());
    }

    @Test
    void theAgeOfBlocksThatPileUpIsMeasuredWithoutWorkers() throws IOException {
        Simulation store = new Simulation();
        for (int block = 0; block < 32; block++) {
            store.block(10L * block + 1);
        }
        store.pass(Duration.ofHours(3));
        Simulation.Server only = store.new Server("only");
        only.turn();
        only.turn();
        var age = only.metrics.get("tempodb_compaction_unmerged_age_seconds").gauge();
        assertThat(age.value()).isEqualTo(3 * 3600.0);

        only.workAll();
        only.turn();
        assertThat(age.value()).isZero();
    }
}
