package io.tempo.core.storage.blocks;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.Codec;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.parquet.ColumnOptions;
import io.tempo.core.parquet.Encoding;
import io.tempo.core.parquet.ParquetWriter;
import io.tempo.core.parquet.schema.Annotation;
import io.tempo.core.parquet.schema.GroupKind;
import io.tempo.core.parquet.schema.ParquetSchema;
import io.tempo.core.parquet.schema.PhysicalType;
import io.tempo.core.parquet.schema.Repetition;
import io.tempo.core.parquet.schema.SchemaNode;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.MutableClock;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.zip.GZIPOutputStream;

/** In a bucket that other programs use too, only the files of blocks are deleted. */
final class SharedBucketTest {

    private static final TenantId TENANT = new TenantId("a");
    private static final UUID ID = UUID.fromString("7d1f3c52-9b0e-4a66-8c21-5e4f6a7b8c9d");
    private static final String FOLDER = "a/" + ID + "/";

    private final MutableClock clock = new MutableClock(Instant.parse("2026-01-10T00:00:00Z"));
    private final MemoryObjectStore objects = new MemoryObjectStore(clock);
    private final BlockStore store = new BlockStore(objects, 0, 0, new ColumnCache(0));
    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();

    private void put(String... keys) {
        for (String key : keys) {
            objects.put(key, new byte[1]);
        }
    }

    private List<String> keys() {
        return objects.list("").stream().map(ObjectInfo::key).toList();
    }

    /** Polls twice, two days later, with {@code empty_tenant_deletion_enabled}. */
    private void pollLater(boolean buildsIndex) throws IOException {
        clock.advance(Duration.ofDays(2));
        Duration hour = Duration.ofHours(1);
        PollSettings settings =
                new PollSettings(hour, 1, 1, true, hour, Duration.ZERO, 0, 0, true, hour);
        try (BlockListPoller poller =
                new BlockListPoller(
                        store, new BlockList(clock), settings, _ -> buildsIndex, clock, metrics)) {
            poller.poll();
            poller.poll();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"notes.txt", "data", "bloom-", "01HZX3K5/meta.json", "index/part"})
    void aFolderWithAnotherFileIsNotAnUnfinishedBlock(String name) throws IOException {
        put(FOLDER + "data.parquet", FOLDER + "bloom-12");
        clock.advance(Duration.ofDays(2));
        assertThat(store.remains(TENANT, clock.instant())).containsExactly(ID);

        put(FOLDER + name);
        clock.advance(Duration.ofDays(2));
        assertThat(store.remains(TENANT, clock.instant())).isEmpty();
    }

    @Test
    void deletingABlockLeavesOtherFiles() throws IOException {
        put(FOLDER + "meta.json", FOLDER + "traces", FOLDER + ".DS_Store", FOLDER + "old/index");
        store.delete(TENANT, ID);
        assertThat(keys()).containsExactly(FOLDER + ".DS_Store", FOLDER + "old/index");
    }

    @Test
    void anEmptyTenantLosesOnlyTheFilesOfBlocks() throws IOException {
        put("a/data.parquet", "a/b/index", FOLDER + "notes.txt", FOLDER + "c/data.parquet");
        List<String> foreign = keys();
        put(FOLDER + "traces", FOLDER + "earlier-blocks");
        try (InputStream data = getClass().getResourceAsStream("/golden/vParquet4/data.parquet")) {
            objects.put(FOLDER + "data.parquet", data.readAllBytes());
        }

        pollLater(true);

        assertThat(keys()).isEqualTo(foreign);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "PAR1 and the beginning of a page"})
    void aDataFileThatIsCutOffCountsAsOurs(String content) throws IOException {
        objects.put(FOLDER + "data.parquet", content.getBytes(UTF_8));
        pollLater(true);
        assertThat(keys()).isEmpty();
    }

    @Test
    void aTenantWithAnUnreadableIndexDoesNotCountAsEmpty() throws IOException {
        put(FOLDER + "bloom-0", "a/index.pb.zst");
        pollLater(true);
        assertThat(keys()).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(chars = {'1', 'E'})
    void aParquetFileWithOtherColumnsOrWithEncryptionIsKept(char endOfMagic) throws IOException {
        SchemaNode price =
                new SchemaNode.Primitive(
                        "price", Repetition.REQUIRED, PhysicalType.INT64, Annotation.NONE);
        ParquetSchema schema =
                new ParquetSchema(
                        new SchemaNode.Group(
                                "orders", Repetition.REQUIRED, GroupKind.NONE, List.of(price)));
        ColumnOptions options = new ColumnOptions(Encoding.PLAIN, Codec.SNAPPY, false);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (ParquetWriter writer = new ParquetWriter(out, schema, List.of(options), "test")) {
            writer.finish();
        }
        byte[] file = out.toByteArray();
        file[file.length - 1] = (byte) endOfMagic;
        objects.put(FOLDER + "data.parquet", file);

        pollLater(true);

        assertThat(keys()).containsExactly(FOLDER + "data.parquet");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aForeignFolderKeepsItsIndexAndHasNoMetrics(boolean buildsIndex) throws IOException {
        ByteArrayOutputStream index = new ByteArrayOutputStream();
        try (OutputStream gzip = new GZIPOutputStream(index)) {
            gzip.write("{\"created_at\": \"2026-01-12T00:00:00Z\", \"pages\": []}".getBytes(UTF_8));
        }
        objects.put("website/index.json.gz", index.toByteArray());
        put("packages/index.pb.zst", "loki/" + ID + "/8a1b/chunk");
        List<String> foreign = keys();

        pollLater(buildsIndex);

        assertThat(keys()).isEqualTo(foreign);
        assertThat(metrics.getMeters()).allMatch(meter -> meter.getId().getTag("tenant") == null);
    }

    @Test
    void onlyListsOfDeletedBlocksArePruned() throws IOException {
        DeletedBlocks deleted = new DeletedBlocks(objects);
        deleted.add(TENANT, List.of(ID), clock.instant());
        put("@deleted/a/notes.txt", "@deleted/a/old/2026-01-10");
        clock.advance(Duration.ofDays(91));

        deleted.prune(clock.instant());

        assertThat(keys()).containsExactly("@deleted/a/notes.txt", "@deleted/a/old/2026-01-10");
    }
}
