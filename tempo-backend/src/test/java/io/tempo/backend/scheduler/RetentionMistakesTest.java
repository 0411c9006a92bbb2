package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.server.Server;

import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.blocks.BlockFiles;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FaultyObjectStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/** A wrong policy or clock can be corrected without losing blocks. */
class RetentionMistakesTest {

    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration DAY = Duration.ofDays(1);
    private static final CompactionPolicy RIGHT = Simulation.keepFor(DAY.multipliedBy(90), "key");
    private static final CompactionPolicy TYPO = Simulation.keepFor(DAY.multipliedBy(9), "key");

    private Simulation world = new Simulation();
    private Simulation.Server server;

    /** Traces 1 to 3 are 30, 20 and 1 days old. */
    private void storeBlocks() throws IOException {
        Instant now = world.clock.instant();
        world.block(now.minus(DAY.multipliedBy(30)), 1, 2);
        world.block(now.minus(DAY.multipliedBy(20)), 11);
        world.block(now.minus(DAY), 21);
        restart(RIGHT);
    }

    private void restart(CompactionPolicy policy) throws IOException {
        if (server != null) {
            server.scheduler.close();
        }
        world.policies.put(TENANT, policy);
        world.pass(Duration.ofMinutes(2));
        server = world.new Server("a");
        server.turn();
        server.workAll();
    }

    private void run(int hours) throws IOException {
        for (int i = 0; i < hours; i++) {
            world.pass(HOUR);
            server.poller.poll();
            server.turn();
            server.workAll();
        }
    }

    private long dataFiles() throws IOException {
        return world.objects.list("").stream().filter(o -> o.key().endsWith(".parquet")).count();
    }

    private double held(String metric, String cause) {
        return server.metrics
                .get("tempodb_retention_held_" + metric)
                .tag("cause", cause)
                .gauge()
                .value();
    }

    static Stream<CompactionPolicy> mistakes() {
        return Stream.of(
                TYPO,
                Simulation.keep(
                        new RetentionPolicy(Duration.ZERO, "key", List.of(), 25_000, false)));
    }

    @ParameterizedTest
    @MethodSource("mistakes")
    void blocksAreRestoredWhenThePolicyIsCorrected(CompactionPolicy mistake) throws IOException {
        storeBlocks();
        restart(mistake);
        run(22);

        assertThat(world.spans()).containsExactly(21L);
        assertThat(held("blocks", "policy")).isEqualTo(2);
        assertThat(held("remaining_seconds", "policy")).isEqualTo(2 * 3600);
        assertThat(server.scheduler.status())
                .contains("delayed", "tenant changed from [block_retention 2160h0m0s]");

        restart(RIGHT);

        assertThat(world.spans()).containsExactly(1L, 2L, 11L, 21L);
        assertThat(server.list.blocks(TENANT).live()).hasSize(3);
        assertThat(server.scheduler.status()).doesNotContain("Delayed deletions");
        run(30);
        assertThat(world.spans()).containsExactly(1L, 2L, 11L, 21L);
    }

    @Test
    void blocksAreRestoredWhenAClockThatWasAheadAtTheStartIsCorrected() throws IOException {
        storeBlocks();
        world.clock.advance(DAY.multipliedBy(730));
        restart(RIGHT);
        run(5);
        assertThat(world.spans()).isEmpty();
        assertThat(held("blocks", "clock")).isEqualTo(3);

        world.clock.advance(DAY.multipliedBy(-730));
        run(3);

        assertThat(world.spans()).containsExactly(1L, 2L, 11L, 21L);
        assertThat(server.list.blocks(TENANT).live()).hasSize(3);
    }

    @Test
    void filesAreDeletedAfterADayOfRunningTimeAcrossRestarts() throws IOException {
        storeBlocks();
        restart(TYPO);
        run(12);
        server.scheduler.close();
        world.pass(DAY.multipliedBy(3));
        restart(TYPO);
        run(11);
        assertThat(dataFiles()).isEqualTo(3);

        run(1);
        assertThat(dataFiles()).isEqualTo(1);
    }

    @Test
    void anUnreadableMarkerDoesNotEndTheDelay() throws IOException {
        storeBlocks();
        restart(TYPO);
        world.objects.failWhen((operation, key) -> {
            if (key.endsWith(BlockFiles.EXPIRED)) {
                throw new IOException("no answer for " + key);
            }
        });
        restart(TYPO);
        world.objects.heal();
        run(5);

        assertThat(dataFiles()).isEqualTo(3);
    }

    @Test
    void aMistakeInOneTenantDelaysTheDeletionsThatItCausesInOthers() throws IOException {
        world = new Simulation("backend_worker: {compaction: {max_bytes: 65KB}}");
        TenantId archive = new TenantId("archive");
        CompactionPolicy untouched = new CompactionPolicy(true, Duration.ZERO, RIGHT.retention());
        world.policies.put(archive, untouched);
        world.block(archive, world.clock.instant().minus(HOUR.multipliedBy(3)), 1);
        world.block(archive, world.clock.instant(), 11);
        storeBlocks();

        world.policies.remove(archive);
        restart(RIGHT);
        run(5);
        assertThat(world.spans()).containsExactly(21L);

        world.policies.put(archive, untouched);
        restart(RIGHT);
        assertThat(world.spans()).containsExactly(1L, 2L, 11L, 21L);
    }

    /** An upgrade can change the meaning of a configuration, and no policy is recorded yet. */
    @Test
    void theFirstPassDelaysEvenASmallDeletion() throws IOException {
        long bytes = 0;
        for (int day = 1; day <= 12; day++) {
            Instant end = world.clock.instant().minus(DAY.multipliedBy(day));
            bytes += world.storedBytes(world.block(end, day));
        }
        restart(
                Simulation.keep(
                        new RetentionPolicy(Duration.ZERO, "key", List.of(), bytes - 1, false)));
        run(5);
        assertThat(world.spans()).hasSize(11);

        restart(RIGHT);
        assertThat(world.spans()).hasSize(12);
    }

    @Test
    void losingTheSchedulersStateDoesNotEndTheDelay() throws IOException {
        storeBlocks();
        restart(TYPO);
        run(2);
        server.scheduler.close();
        server = null;
        world.objects.delete(BackendScheduler.STATE);
        restart(TYPO);
        run(5);
        assertThat(held("blocks", "policy")).isEqualTo(2);

        restart(RIGHT);
        assertThat(world.spans()).containsExactly(1L, 2L, 11L, 21L);
    }

    @Test
    void aKeyShortensTheDelay() throws IOException {
        world = new Simulation("backend_worker: {compaction: {bulk_delete_delay: 3h}}");
        storeBlocks();
        restart(TYPO);
        run(2);
        assertThat(dataFiles()).isEqualTo(3);
        run(1);
        assertThat(dataFiles()).isEqualTo(1);
    }

    @Test
    void noTraceIsDroppedFromABlockDuringTheDelay() throws IOException {
        storeBlocks();
        var rule = new OverrideLimits.TraceRetention("{ span:id = \"000000000000000b\" }", DAY);
        restart(
                Simulation.keep(
                        new RetentionPolicy(Duration.ZERO, "key", List.of(rule), 0, false)));
        run(23);
        assertThat(world.spans()).containsExactly(1L, 2L, 11L, 21L);
        run(2);
        assertThat(world.spans()).containsExactly(1L, 2L, 21L);
    }

    @Test
    void tracesThatWereRedactedMeanwhileDoNotComeBack() throws IOException {
        storeBlocks();
        world.block(world.clock.instant().minus(DAY.multipliedBy(40)), 31, 41);
        restart(TYPO);
        RedactionSelector traces =
                new RedactionSelector(
                        List.of(new TraceId(0, 2), new TraceId(0, 4)), null, null, null);
        server.scheduler.redactions().submit(TENANT, traces, false, "test");
        run(12);
        assertThat(server.scheduler.redactions().of(TENANT).getFirst().state())
                .isEqualTo(Redaction.State.DONE);
        assertThat(world.spans()).containsExactly(21L);

        restart(RIGHT);

        assertThat(world.spans()).containsExactly(1L, 2L, 21L, 41L);
    }

    @Test
    void aMergedBlockWithAStaleMarkerIsNotRestored() throws IOException {
        BlockMeta first = world.block(1);
        world.block(11);
        world.objects.put(
                BlockStore.key(TENANT, first.blockId(), BlockFiles.EXPIRED),
                "{}".getBytes(StandardCharsets.UTF_8));
        restart(RIGHT);

        assertThat(world.live()).hasSize(1);
        assertThat(server.store.has(TENANT, first.blockId(), BlockFiles.EXPIRED)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCrashAtAnyCallLosesNothing(boolean afterTheCall) throws IOException {
        int[] calls = {Integer.MAX_VALUE};
        for (int crashAt = 1; calls[0] >= crashAt; crashAt++) {
            world = new Simulation();
            server = null;
            storeBlocks();
            int limit = crashAt;
            calls[0] = 0;
            FaultyObjectStore.Fault crash =
                    (operation, key) -> {
                        if (++calls[0] >= limit) {
                            throw new IOException("killed at " + operation + " of " + key);
                        }
                    };
            if (afterTheCall) {
                world.objects.loseAnswerWhen(crash);
            } else {
                world.objects.failWhen(crash);
            }
            for (CompactionPolicy policy : List.of(TYPO, RIGHT)) {
                world.policies.put(TENANT, policy);
                server.turn();
            }
            world.objects.heal();

            world.policies.put(TENANT, TYPO);
            server = world.new Server("a");
            run(5);
            restart(RIGHT);
            assertThat(world.spans()).as("call %d", crashAt).containsExactly(1L, 2L, 11L, 21L);
        }
    }

    @Test
    void theDefaultRetentionSparesTemposBlocksDuringItsOutage() throws IOException {
        restart(Simulation.keepFor(DAY.multipliedBy(14), ""));
        world.pass(HOUR);
        world.block(1);
        world.pass(DAY.multipliedBy(20));
        world.objects.put(ForeignSchedulerDetector.STATE, new byte[0]);
        world.pass(Duration.ofMinutes(11));
        world.block(11);
        run(1);
        assertThat(world.spans()).containsExactly(1L, 11L);

        world.pass(DAY.multipliedBy(15));
        run(1);
        assertThat(world.spans()).as("after Tempo has gone for good").containsExactly(1L);
    }
}
