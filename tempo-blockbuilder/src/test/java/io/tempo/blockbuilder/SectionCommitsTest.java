package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SpanLogKit.span;
import static io.tempo.blockbuilder.SpanLogKit.value;
import static io.tempo.blockbuilder.SteppedBuilder.TENANT;
import static io.tempo.blockbuilder.SteppedBuilder.TOPIC;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.ingest.kafka.PartitionCheckpoint;
import io.tempo.core.ingest.kafka.SectionCommit;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.DeletedBlocks;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** A section is stored once, although a block-builder repeats it or another one overtakes it. */
final class SectionCommitsTest {

    private SteppedBuilder builder;
    private BlockStore store;

    /** Of the first section, which ends at offset 2. */
    private UUID block;

    @BeforeEach
    void writeASection() throws Exception {
        builder = new SteppedBuilder();
        store = builder.store;
        builder.cycle();
        block = builder.nextBlock(0);
        builder.write(1, 2);
    }

    private String key(String name) {
        return BlockStore.key(TENANT, block, name);
    }

    /** Another block-builder has stored the section, and a redaction has deleted its block. */
    private void overtakeAndDelete() throws Exception {
        new DeletedBlocks(store.objects())
                .add(TENANT, List.of(block), builder.kafka.clock().instant());
        builder.commit(new OffsetAndMetadata(2, "by another"));
    }

    /** Stores the section, and forgets its commit and its checkpoint. */
    private void storeWithoutCommit() throws Exception {
        builder.run();
        builder.stop();
        store.objects().delete(PartitionCheckpoint.key(TOPIC, 0));
        builder.commit(new OffsetAndMetadata(0));
    }

    private void flagAsEndingAt(long offset) throws IOException {
        store.objects().put(key(BlockStore.NO_COMPACT_FLAG), Long.toString(offset).getBytes(UTF_8));
    }

    @Test
    void aSectionThatWasCommittedBeforeItIsReadIsNotWritten() throws Exception {
        overtakeAndDelete();
        List<String> written = builder.recordWrites();

        builder.run();

        assertThat(written).noneMatch(key -> key.startsWith(key("")));
    }

    @Test
    void aSectionThatIsCommittedWhileItIsReadIsNotWritten() throws Exception {
        builder.beforeCallOf("send", this::overtakeAndDelete);
        List<String> written = builder.recordWrites();

        builder.run();

        assertThat(written).noneMatch(key -> key.startsWith(key("")));
    }

    @Test
    void aDeletedBlockIsNotPublishedAfterALongPause() throws Exception {
        builder.beforeWriteOf(
                BlockStore.DATA,
                () -> {
                    overtakeAndDelete();
                    builder.kafka.advance(Duration.ofMinutes(1));
                    builder.beforeWriteOf(
                            BlockStore.META,
                            () -> {
                                throw new IllegalStateException("the block is published");
                            });
                });

        builder.run();

        assertThat(store.objects().list(key(""))).isEmpty();
    }

    @Test
    void aDeletedBlockThatWasPublishedAgainIsTakenBack() throws Exception {
        builder.beforeWriteOf(BlockStore.META, this::overtakeAndDelete);

        builder.run();

        assertThat(store.objects().list(key(""))).isEmpty();
        assertThat(builder.committed().metadata()).isEqualTo("by another");
    }

    @Test
    void aCompactedBlockThatWasPublishedAgainIsTakenBack() throws Exception {
        builder.beforeWriteOf(
                BlockStore.META,
                () -> {
                    store.objects().put(key(BlockStore.COMPACTED_META), new byte[0]);
                    builder.commit(new OffsetAndMetadata(2));
                });

        builder.run();

        assertThat(builder.storedSpans()).isEmpty();
        assertThat(store.has(TENANT, block, BlockStore.DATA)).as("for running queries").isTrue();
    }

    @Test
    void aBlockThatIsCompactedWhileItIsWrittenIsNotPublished() throws Exception {
        builder.beforeWriteOf(
                BlockStore.DATA,
                () -> store.objects().put(key(BlockStore.COMPACTED_META), new byte[0]));

        builder.run();

        assertThat(builder.storedSpans()).isEmpty();
    }

    @Test
    void aLiveBlockStaysIfAnotherBlockBuilderCommitsItFirst() throws Exception {
        builder.beforeWriteOf(BlockStore.META, () -> builder.commit(new OffsetAndMetadata(2)));

        builder.run();

        assertThat(builder.storedSpans()).containsExactly(1L, 2L);
    }

    /** The other block-builder has shorter sections, so the second record is in no block yet. */
    @Test
    void anUnpublishedSectionIsNotCommitted() throws Exception {
        builder.beforeWriteOf(
                BlockStore.DATA,
                () -> {
                    builder.commit(new OffsetAndMetadata(1));
                    builder.kafka.advance(Duration.ofMinutes(1));
                });

        builder.run();

        assertThat(builder.storedSpans()).containsExactly(2L);
        assertThat(StoredSpans.flags(store)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"live", "flagged", "compacted"})
    void aBlockThatExistsIsNotWrittenAgain(String state) throws Exception {
        storeWithoutCommit();
        if (state.equals("flagged")) {
            flagAsEndingAt(2);
        } else if (state.equals("compacted")) {
            store.markCompacted(TENANT, block);
        }
        List<String> written = builder.recordWrites();

        builder.run();

        assertThat(written).noneMatch(key -> key.startsWith(key("")));
        assertThat(builder.committed().offset()).isEqualTo(2);
        assertThat(StoredSpans.flags(store)).isEmpty();
    }

    @Test
    void anUncommittedBlockOfAShorterSectionIsWrittenAgain() throws Exception {
        storeWithoutCommit();
        flagAsEndingAt(1);
        List<String> written = builder.recordWrites();

        builder.run();

        assertThat(written).contains(key(BlockStore.DATA));
        assertThat(builder.storedSpans()).containsExactly(1L, 2L);
    }

    /** The other block-builder has committed its block, and has not yet deleted the flag. */
    @Test
    void aCommittedBlockOfAShorterSectionIsKeptAfterALongPause() throws Exception {
        SteppedBuilder other = new SteppedBuilder();
        other.cycle();
        other.write(1);
        other.run();
        for (ObjectInfo object : other.store.objects().list(key(""))) {
            store.objects().put(object.key(), other.store.objects().get(object.key()));
        }
        flagAsEndingAt(1);
        SteppedBuilder.Event commit = () -> builder.commit(new OffsetAndMetadata(1));
        SteppedBuilder.Event pause =
                () -> {
                    builder.kafka.advance(Duration.ofMinutes(1));
                    builder.beforeCallOf(
                            "committed", () -> builder.beforeCallOf("committed", commit));
                };
        builder.beforeCallOf("send", () -> builder.beforeCallOf("describeTopics", pause));

        builder.run();

        assertThat(builder.storedSpans()).containsExactly(1L, 2L);
    }

    @Test
    void aBlockKeepsItsFlagUntilTheCheckpointIsWritten() throws Exception {
        builder.beforeCallOf(
                "commitSync",
                () ->
                        builder.objects.failWhen((operation, key) -> {
                            if (key.equals(PartitionCheckpoint.key(TOPIC, 0))) {
                                throw new IOException("no answer to " + operation);
                            }
                        }));
        builder.run();
        assertThat(builder.committed().offset()).isEqualTo(2);
        assertThat(StoredSpans.flags(store)).hasSize(1);

        builder.stop();
        builder.objects.heal();
        builder.run();
        assertThat(StoredSpans.flags(store)).isEmpty();
    }

    @Test
    void flagsAreDeletedAfterARestartIfTheCommitNamesNoTenants() throws Exception {
        builder.run();
        builder.stop();
        flagAsEndingAt(2);
        SectionCommit note = SectionCommit.parse(0, builder.committed()).orElseThrow();
        builder.commit(
                new OffsetAndMetadata(
                        2,
                        new SectionCommit(note.topic(), note.section(), Optional.empty())
                                .encode()));

        builder.run();

        assertThat(StoredSpans.flags(store)).isEmpty();
    }

    /** Another block-builder may not have recognized the repeat, and have begun a block. */
    @Test
    void aSectionOfRepeatsGetsNoBlockAndLosesItsFlag() throws Exception {
        long first = builder.kafka.clock().millis();
        byte[] request = value(span(3, 3, first));
        builder.log.writeWithFingerprint(0, TENANT.value(), first, request);
        builder.kafka.advance(Duration.ofMinutes(1));
        block = builder.nextBlock(3);
        builder.log.writeWithFingerprint(
                0, TENANT.value(), builder.kafka.clock().millis(), request);
        builder.log.flush();
        flagAsEndingAt(4);
        builder.kafka.advance(Duration.ofMinutes(1));

        builder.run();

        assertThat(builder.storedSpans()).containsExactly(1L, 2L, 3L);
        assertThat(store.objects().list(key(""))).isEmpty();
    }
}
