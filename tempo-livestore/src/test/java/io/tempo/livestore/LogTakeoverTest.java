package io.tempo.livestore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.peers.BlockHandover;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.MutableClock;
import io.tempo.livestore.bucketlog.BucketLog;
import io.tempo.livestore.bucketlog.LogRecord;
import io.tempo.livestore.bucketlog.LogWriteScheduling;
import io.tempo.livestore.bucketlog.SealedLog;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** A takeover stores each span of a log once, however often and by whomever it is repeated. */
final class LogTakeoverTest {

    private static final TenantId TENANT = new TenantId("acme");
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final Config CONFIG = ConfigLoader.fromYaml("");
    private static final long MEMORY_BYTES = 256 << 20;

    private final UUID incarnation = new UUID(0, 1);
    private final UUID segment = new UUID(0, 2);
    private final FaultyObjectStore objects = new FaultyObjectStore(new MemoryObjectStore());
    private final BlockStore store = new BlockStore(objects, 0, 0, new ColumnCache(0));
    private final BlockList list = new BlockList(new MutableClock(NOW));
    private final BucketLog log =
            new BucketLog(
                    objects,
                    incarnation,
                    new LogWriteScheduling(Duration.ZERO, Duration.ZERO, Runnable::run, 4),
                    new SimpleMeterRegistry());

    /** The block that the former owner has made of the segment. */
    private final BlockMeta own =
            new BlockMeta("vParquet5", segment, "acme", NOW, NOW, 1, 1, 0, 1, 1, 1, List.of(), 1);

    @TempDir private Path folder;

    private void append(UUID to, byte type, byte[] details, byte[] body) throws IOException {
        log.append(
                new LogRecord(TENANT, to, type, ByteBuffer.wrap(details), ByteBuffer.wrap(body)));
        log.sync();
    }

    private void push(long trace) throws IOException {
        byte[] details = SegmentRecord.pushedDetails(NOW.toEpochMilli(), 0);
        append(segment, SegmentRecord.PUSHED, details, Requests.trace(trace, 1, 1, NOW));
    }

    /** The former owner has uploaded its block, and has ended before it published it. */
    private void commit() throws IOException {
        push(1);
        objects.put(BlockStore.key(TENANT, segment, BlockStore.DATA), new byte[1]);
        BucketSegmentLog.commit(log, TENANT, own);
    }

    private LogTakeover takeover() throws IOException {
        return new LogTakeover(
                new LiveStore.Backend(store, list),
                LiveStoreSettings.of(
                        CONFIG.liveStore(), CONFIG.storage().trace().block(), MEMORY_BYTES),
                FixedPolicy.NO_LIMITS,
                new BucketRequestFingerprints(objects, 1, () -> 0),
                incarnation,
                Files.createTempDirectory(folder, "scratch"),
                1);
    }

    private static LogTakeover.Result run(LogTakeover takeover) throws IOException {
        return takeover.run(new LiveMemory(MEMORY_BYTES));
    }

    private void failProposal() {
        objects.failWhen((operation, key) -> {
            if (operation.startsWith("put") && key.endsWith("recovered.json")) {
                throw new IOException("no answer");
            }
        });
    }

    private Set<UUID> live() throws IOException {
        return store.list(TENANT).live();
    }

    private List<String> folders() throws IOException {
        return objects.listFolders("acme/");
    }

    @Test
    void anUncommittedSegmentBecomesABlockThatReplacesIt() throws IOException {
        push(1);
        LogTakeover takeover = takeover();

        BlockMeta block = run(takeover).blocks().getFirst();
        takeover.cleanUp();

        assertThat(live()).containsExactly(block.blockId());
        assertThat(block.replaces()).containsExactly(segment);
    }

    @Test
    void aCommittedSegmentIsPublishedAndNotRebuilt() throws IOException {
        commit();

        run(takeover());

        assertThat(live()).containsExactly(segment);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPublishedSegmentWhoseCommitIsLostIsNotRebuilt(boolean isCompacted) throws IOException {
        push(1);
        store.publish(own);
        if (isCompacted) {
            store.markCompacted(TENANT, segment);
        }

        assertThat(run(takeover()).blocks()).isEmpty();
        assertThat(folders()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"compacted", "replaced", "listed", "handed over"})
    void aCommittedBlockThatWasLiveBeforeIsNotPublishedAgain(String sign) throws IOException {
        commit();
        switch (sign) {
            case "compacted" ->
                    objects.put(
                            BlockStore.key(TENANT, segment, BlockStore.COMPACTED_META),
                            new byte[0]);
            case "replaced" ->
                    list.add(
                            TENANT,
                            new BlockMeta(
                                            "vParquet5",
                                            new UUID(0, 3),
                                            "acme",
                                            NOW,
                                            NOW,
                                            1,
                                            1,
                                            1,
                                            1,
                                            1,
                                            1,
                                            List.of(),
                                            1)
                                    .withReplaces(List.of(segment)));
            case "listed" -> list.add(TENANT, own);
            default ->
                    new BlockHandover(Map.of(segment, TENANT), false).write(objects, incarnation);
        }

        assertThat(run(takeover()).lost()).isEmpty();
        assertThat(live()).isEmpty();
    }

    @Test
    void aCommittedBlockWithoutDataIsLostAndNotPublished() throws IOException {
        commit();
        store.delete(TENANT, segment);

        assertThat(run(takeover()).lost()).singleElement().asString().contains("were deleted");
        assertThat(live()).isEmpty();
    }

    @Test
    void aHandoverIsCompletedWithTheNewBlocks() throws IOException {
        commit();
        new BlockHandover(Map.of(), false).write(objects, incarnation);

        run(takeover());

        assertThat(BlockHandover.read(objects, incarnation))
                .contains(new BlockHandover(Map.of(segment, TENANT), true));
    }

    /** It would lack the blocks that the former owner has published, and others would not poll. */
    @Test
    void aMissingHandoverIsNotWritten() throws IOException {
        commit();

        run(takeover());

        assertThat(BlockHandover.read(objects, incarnation)).isEmpty();
    }

    @Test
    void aRepeatedTakeoverBuildsNoFurtherBlock() throws IOException {
        push(1);
        LogTakeover.Result first = run(takeover());

        assertThat(run(takeover())).isEqualTo(first);
        assertThat(folders()).hasSize(1);
    }

    @Test
    void aRetryUsesTheBlocksOfTheFailedAttempt() throws IOException {
        push(1);
        LogTakeover takeover = takeover();
        failProposal();
        assertThatIOException().isThrownBy(() -> run(takeover));
        objects.heal();

        run(takeover);

        assertThat(live()).hasSize(1);
        assertThat(folders()).hasSize(1);
    }

    @Test
    void blocksAreDeletedOnlyOnceAnotherProposalHasWon() throws IOException {
        push(1);
        LogTakeover loser = takeover();
        failProposal();
        assertThatIOException().isThrownBy(() -> run(loser));
        objects.heal();
        loser.cleanUp();
        assertThat(folders()).as("its proposal may yet arrive").hasSize(1);

        UUID winner = run(takeover()).blocks().getFirst().blockId();
        loser.cleanUp();

        assertThat(folders()).containsExactly(winner.toString());
    }

    @Test
    void spansAreGivenUpOnlyInARetryAfterTheLogWasAbandoned() throws IOException {
        append(segment, (byte) 99, new byte[0], new byte[0]);
        LogTakeover takeover = takeover();
        assertThatIOException().isThrownBy(() -> run(takeover));
        assertThatIOException().isThrownBy(() -> run(takeover)).withMessageContaining("type 99");

        objects.put(SealedLog.seal(objects, incarnation).abandonKey(), new byte[0]);

        assertThatIOException().as("a first attempt").isThrownBy(() -> run(takeover()));
        assertThat(run(takeover).lost()).containsExactly("segment " + segment + " of tenant acme");
    }

    @Test
    void aDamagedResultIsNotTakenForAnEmptyOne() throws IOException {
        push(1);
        objects.put(SealedLog.seal(objects, incarnation).resultKey(), "{}".getBytes(UTF_8));

        assertThatIOException().isThrownBy(() -> run(takeover())).withMessageContaining("damaged");
    }

    /** Versions up to 0.5 moved open traces to the next segment. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aTraceThatWasCarriedOverIsStoredOnce(int traces) throws IOException {
        for (int trace = 1; trace <= traces; trace++) {
            push(trace);
        }
        byte[] details =
                ByteBuffer.allocate(32)
                        .putLong(segment.getMostSignificantBits())
                        .putLong(segment.getLeastSignificantBits())
                        .putLong(NOW.toEpochMilli())
                        .putLong(NOW.toEpochMilli())
                        .array();
        append(new UUID(0, 3), SegmentRecord.CARRIED, details, Requests.trace(1, 1, 1, NOW));

        assertThat(run(takeover()).blocks())
                .hasSize(traces)
                .allMatch(block -> block.totalObjects() == 1);
    }
}
