package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.server.Server;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.redaction.RedactionManager;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.TestBlocks;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Follows the recipe of docs/backup.md, with a merge at each point of the copy. */
class BackupTest {
    private final Simulation source = new Simulation();
    private final Simulation backup = new Simulation();
    private final Simulation.Server server = source.new Server("source");

    @BeforeEach
    void twoBlocksThatAreDueToBeMerged() throws IOException {
        source.block(1, 11);
        source.block(2, 21);
        source.pass(Duration.ofHours(2));
        backup.pass(Duration.ofHours(2));
        server.turn();
    }

    /** One pass that mirrors the store folder by folder, as rsync or rclone does. */
    private void mirror(int mergeBeforeFolder) throws IOException {
        for (ObjectInfo old : backup.objects.list("")) {
            backup.objects.delete(old.key());
        }
        backup.objects.put(BackendScheduler.STATE, source.objects.get(BackendScheduler.STATE));
        int folders = 0;
        for (String folder : source.objects.listFolders("tenant/")) {
            if (folders++ == mergeBeforeFolder) {
                assertThat(server.workAll()).isOne();
            }
            for (ObjectInfo object : source.objects.list("tenant/" + folder + "/")) {
                backup.objects.put(object.key(), source.objects.get(object.key()));
            }
        }
    }

    private static void runForHours(Simulation world, Simulation.Server on) throws IOException {
        runForHours(world, on, 6);
    }

    private static void runForHours(Simulation world, Simulation.Server on, int hours)
            throws IOException {
        for (int hour = 0; hour < hours; hour++) {
            on.poller.poll();
            on.turn();
            on.workAll();
            world.pass(Duration.ofHours(1));
        }
    }

    @ParameterizedTest
    @CsvSource({"0, false", "1, false", "0, true", "1, true"})
    void aRestoredCopyHasEachSpanOnce(int mergeBeforeFolder, boolean secondPass)
            throws IOException {
        mirror(mergeBeforeFolder);
        if (secondPass) {
            mirror(-1);
        }

        runForHours(backup, backup.new Server("restored"));

        assertThat(backup.spans()).containsExactly(1L, 2L, 11L, 21L);
        assertThat(backup.objects.listFolders("tenant/")).hasSize(1);
    }

    @Test
    void oldInputsStayReplacedWithoutTheBlockBetweenTwoMerges() throws IOException {
        source.pass(Duration.ofDays(3));
        server.poller.poll();
        server.turn();
        assertThat(server.workAll()).isOne();
        BlockMeta between = source.live().getFirst();
        source.block(between.endTime(), 31);
        source.pass(Duration.ofMinutes(20));
        server.poller.poll();
        server.turn();
        assertThat(server.workAll()).isOne();

        server.store.delete(TENANT, between.blockId());
        backup.pass(Duration.between(backup.clock.instant(), source.clock.instant()));
        mirror(-1);
        Simulation.Server restored = backup.new Server("restored");
        for (int turn = 0; turn < 3; turn++) {
            restored.poller.poll();
            restored.turn();
            backup.pass(Duration.ofMinutes(2));
        }

        assertThat(backup.spans()).containsExactly(1L, 2L, 11L, 21L, 31L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void inputsReplaceASuccessorThatLacksItsData(boolean truncated) throws IOException {
        server.workAll();
        UUID merged = source.live().getFirst().blockId();
        String data = BlockStore.key(TENANT, merged, BlockStore.DATA);
        if (truncated) {
            source.objects.put(data, Arrays.copyOf(source.objects.get(data), 100));
        } else {
            source.objects.delete(data);
        }

        runForHours(source, server);

        assertThat(server.store.files(TENANT, merged)).isEmpty();
        assertThat(source.spans()).containsExactly(1L, 2L, 11L, 21L);
    }

    @Test
    void inputsThatNameNoSuccessorAreNeverRestored() throws IOException {
        List<BlockMeta> inputs = source.live();
        server.store.markCompacted(TENANT, inputs.getFirst().blockId()); // as Tempo and 0.5 do

        runForHours(source, server);

        assertThat(source.objects.listFolders("tenant/"))
                .containsExactly(inputs.getLast().blockId().toString());
        assertThat(source.spans()).hasSize(2);
    }

    @Test
    void aCommitWithoutItsBlockIsGivenUp() throws IOException {
        BlockJob job = server.scheduler.next("worker").orElseThrow();
        BlockJobResult result = server.rewriter.run(job);
        server.store.delete(TENANT, job.output());
        server.scheduler.report(job.id(), result);

        assertThat(source.spans()).containsExactly(1L, 2L, 11L, 21L);
    }

    /** Why answers are partial in a process that has only read the tenant's index. */
    private List<String> missingElsewhere() throws IOException {
        server.poller.poll();
        BlockList list = new BlockList(source.clock);
        try (BlockListPoller reader =
                new BlockListPoller(
                        source.store(),
                        list,
                        TestBlocks.DEFAULT_POLLING,
                        _ -> false,
                        source.clock,
                        new SimpleMeterRegistry())) {
            reader.poll();
            source.pass(Duration.ofSeconds(1));
            server.poller.poll();
            reader.poll();
        }
        return list.known(TENANT).missing();
    }

    @Test
    void answersArePartialUntilTheInputsOfAMissingBlockAreLiveAgain() throws IOException {
        UUID input = source.live().getFirst().blockId();
        server.workAll();
        source.takeAway(source.live().getFirst().blockId());

        assertThat(missingElsewhere()).hasSize(2).anyMatch(why -> why.contains(input.toString()));

        server.turn();
        assertThat(source.spans()).containsExactly(1L, 2L, 11L, 21L);
        assertThat(server.list.known(TENANT).missing()).isEmpty();
    }

    /** The copy listed a block's folder before its meta was renamed, and read it afterwards. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBlockWhoseMetaWasRenamedDuringTheCopyCountsOnce(boolean hasMerged) throws IOException {
        UUID raced = source.live().getFirst().blockId();
        if (hasMerged) {
            server.workAll();
        }
        source.pass(Duration.ofDays(3));
        source.objects.delete(BlockStore.key(TENANT, raced, BlockStore.META));
        source.objects.delete(BlockStore.key(TENANT, raced, BlockStore.COMPACTED_META));

        Simulation.Server restored = source.new Server("restored");
        restored.poller.poll();
        assertThat(restored.list.known(TENANT).missing())
                .hasSize(hasMerged ? 0 : 1)
                .allMatch(why -> why.contains(raced.toString()));

        runForHours(source, restored);
        assertThat(source.spans()).containsExactly(1L, 2L, 11L, 21L);
        assertThat(source.objects.listFolders("tenant/")).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBlockThatComesBackIsMergedWithTheOneThatHasItsSpans(boolean compactionDisabled)
            throws IOException {
        Simulation world =
                new Simulation(
                        "backend_scheduler: {provider: {compaction: {max_compaction_level: 1}}}");
        world.block(1, 11);
        world.block(2, 21);
        Simulation.Server on = world.new Server("only");
        runForHours(world, on, 1);
        UUID first = world.live().getFirst().blockId();
        Map<String, byte[]> folder = world.takeAway(first);
        runForHours(world, on, 4);

        world.policies.put(
                TENANT,
                new CompactionPolicy(
                        compactionDisabled, Duration.ZERO, Simulation.KEEP.retention()));
        world.putBack(folder);
        on.poller.poll();
        assertThat(on.list.known(TENANT).missing())
                .singleElement()
                .asString()
                .contains(first.toString(), "twice");

        runForHours(world, on, 1);
        on.poller.poll();
        assertThat(world.spans()).containsExactly(1L, 2L, 11L, 21L);
        assertThat(on.list.known(TENANT).missing()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theInputOfARedactedBlockIsRedactedBeforeItIsLiveAgain(boolean truncated)
            throws IOException {
        server.workAll();
        RedactionManager redactions = server.scheduler.redactions();
        redactions.submit(
                TENANT,
                new RedactionSelector(List.of(new TraceId(0, 1)), null, null, null),
                false,
                "test");
        for (int round = 0;
                redactions.of(TENANT).getFirst().state() == Redaction.State.REWRITING;
                round++) {
            assertThat(round).isLessThan(60);
            source.pass(Duration.ofSeconds(30));
            server.turn();
            server.workAll();
        }
        UUID redacted = source.live().getFirst().blockId();
        if (truncated) {
            source.objects.put(BlockStore.key(TENANT, redacted, BlockStore.DATA), new byte[0]);
        } else {
            source.takeAway(redacted);
        }

        for (int round = 0; round < 12; round++) {
            server.poller.poll();
            server.turn();
            assertThat(source.spans()).doesNotContain(1L, 2L);
            server.work();
            assertThat(source.spans().size() == 2 || !missingElsewhere().isEmpty()).isTrue();
        }
        assertThat(source.spans()).containsExactly(11L, 21L);
        runForHours(source, server);
        assertThat(redactions.of(TENANT).getFirst().state()).isEqualTo(Redaction.State.DONE);
    }

    private void delete(UUID block, String name) throws IOException {
        source.objects.delete(BlockStore.key(TENANT, block, name));
    }

    private void pollAndTurn() throws IOException {
        for (int turn = 0; turn < 3; turn++) {
            source.pass(Duration.ofMinutes(1));
            server.poller.poll();
            server.turn();
        }
    }

    /** A life-cycle rule deletes objects one by one, and spares those that were written since. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoredBlockIsGoneWithItsData(boolean onlyTheData) throws IOException {
        UUID block = source.live().getFirst().blockId();
        List<ObjectInfo> old = source.objects.list(BlockStore.key(TENANT, block, ""));
        delete(block, BlockStore.META);
        pollAndTurn();
        assertThat(server.list.blocks(TENANT).isLive(block)).isTrue();

        for (ObjectInfo object : old) {
            String key = object.key();
            if (onlyTheData ? key.endsWith(BlockStore.DATA) : !key.endsWith(BlockStore.META)) {
                source.objects.delete(key);
            }
        }
        pollAndTurn();

        assertThat(server.list.blocks(TENANT).live()).hasSize(1);
        assertThat(missingElsewhere()).isEmpty();
        assertThat(source.objects.listFolders("tenant/")).as("not deleted at once").hasSize(2);
        runForHours(source, server, 28);
        assertThat(source.objects.listFolders("tenant/")).hasSize(1);
    }

    @Test
    void aRestoredBlockIsLiveAgainWhenItsDataIsBack() throws IOException {
        UUID block = source.live().getFirst().blockId();
        String key = BlockStore.key(TENANT, block, BlockStore.DATA);
        byte[] data = source.objects.get(key);
        delete(block, BlockStore.META);
        pollAndTurn();
        source.objects.delete(key);
        pollAndTurn();
        assertThat(server.list.blocks(TENANT).isLive(block)).isFalse();

        source.objects.put(key, data);
        pollAndTurn();
        assertThat(server.list.blocks(TENANT).isLive(block)).isTrue();
    }

    @Test
    void anInputWithoutDataDoesNotStayWhenItsSuccessorGoes() throws IOException {
        List<BlockMeta> inputs = source.live();
        server.workAll();
        delete(inputs.getFirst().blockId(), BlockStore.DATA);
        source.takeAway(source.live().getFirst().blockId());
        pollAndTurn();

        assertThat(server.list.blocks(TENANT).live()).containsExactly(inputs.getLast());
        assertThat(missingElsewhere()).isEmpty();
    }

    @Test
    void aBlockThatHasLostOnlyItsDataStaysSoThatAnswersNameIt() throws IOException {
        UUID block = source.live().getFirst().blockId();
        delete(block, BlockStore.DATA);
        source.pass(Duration.ofDays(2));
        pollAndTurn();

        assertThat(server.list.blocks(TENANT).isLive(block)).isTrue();
    }

    @Test
    void theInputsOfARestoredBlockWithoutDataAreLiveAgain() throws IOException {
        List<BlockMeta> inputs = source.live();
        server.workAll();
        UUID merged = source.live().getFirst().blockId();
        delete(merged, BlockStore.META);
        pollAndTurn();
        delete(merged, BlockStore.DATA);
        pollAndTurn();

        assertThat(server.list.blocks(TENANT).live()).containsExactlyInAnyOrderElementsOf(inputs);
        assertThat(missingElsewhere()).isEmpty();
    }

    /** Tempo deletes in the order of names, and may stop midway. */
    @Test
    void aCopyOfTheMetaWithoutDataIsDeleted() throws IOException {
        UUID block = source.live().getFirst().blockId();
        String copy = BlockStore.key(TENANT, block, BlockStore.META_COPY);
        source.objects.put(copy, source.takeAway(block).get(copy));

        runForHours(source, server, 28);

        assertThat(source.objects.listFolders("tenant/")).hasSize(1);
    }
}
