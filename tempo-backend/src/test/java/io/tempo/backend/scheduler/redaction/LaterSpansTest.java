package io.tempo.backend.scheduler.redaction;

import static io.tempo.backend.scheduler.redaction.RedactionKit.BY_ID;
import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.UNTIL_DUE;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.Redaction.State;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.List;
import java.util.UUID;

/** With {@code keepLaterSpans}, a redaction spares exactly the blocks of later spans. */
final class LaterSpansTest {

    private SchedulerKit kit;
    private RedactionKit redactions;

    /** It had the trace, and is replaced. */
    private BlockMeta earlier;

    @BeforeEach
    void storeATrace() throws IOException {
        kit = new SchedulerKit();
        redactions = new RedactionKit(kit);
        earlier = redactions.blockWithTrace();
    }

    private void submit(boolean keepLaterSpans) throws IOException {
        redactions.submit(
                new RedactionSelector(BY_ID.traceIds(), null, null, null, keepLaterSpans));
    }

    private void hide(boolean keepLaterSpans) throws IOException {
        submit(keepLaterSpans);
        redactions.run();
        assertThat(redactions.state()).isEqualTo(State.DELETING);
        redactions.jobs.clear();
    }

    /** Puts a block back from a backup, and removes the block that replaced it. */
    private void restore(BlockMeta block) throws IOException {
        UUID successor = kit.store.successor(TENANT, block.blockId()).orElseThrow();
        kit.store.delete(TENANT, successor);
        kit.lose(block);
        kit.publish(block);
    }

    private String listKey() {
        return BlockStore.key(TENANT, redactions.redaction().id(), "earlier-blocks");
    }

    @ParameterizedTest
    @CsvSource({"true, false", "true, true", "false, false", "false, true"})
    void aLaterBlockIsSparedOnlyOnRequest(boolean keep, boolean restarts) throws IOException {
        hide(keep);
        BlockMeta later = redactions.blockWithTrace();
        if (restarts) {
            redactions.restart();
        }

        redactions.work();
        redactions.run();
        redactions.runAfter(UNTIL_DUE);

        assertThat(kit.isLive(later)).isEqualTo(keep);
        assertThat(redactions.state()).isEqualTo(State.DONE);
    }

    @Test
    void aBlockThatArrivesBeforeTheTracesAreHiddenIsNotSpared() throws IOException {
        submit(true);
        redactions.maintain();
        BlockMeta block = redactions.blockWithTrace();

        redactions.run();

        assertThat(kit.isLive(block)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"intact", "truncated", "garbled", "missing"})
    void aRestoredBlockIsExaminedAfterARestart(String list) throws IOException {
        hide(true);
        switch (list) {
            case "truncated" -> kit.store.objects().put(listKey(), new byte[0]);
            case "garbled" -> kit.store.objects().put(listKey(), "garbled\nend".getBytes(UTF_8));
            case "missing" -> kit.store.objects().delete(listKey());
            default -> {}
        }
        redactions.restart();
        redactions.run();
        restore(earlier);

        redactions.run();

        assertThat(redactions.examined()).containsExactly(earlier);
    }

    @Test
    void aRestoredInputThatWasDeletedBeforeTheRequestIsExamined() throws IOException {
        BlockMeta merged = kit.merge(earlier);
        redactions.withTrace.add(merged.blockId());
        kit.lose(earlier);
        kit.poll();
        hide(true);

        kit.lose(kit.list.blocks(TENANT).live().getFirst());
        kit.lose(merged);
        kit.publish(earlier);
        redactions.run();

        assertThat(redactions.examined()).containsExactly(earlier);
    }

    @Test
    void theMergeOfARestoredBlockIsExaminedAlsoAfterARestart() throws IOException {
        hide(true);
        restore(earlier);
        BlockMeta merged = redactions.merge(earlier, kit.block());
        redactions.queue.maintain();
        redactions.restart();

        redactions.run();

        assertThat(redactions.examined()).containsExactly(merged);
    }

    @Test
    void aMergeOfLaterSpansWithAnExaminedBlockIsSpared() throws IOException {
        kit.recent.failsToPurge = true; // keeps the redaction open
        hide(true);
        restore(earlier);
        redactions.withTrace.clear();
        redactions.run();
        redactions.jobs.clear();

        redactions.merge(earlier, kit.block());
        redactions.run();

        assertThat(redactions.jobs).isEmpty();
    }

    @Test
    void theRewriteOfARestoredBlockIsNotTakenForAnEarlierOne() throws IOException {
        hide(true);
        restore(earlier);
        redactions.run();
        redactions.jobs.clear();
        redactions.restart();

        redactions.run();

        assertThat(redactions.jobs).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLaterBlockThatWasMergedAndRestoredIsSpared(boolean restarts) throws IOException {
        hide(true);
        BlockMeta later = kit.block();
        redactions.merge(later);
        if (restarts) {
            redactions.restart();
        }
        redactions.run();
        restore(later);

        redactions.run();

        assertThat(redactions.jobs).isEmpty();
    }

    @Test
    void theListIsWrittenOnceAndDeletedAtTheEnd() throws IOException {
        List<String> written = kit.record("put");
        hide(true);

        redactions.runAfter(UNTIL_DUE);

        assertThat(written).containsOnlyOnce(listKey());
        assertThat(kit.store.objects().list("tenant/" + redactions.redaction().id() + "/"))
                .isEmpty();
    }
}
