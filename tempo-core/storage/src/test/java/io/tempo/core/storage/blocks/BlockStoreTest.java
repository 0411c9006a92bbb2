package io.tempo.core.storage.blocks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSource;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.RandomTraces;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.testing.Traces;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

class BlockStoreTest {

    private static final TenantId TENANT = new TenantId("t");

    /** Far more than anything here takes. */
    private static final long HANGS_SECONDS = 30;

    @TempDir Path folder;
    private final FaultyObjectStore objects = new FaultyObjectStore(new MemoryObjectStore());
    private final BlockStore store =
            new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(1 << 20));
    private final List<String> operations = Collections.synchronizedList(new ArrayList<>());
    private SpanColumns columns;
    private BlockMeta meta;

    @BeforeEach
    void writeBlock() throws IOException {
        Random random = new Random(1);
        do {
            columns = Traces.columns(new RandomTraces(random).request().toByteArray());
        } while (columns.spanCount == 0);
        BlockSpec spec = BlockSpec.of(UUID.randomUUID(), TENANT.value(), BlockVersion.VPARQUET5);
        meta =
                BlockWriter.write(
                        columns, spec, name -> Files.newOutputStream(folder.resolve(name)));
        Files.writeString(folder.resolve("flushed"), "not part of a block");
        objects.failWhen((operation, key) -> operations.add(operation + " " + key));
    }

    @Test
    void aCopiedBlockHasAllItsObjectsAndItsMetaComesLast() throws IOException {
        store.copyFrom(folder, TENANT, meta.blockId(), () -> {});
        String prefix = "put t/" + meta.blockId() + "/";
        assertThat(operations.getFirst()).isEqualTo(prefix + "data.parquet");
        assertThat(operations).endsWith(prefix + "meta.json", prefix + "meta.copy.json");
        assertThat(operations)
                .containsExactlyInAnyOrder(
                        prefix + "data.parquet",
                        prefix + "bloom-0",
                        prefix + "index",
                        prefix + "meta.json",
                        prefix + "meta.copy.json");
        assertThat(store.list(TENANT).live()).containsExactly(meta.blockId());
        assertThat(store.meta(TENANT, meta.blockId())).isEqualTo(meta);
        assertThat(store.tenants()).containsExactly(TENANT);
    }

    @Test
    void readersAndBloomFiltersAreKept() throws IOException {
        store.copyFrom(folder, TENANT, meta.blockId(), () -> {});
        operations.clear();
        BlockReader reader = store.open(meta);
        assertThat(store.open(meta)).isSameAs(reader);
        for (int i = 0; i < 3; i++) {
            assertThat(reader.findTrace(columns.traceId(0)).traceCount).isEqualTo(1);
        }
        assertThat(operations).containsOnlyOnce("get t/" + meta.blockId() + "/bloom-0");
        store.forget(TENANT, meta.blockId());
        assertThat(store.open(meta)).isNotSameAs(reader);
    }

    @Test
    void theBloomFilterAnswersWithoutTheFile() throws IOException {
        store.copyFrom(folder, TENANT, meta.blockId(), () -> {});
        operations.clear();
        assertThat(store.mayContain(meta, columns.traceId(0))).isTrue();
        assertThat(store.mayContain(meta, new TraceId(1, 2))).isFalse();
        assertThat(operations).containsExactly("get t/" + meta.blockId() + "/bloom-0");
        objects.put(BlockStore.key(TENANT, meta.blockId(), "bloom-0"), new byte[3]);
        store.forget(TENANT, meta.blockId());
        assertThatThrownBy(() -> store.mayContain(meta, columns.traceId(0)))
                .hasMessageContaining("t/" + meta.blockId() + "/bloom-0");
    }

    @Test
    void aReadThatHangsHoldsUpNobodyElse() throws Exception {
        // Keys of the same hash are neighbours in every map.
        BlockMeta hanging = write(new UUID(0, 1));
        BlockMeta neighbour = write(new UUID(1, 0));
        TraceId id = columns.traceId(0);
        CountDownLatch asked = new CountDownLatch(1);
        CompletableFuture<Void> answer = new CompletableFuture<>();
        objects.failWhen(
                (operation, key) -> {
                    if (key.contains(hanging.blockId().toString())) {
                        asked.countDown();
                        answer.join();
                    }
                });
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<Boolean> hangs = threads.submit(() -> store.mayContain(hanging, id));
            asked.await();
            try {
                Future<Boolean> other = threads.submit(() -> store.mayContain(neighbour, id));
                assertThat(other.get(HANGS_SECONDS, TimeUnit.SECONDS)).isTrue();
                threads.submit(() -> store.forget(TENANT, neighbour.blockId()))
                        .get(HANGS_SECONDS, TimeUnit.SECONDS);
            } finally {
                answer.complete(null);
            }
            assertThat(hangs.get()).isTrue();
        }
    }

    @Test
    void aBlockExistsWhenItIsPublished() throws IOException {
        BlockSpec spec = BlockSpec.of(new UUID(0, 1), TENANT.value(), BlockVersion.VPARQUET5);
        try (BlockWriter block = store.create(spec)) {
            block.add(SortedTraces.of(columns));
            BlockMeta finished = block.finish();
            assertThat(store.list(TENANT).live()).isEmpty();
            block.publish();
            assertThat(operations)
                    .endsWith("put " + key(spec, "meta.json"), "put " + key(spec, "meta.copy.json"));
            assertThat(store.list(TENANT).live()).containsExactly(spec.blockId());
            assertThat(store.meta(TENANT, spec.blockId())).isEqualTo(finished);
        }
        assertThat(store.open(store.meta(TENANT, spec.blockId())).findTrace(columns.traceId(0)))
                .isNotNull();
    }

    @Test
    void anObjectThatIsNotWholeWhenItsBlockIsGivenUpLeavesNoTrace() throws IOException {
        BlockSpec spec = BlockSpec.of(new UUID(0, 1), TENANT.value(), BlockVersion.VPARQUET5);
        try (BlockWriter block = store.create(spec)) {
            block.add(SortedTraces.of(columns));
        }
        assertThat(objects.list("")).isEmpty();
        objects.failWhen(
                (operation, key) -> {
                    if (key.equals(key(spec, "index"))) {
                        throw new IOException("the disk is full");
                    }
                });
        try (BlockWriter block = store.create(spec)) {
            block.add(SortedTraces.of(columns));
            assertThatThrownBy(block::finish).hasMessage("the disk is full");
        }
        assertThat(objects.list(""))
                .extracting(ObjectInfo::key)
                .containsExactly(key(spec, "bloom-0"), key(spec, "data.parquet"));
    }

    private static String key(BlockSpec spec, String name) {
        return BlockStore.key(TENANT, spec.blockId(), name);
    }

    private BlockMeta write(UUID id) throws IOException {
        BlockSpec spec = BlockSpec.of(id, TENANT.value(), BlockVersion.VPARQUET5);
        try (BlockWriter block = store.create(spec)) {
            block.add(SortedTraces.of(columns));
            BlockMeta written = block.finish();
            block.publish();
            return written;
        }
    }

    @Test
    void cachesAreMeasured() throws IOException {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        store.bindMetrics(registry);
        store.copyFrom(folder, TENANT, meta.blockId(), () -> {});
        for (int i = 0; i < 3; i++) {
            store.mayContain(meta, columns.traceId(0));
            store.open(meta).findTrace(columns.traceId(0));
        }
        assertThat(requests(registry, "bloom", "miss")).isEqualTo(1);
        assertThat(requests(registry, "bloom", "hit")).isEqualTo(5);
        assertThat(requests(registry, "parquet-footer", "miss")).isEqualTo(1);
        assertThat(requests(registry, "parquet-footer", "hit")).isEqualTo(2);
        assertThat(requests(registry, "parquet-trace-ids", "hit")).isEqualTo(2);
        for (String role : List.of("bloom", "parquet-footer", "parquet-columns")) {
            double bytes = registry.get("tempodb_cache_bytes").tag("role", role).gauge().value();
            double most = registry.get("tempodb_cache_max_bytes").tag("role", role).gauge().value();
            assertThat(bytes).as(role).isPositive().isLessThan(most);
        }
    }

    private static double requests(SimpleMeterRegistry registry, String role, String outcome) {
        return registry.get("tempodb_cache_requests")
                .tag("role", role)
                .tag("outcome", outcome)
                .functionCounter()
                .count();
    }

    @Test
    void aBlockIsMarkedAndDeleted() throws IOException {
        store.copyFrom(folder, TENANT, meta.blockId(), () -> {});
        store.markCompacted(TENANT, meta.blockId());
        BlockStore.BlockIds ids = store.list(TENANT);
        assertThat(ids.live()).isEmpty();
        assertThat(ids.compacted()).containsOnlyKeys(meta.blockId());
        assertThat(store.compactedMeta(TENANT, meta.blockId())).isEqualTo(meta);
        assertThat(store.open(meta).findTrace(columns.traceId(0))).isNotNull();
        store.delete(TENANT, meta.blockId());
        assertThat(objects.list("")).isEmpty();
        store.delete(TENANT, meta.blockId());
    }

    @Test
    void saysWhichObjectIsMissingOrWrong() throws IOException {
        assertThatThrownBy(() -> store.meta(TENANT, meta.blockId()))
                .isInstanceOf(NoSuchObjectException.class);
        BlockSource source = store.source(meta);
        assertThatThrownBy(() -> source.object("bloom-0"))
                .isInstanceOf(NoSuchObjectException.class)
                .hasMessageContaining(meta.blockId() + "/bloom-0");
        UUID other = UUID.randomUUID();
        objects.put(BlockStore.key(TENANT, other, "meta.json"), BlockMetaJson.write(meta));
        assertThatThrownBy(() -> store.meta(TENANT, other))
                .isInstanceOf(DamagedBlockException.class)
                .hasMessageContaining(meta.blockId().toString());
        objects.put(BlockStore.key(TENANT, other, "meta.json"), "[]".getBytes(UTF_8));
        assertThatThrownBy(() -> store.meta(TENANT, other))
                .isInstanceOf(DamagedBlockException.class)
                .hasMessageContaining(other + "/meta.json");
    }

    @Test
    void zerosInABloomFilterAreNotTakenForAbsentTraces() throws IOException {
        UUID id = write(new UUID(7, 7)).blockId();
        String key = BlockStore.key(TENANT, id, "bloom-0");
        byte[] bytes = store.objects().get(key);
        Arrays.fill(bytes, 24, bytes.length, (byte) 0);
        store.objects().put(key, bytes);

        assertThatThrownBy(() -> store.mayContain(store.meta(TENANT, id), new TraceId(0, 1)))
                .hasMessageContainingAll(key, "checksum");
    }

    @Test
    void aCopiedBlockKeepsItsIndexAndItsFlag() throws IOException {
        Files.writeString(folder.resolve(BlockStore.SPAN_INDEX), "index");
        Files.writeString(folder.resolve(BlockStore.NO_COMPACT_FLAG), "");

        store.copyFrom(folder, TENANT, meta.blockId(), () -> {});

        assertThat(store.has(TENANT, meta.blockId(), BlockStore.SPAN_INDEX)).isTrue();
        assertThat(store.has(TENANT, meta.blockId(), BlockStore.NO_COMPACT_FLAG)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "data.parquet, true, false",
        "meta.copy.json, true, false",
        "meta.json restored, true, true",
        "meta.json, false, true",
        "meta.compacted.json, false, true",
        "data.parquet meta.copy.json, false, false"
    })
    void onlyAFolderThatIsNoBlockInAnyStateIsLeftOver(
            String names, boolean isLeftOver, boolean hasMeta) throws IOException {
        UUID id = meta.blockId();
        for (String name : names.split(" ")) {
            objects.put(BlockStore.key(TENANT, id, name), new byte[1]);
        }

        assertThat(store.remains(TENANT, Instant.MAX).contains(id)).isEqualTo(isLeftOver);
        assertThat(store.hasMeta(TENANT, id)).isEqualTo(hasMeta);
    }

    @Test
    void aKeyIsOfABlockOnlyInAFolderWithTheUsualFormOfItsId() {
        UUID id = new UUID(0xa, 0xb);

        assertThat(BlockStore.blockOf("t/" + id + "/meta.json")).contains(id);
        assertThat(BlockStore.blockOf("t/" + id + "/backup/meta.json")).isEmpty();
        assertThat(BlockStore.blockOf("t/" + id.toString().replace('a', 'A') + "/meta.json"))
                .isEmpty();
    }

    @Test
    void aMetaThatWasCopiedFromAnotherTenantIsRefused() throws IOException {
        TenantId other = new TenantId("other");
        store.copyFrom(folder, other, meta.blockId(), () -> {});

        assertThatThrownBy(() -> store.meta(other, meta.blockId()))
                .isInstanceOf(DamagedBlockException.class)
                .hasMessageContaining("belongs to block t/");
    }

    @Test
    void onlyLiveBlocksStayCached() throws IOException {
        BlockMeta live = write(new UUID(0, 1));
        BlockMeta redacted = write(new UUID(0, 2));
        BlockReader ofLive = store.open(live);
        BlockReader ofRedacted = store.open(redacted);
        store.mayContain(live, columns.traceId(0));
        store.mayContain(redacted, columns.traceId(0));

        store.retainCached((tenant, block) -> block.equals(live.blockId()));

        assertThat(store.open(live)).isSameAs(ofLive);
        assertThat(store.open(redacted)).isNotSameAs(ofRedacted);
        operations.clear();
        store.mayContain(live, columns.traceId(0));
        store.mayContain(redacted, columns.traceId(0));
        assertThat(operations).containsExactly("get t/" + redacted.blockId() + "/bloom-0");
    }

    @Test
    void decodedColumnsStayCachedOnlyWhileTheirBlockIsLive() throws IOException {
        BlockMeta block = write(new UUID(0, 1));
        store.open(block).findTrace(columns.traceId(0));

        store.retainCached((tenant, id) -> true);
        assertThat(store.columns().bytes()).isPositive();

        store.retainCached((tenant, id) -> false);
        assertThat(store.columns().bytes()).isZero();
    }

    @Test
    void aBlockThatAnotherProcessHasRewrittenIsOpenedAgain() throws IOException {
        BlockMeta first = write(new UUID(0, 1));
        store.open(first);
        BlockStore other = new BlockStore(objects, 0, 0, new ColumnCache(0));
        TestSpans spans = new TestSpans();
        spans.begin(1, 1, 0).time(1, 1).end();
        BlockSpec spec = BlockSpec.of(first.blockId(), TENANT.value(), BlockVersion.VPARQUET5);
        try (BlockWriter block = other.create(spec)) {
            block.add(SortedTraces.of(spans.columns()));
            BlockMeta second = block.finish();

            assertThat(store.open(second).findTrace(new TraceId(0, 1))).isNotNull();
        }
    }

    @Test
    void aBloomFilterWithoutAChecksumIsRead() throws IOException {
        store.copyFrom(folder, TENANT, meta.blockId(), () -> {});
        BlockMeta ofTempo =
                BlockMetaJson.fromJsonNode(
                        BlockMetaJson.toJsonNode(meta).remove(List.of("bloomChecksums")), "meta");

        assertThat(store.mayContain(ofTempo, columns.traceId(0))).isTrue();
    }

    @Test
    void aTenantGetsNoEmptyIndex() throws IOException {
        store.publish(meta);

        store.writeIndexesOfOwnFolders(Instant.EPOCH);

        assertThatThrownBy(() -> store.readIndex(TENANT)).isInstanceOf(NoSuchObjectException.class);
    }
}
