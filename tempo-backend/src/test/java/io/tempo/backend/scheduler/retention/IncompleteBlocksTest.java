package io.tempo.backend.scheduler.retention;

import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.UNTIL_DUE;
import static io.tempo.backend.scheduler.state.SchedulerKit.key;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.scheduler.state.RunningJob;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/** A merged block with incomplete data is withdrawn only if all its inputs can be restored. */
final class IncompleteBlocksTest {

    private SchedulerKit kit;
    private RetentionKit retention;
    private BlockMeta first;
    private BlockMeta second;
    private BlockMeta merged;

    @BeforeEach
    void mergeTwoBlocks() throws IOException {
        kit = new SchedulerKit();
        retention = new RetentionKit(kit);
        first = kit.block(Duration.ofDays(3));
        second = kit.block(Duration.ofDays(3));
        merged = kit.merge(first, second);
    }

    private void truncate(BlockMeta block) throws IOException {
        kit.put(block, BlockStore.DATA, "");
    }

    private void pollAndRun() throws IOException {
        kit.poll();
        retention.run();
    }

    private void assertLive(BlockMeta... blocks) throws IOException {
        assertThat(kit.store.list(TENANT).live())
                .containsExactlyInAnyOrderElementsOf(
                        List.of(blocks).stream().map(BlockMeta::blockId).toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"absent", "empty", "truncated", "too long"})
    void inputsReplaceAMergedBlockWithIncompleteData(String data) throws IOException {
        switch (data) {
            case "absent" -> kit.delete(merged, BlockStore.DATA);
            case "empty" -> truncate(merged);
            case "truncated" -> kit.put(merged, BlockStore.DATA, "PAR1");
            default -> kit.put(merged, BlockStore.DATA, "x".repeat(SchedulerKit.DATA_BYTES + 1));
        }
        kit.poll();
        assertThat(kit.list.known(TENANT).missing())
                .singleElement()
                .asString()
                .contains(merged.blockId().toString());

        retention.run();

        assertLive(first, second);
        assertThat(kit.list.blocks(TENANT).live()).containsExactlyInAnyOrder(first, second);
        assertThat(kit.list.known(TENANT).missing()).isEmpty();
        assertThat(kit.store.files(TENANT, merged.blockId())).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyDirectInputsAreRestored(boolean ancestorsExist) throws IOException {
        BlockMeta third = kit.block();
        BlockMeta top = kit.merge(merged, third);
        if (!ancestorsExist) {
            kit.lose(first);
            kit.lose(second);
        }
        truncate(top);

        pollAndRun();

        assertLive(merged, third);
    }

    @ParameterizedTest
    @ValueSource(strings = {"deleted", "truncated", "unlinked", "other successor", "damaged meta"})
    void aMergedBlockStaysIfAnInputCannotBeRestored(String input) throws IOException {
        switch (input) {
            case "deleted" -> kit.lose(second);
            case "truncated" -> truncate(second);
            case "unlinked" -> kit.delete(second, BlockStore.SUCCESSOR);
            case "other successor" ->
                    kit.put(second, BlockStore.SUCCESSOR, UUID.randomUUID().toString());
            default -> kit.put(second, BlockStore.COMPACTED_META, "{");
        }
        truncate(merged);

        pollAndRun();

        assertLive(merged);
        assertThat(kit.list.known(TENANT).missing()).isEmpty();
        assertThat(kit.hasData(first)).isTrue();
    }

    @Test
    void anInputThatTheBlockListHasForgottenStillCounts() throws IOException {
        kit.lose(second);
        kit.pass(Duration.ofDays(2));
        assertThat(kit.list.blocks(TENANT).live().getFirst().replaces())
                .containsExactly(first.blockId());
        truncate(merged);

        pollAndRun();

        assertLive(merged);
    }

    @ParameterizedTest
    @ValueSource(strings = {"no inputs", "no size", "damaged"})
    void theStoredMetaMustProveThatTheBlockIsIncompleteAndReplaceable(String meta)
            throws IOException {
        truncate(merged);
        kit.poll();
        String json = new String(BlockMetaJson.write(merged), StandardCharsets.UTF_8);
        kit.put(
                merged,
                BlockStore.META,
                switch (meta) {
                    case "no inputs" -> json.replace("\"replaces\"", "\"other\"");
                    case "no size" -> json.replace("\"size\":10000", "\"size\":0");
                    default -> "{";
                });

        retention.run();

        assertLive(merged);
    }

    @Test
    void aBlockThatWasRepairedSinceThePollStays() throws IOException {
        truncate(merged);
        kit.poll();
        kit.put(merged, BlockStore.DATA, "x".repeat(SchedulerKit.DATA_BYTES));

        retention.run();

        assertLive(merged);
    }

    @Test
    void aFailedReadDoesNotCountAsIncompleteData() throws IOException {
        truncate(merged);
        kit.fail("stat", key(merged, BlockStore.DATA));

        pollAndRun();
        assertLive(merged);

        kit.objects.heal();
        pollAndRun();
        assertLive(first, second);
    }

    @Test
    void aBlockIsNotWithdrawnDuringAJob() throws IOException {
        truncate(merged);
        RunningJob job = kit.startJob(merged);

        pollAndRun();
        assertLive(merged);

        kit.endJob(job);
        pollAndRun();
        assertLive(first, second);
    }

    @Test
    void inputsWaitForOpenRedactionsAndAreNotDeletedMeanwhile() throws IOException {
        retention.hasOpenRedaction = true;
        truncate(merged);

        pollAndRun();
        retention.runAfter(UNTIL_DUE);
        assertLive();
        assertThat(kit.list.known(TENANT).missing()).hasSize(2);

        retention.hasOpenRedaction = false;
        pollAndRun();
        assertLive(first, second);
    }

    @ParameterizedTest
    @ValueSource(strings = {BlockStore.META_COPY, BlockStore.META, BlockStore.DATA})
    void anInterruptedWithdrawalIsCompleted(String file) throws IOException {
        truncate(merged);
        kit.fail("delete", key(merged, file));
        pollAndRun();
        kit.objects.heal();
        retention.restart();

        retention.runAfter(UNTIL_DUE);

        assertLive(first, second);
    }
}
