package io.tempo.core.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Lists;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.search.IndexPredicates;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.index.search.OmittedFields;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.TraceQl;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

final class IndexStoreTest {
    private static final TenantId TENANT = new TenantId("shop");
    private static final LocalDate DAY = LocalDate.of(2026, 1, 31);
    private static final long MEMORY = 32 << 20;

    private final MemoryObjectStore objects = new MemoryObjectStore();
    private final BlockStore blocks = new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(0));
    private final IndexStore indexes = new IndexStore(blocks, 1 << 24, List.of(new FactsPart()));

    /** A block whose spans have the ids {@code <number>-0}, {@code <number>-1}, … */
    private BlockMeta block(int number, int spans) throws IOException {
        return block(number, spans, 0);
    }

    /** Likewise; each span also has so many random bytes, which give the index room. */
    private BlockMeta block(int number, int spans, int padding) throws IOException {
        Random random = new Random(number);
        byte[] state = new byte[padding];
        TestSpans out = new TestSpans();
        for (int span = 0; span < spans; span++) {
            random.nextBytes(state);
            out.begin(1 + span / 10, 1 + span, 0)
                    .time(1_000_000_000L, 1)
                    .attribute("padding", Base64.getEncoder().encodeToString(state))
                    .attribute("id", number + "-" + span)
                    .end();
        }
        return store(number, out);
    }

    private BlockMeta store(int number, TestSpans out) throws IOException {
        UUID id = new UUID(0, number);
        return BlockWriter.write(
                out.columns(),
                BlockSpec.of(id, TENANT.value(), BlockVersion.VPARQUET5),
                name ->
                        new ByteArrayOutputStream() {
                            @Override
                            public void close() {
                                objects.put(BlockStore.key(TENANT, id, name), toByteArray());
                            }
                        });
    }

    private IndexEntry index(BlockMeta meta) throws IOException {
        return indexes.writeBlockIndex(meta, MEMORY, () -> false);
    }

    private IndexEntry day(BlockMeta... members) throws IOException {
        return indexes.writeDayFile(TENANT, DAY, List.of(members), MEMORY, () -> false);
    }

    private int[] matching(IndexEntry entry, String query) throws IOException {
        IndexFile file = indexes.open(entry);
        BitSet all = new BitSet();
        all.set(0, file.rowGroups());
        return new IndexSearch(file)
                        .matching(
                                all,
                                IndexSearch.Window.NONE,
                                IndexPredicates.of(TraceQl.parse(query)))
                        .stream()
                        .toArray();
    }

    @Test
    void anIndexThatCountsLogRecordsAsSpansIsNotOpened() throws IOException {
        for (boolean hasRecords : List.of(false, true)) {
            TestSpans out = new TestSpans();
            out.span(1, 1, 0, "GET /");
            out.begin(1, 2, 1)
                    .name(hasRecords ? LogRecordSpans.SPAN_NAME : "SELECT")
                    .status(1, "")
                    .end();
            BlockMeta meta = store(hasRecords ? 1 : 2, out);
            IndexEntry earlier = indexAsEarlierRelease(meta);

            if (hasRecords) {
                assertThatThrownBy(() -> indexes.open(earlier)).hasMessageContaining("log records");
            } else {
                assertThat(matching(earlier, "{ name = `SELECT` }")).containsExactly(0);
                assertThat(indexes.open(earlier).isOutdated()).isTrue();
            }
            assertThat(day(meta).blocks()).isEmpty();
            assertThat(indexes.open(index(meta)).isOutdated()).isFalse();
            assertThat(indexes.open(day(meta)).isOutdated()).isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "hides-log-records.1, false",
        "hides-log-records.1 naming-rules.1, false",
        "hides-log-records.1 naming-rules.1 naming-rules.2, false",
        "hides-log-records.1 naming-rules.1 naming-rules.2 naming-rules.3, false",
        "hides-log-records.1 naming-rules.3 naming-rules.4, true"
    })
    void anIndexWithoutTheCurrentMarkerServesOnlyLookupsUntilItIsRebuilt(
            String markers, boolean isCurrent) throws IOException {
        BlockMeta meta = block(1, 20_000, 100);
        IndexEntry stored = indexAsEarlierRelease(meta, markers.split(" ", -1));

        IndexFile file = indexes.open(stored);

        assertThat(
                        List.of(
                                "rows.1",
                                "row-sums.2",
                                "route-series.1",
                                "rollup.directories.3",
                                "flat.1"))
                .allMatch(part -> (file.pageCount(part) > 0) == isCurrent);
        assertThat(matching(stored, "{ span.id = `1-7` }")).containsExactly(0);
        assertThat(matching(stored, "{ span.id = `2-7` }")).isEmpty();
        assertThat(file.isOutdated()).isEqualTo(!isCurrent);
        assertThat(day(meta).blocks().isEmpty()).isEqualTo(!isCurrent);
        for (IndexEntry rebuilt : List.of(index(meta), day(meta))) {
            assertThat(indexes.open(rebuilt).isOutdated()).isFalse();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 70, 1500})
    void slicesOfARowGroupGiveTheSameIndexAsTheWhole(int sliceSpans) throws IOException {
        Random random = new Random(sliceSpans);
        TestSpans out = new TestSpans();
        int scope = out.scope("", "", Map.of());
        int[] services = {out.service("web"), out.service("stock"), out.service("bank")};
        for (int trace = 1; trace <= 30 + sliceSpans; trace++) {
            for (int depth = 0, spans = 1 + random.nextInt(6); depth < spans; depth++) {
                boolean isRecord = depth > 0 && depth == spans - 1 && random.nextInt(5) == 0;
                out.use(services[depth / 2], scope);
                out.begin(trace, depth + 1, depth)
                        .name(isRecord ? LogRecordSpans.SPAN_NAME : "op" + random.nextInt(9))
                        .kind(depth % 2 == 0 ? TestSpans.SERVER : TestSpans.CLIENT)
                        .time(1_000_000_000L * (1 + random.nextInt(99)), random.nextInt(1 << 30))
                        .status(random.nextInt(10) == 0 ? 2 : 0, "")
                        .attribute("http.route", "/route" + random.nextInt(5))
                        .end();
            }
        }
        BlockMeta meta = store(1, out);

        byte[] sliced = objects.get(indexInSlices(meta, sliceSpans).key());

        assertThat(sliced).isEqualTo(objects.get(indexInSlices(meta, Integer.MAX_VALUE).key()));
    }

    private IndexEntry indexAsEarlierRelease(BlockMeta meta, String... markers) throws IOException {
        return indexInSlices(meta, Integer.MAX_VALUE, markers);
    }

    private IndexEntry indexInSlices(BlockMeta meta, int sliceSpans, String... markers)
            throws IOException {
        BlockReader block = blocks.open(meta);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        IndexWriter writer = new IndexWriter(bytes, () -> false);
        for (String marker : markers) {
            writer.pageBeyondLimit(marker, new byte[0]);
        }
        List<IndexPart.Builder> builders =
                IndexParts.with(List.of(new FactsPart())).stream()
                        .map(part -> part.builder(block, MEMORY))
                        .toList();
        IndexPart.addRowGroup(builders, 0, block.table(0), sliceSpans, writer);
        for (IndexPart.Builder builder : builders) {
            builder.write(writer);
            builder.close();
        }
        long size =
                writer.finish(
                        List.of(
                                new IndexFile.Member(
                                        meta.blockId(), meta.size(), meta.totalObjects(), 0, 1)));
        String key = IndexStore.blockKey(TENANT.value(), meta.blockId());
        objects.put(key, bytes.toByteArray());
        return new IndexEntry(key, size, List.of(meta.blockId()));
    }

    @Test
    void aCatalogOfAHundredThousandBlocksIsReadBackAndTakesTenMegabytes() throws IOException {
        Random random = new Random(1);
        List<UUID> ids =
                Stream.generate(() -> new UUID(random.nextLong(), random.nextLong()))
                        .limit(100_000)
                        .toList();
        List<IndexEntry> files = new ArrayList<>();
        for (UUID id : ids) {
            files.add(
                    new IndexEntry(
                            IndexStore.blockKey(TENANT.value(), id), files.size(), List.of(id)));
        }
        for (List<UUID> group : Lists.partition(ids.subList(1, ids.size()), 128)) {
            files.add(
                    new IndexEntry(IndexStore.folder(TENANT.value()) + group.getFirst(), 7, group));
        }

        IndexCatalog read = IndexCatalog.decode(TENANT.value(), IndexCatalog.of(files).encode());

        assertThat(new HashSet<>(read.entries()).equals(new HashSet<>(files))).isTrue();
        assertThat(read.fileOf(ids.getFirst())).contains(files.getFirst());
        assertThat(read.fileOf(ids.getLast())).contains(files.getLast());
        assertThat(ids).allMatch(read::hasBlockIndex);
        assertThat(read.fileOf(new UUID(0, 0))).isEmpty();
        assertThat(read.memoryBytes()).isLessThan(10 << 20);
    }

    @Test
    void anIndexIsWholeThoughItsBlockIsFarLargerThanTheMemoryOfTheJob() throws IOException {
        BlockMeta meta = block(1, 120_000, 100);
        IndexEntry index = indexes.writeBlockIndex(meta, meta.size() / 20, () -> false);

        assertThat(OmittedFields.fields(indexes.open(index))).isEmpty();
        assertThat(matching(index, "{ span.id = `2-7` }")).isEmpty();
        for (int span = 0; span < 120_000; span += 997) {
            assertThat(matching(index, "{ span.id = `1-" + span + "` }")).hasSize(1);
        }
        assertThat(indexes.survey(TENANT).entries()).containsExactly(index);
    }

    /** A block that fills every part of its index, and has little else. */
    private BlockMeta demandingBlock(int number, int spans, int rareKeys) throws IOException {
        Random random = new Random(number);
        TestSpans out = new TestSpans();
        for (int span = 0; span < spans; span++) {
            out.begin(1 + span / 10, 1 + span, 0)
                    .name("operation " + random.nextInt(900))
                    .time(1 + random.nextLong(3_600_000_000_000L), 1L << random.nextInt(34))
                    .attribute("id", number + "-" + span)
                    .attribute("id." + span % 20, random.nextLong(1L << 32))
                    .attribute("listed." + span % 30, noise(number + 7 * (span % 3000), 30));
            for (int flag = 0; flag < 6; flag++) {
                out.attribute("flag." + flag, random.nextLong(200));
            }
            if (span < rareKeys) {
                out.attribute(noise(random.nextInt(), 150), true);
            }
            out.end();
        }
        return store(number, out);
    }

    private static String noise(int seed, int bytes) {
        byte[] noise = new byte[bytes];
        new Random(seed).nextBytes(noise);
        return Base64.getEncoder().encodeToString(noise);
    }

    @ParameterizedTest
    @CsvSource({"30000, 0", "60000, 0", "30000, 900", "9000, 4500"})
    @FullSuite
    void allIndexFilesStayUnderHalfOfTheirBlocks(int spans, int rareKeys) throws IOException {
        BlockMeta first = demandingBlock(1, spans, rareKeys);
        BlockMeta second = demandingBlock(2, spans, rareKeys);
        long ofBlocks = index(first).size() + index(second).size();
        IndexEntry day = day(first, second);

        assertThat(first.size()).isGreaterThan(1 << 20);
        // A quarter, and the rows, which are large beside such small spans.
        assertThat(ofBlocks + day.size()).isLessThan((first.size() + second.size()) / 2);
        assertThat(matching(day, "{ span.id = `2-7` }")).contains(1);
        assertThat(matching(day, "{ span.listed.0 = `" + noise(2, 30) + "` }")).contains(1);
    }

    @Test
    void valuesThatWouldMakeAnIndexTooLargeAreNamed() throws IOException {
        IndexFile file = indexes.open(index(block(1, 30_000)));

        assertThat(OmittedFields.fields(file)).containsExactly("span.id");
        assertThat(
                        OmittedFields.of(
                                file,
                                IndexPredicates.of(TraceQl.parse("{ .id = `1-1` && name = `a` }"))))
                .containsOnlyKeys("span.id");
    }

    @Test
    void anotherProcessFindsThePublishedFiles() throws IOException {
        BlockMeta first = block(1, 10);
        IndexEntry own = index(first);
        IndexEntry day = day(first);
        IndexEntry later = index(block(2, 10));
        IndexCatalog surveyed = indexes.survey(TENANT);
        assertThat(surveyed.entries()).containsExactlyInAnyOrder(own, day, later);
        assertThat(indexes.catalog(TENANT)).isEqualTo(IndexCatalog.EMPTY);

        indexes.publish(TENANT, surveyed);
        IndexCatalog found =
                new IndexStore(blocks, 1 << 20, List.of(new FactsPart())).catalog(TENANT);
        assertThat(found).isEqualTo(surveyed).isEqualTo(indexes.catalog(TENANT));
        assertThat(found.fileOf(first.blockId())).contains(day);
        assertThat(found.fileOf(new UUID(0, 2))).contains(later);
        assertThat(day.day()).contains(DAY);
        assertThat(indexes.tenants()).containsExactly(TENANT);
        assertThat(blocks.tenants()).containsExactly(TENANT);
    }

    @Test
    void aDamagedCatalogIsEmpty() throws IOException {
        indexes.publish(TENANT, IndexCatalog.of(List.of(index(block(1, 10)))));
        byte[] bytes = objects.get("@index/shop/catalog");
        bytes[bytes.length / 2] ^= 1;
        objects.put("@index/shop/catalog", bytes);
        assertThat(indexes.catalog(TENANT)).isEqualTo(IndexCatalog.EMPTY);
    }

    @Test
    void aDayWithMoreValuesThanItListsFindsThemByNeedles() throws IOException {
        BlockMeta[] members = new BlockMeta[12];
        for (int i = 0; i < members.length; i++) {
            members[i] = block(i, 1000);
            index(members[i]);
        }
        IndexEntry day = day(members);
        for (int i = 0; i < members.length; i++) {
            assertThat(matching(day, "{ .id = \"" + i + "-" + 83 * i + "\" }")).containsExactly(i);
        }
        assertThat(matching(day, "{ .id = \"1-1000\" }")).isEmpty();
        assertThat(matching(day, "{ .id =~ \"x.*\" }")).hasSize(members.length);
    }

    @Test
    void aDayLeavesOutDamagedIndexesAndDeletesThem() throws IOException {
        BlockMeta[] members = {
            block(0, 10), block(1, 10), block(2, 10), block(3, 10), block(4, 10)
        };
        IndexEntry good = index(members[0]);
        String cutKey = index(members[1]).key();
        objects.put(cutKey, new byte[40]);
        String flippedKey = index(members[2]).key();
        byte[] flipped = objects.get(flippedKey);
        // The last byte before the head: day files do not read the flat tables, which come first.
        int headBytes =
                ByteBuffer.wrap(flipped).order(ByteOrder.LITTLE_ENDIAN).getInt(flipped.length - 16);
        flipped[flipped.length - 16 - headBytes - 1] ^= 1;
        objects.put(flippedKey, flipped);
        index(members[3]);
        members[3] = block(3, 20);

        IndexEntry day = day(members);
        assertThat(day.blocks()).containsExactly(members[0].blockId());
        assertThat(indexes.survey(TENANT).entries()).containsExactlyInAnyOrder(good, day);
    }

    @Test
    void aReplacedIndexIsOpenedThoughTheCatalogHasItsOldSize() throws IOException {
        IndexEntry index = index(block(1, 10));
        for (long oldSize : List.of(index.size() - 100, index.size() + 100)) {
            IndexEntry listed = new IndexEntry(index.key(), oldSize, index.blocks());

            assertThat(matching(listed, "{ span.id = `1-7` }")).hasSize(1);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anIndexThatIsReplacedWhileItIsOpenIsNotDamaged(boolean hasSameSize) throws IOException {
        BlockMeta meta = block(1, 10);
        IndexEntry index = index(meta);
        IndexFile file = indexes.open(index);
        byte[] successor =
                hasSameSize
                        ? withFirstRollups(objects.get(index.key()))
                        : objects.get(index(block(2, 500)).key());
        objects.put(index.key(), successor);

        IOException reported = indexes.failed(file, file.damaged("any", 0, "wrong checksum"));

        assertThat(objects.get(index.key())).isEqualTo(successor);
        assertThat(reported).isInstanceOf(NoSuchObjectException.class);
    }

    @Test
    void anIndexThatIsCutWhileItIsOpenIsDeleted() throws IOException {
        IndexEntry index = index(block(1, 10));
        IndexFile file = indexes.open(index);
        objects.put(index.key(), new byte[40]);
        IOException damage = file.damaged("any", 0, "wrong checksum");

        assertThat(indexes.failed(file, damage)).isSameAs(damage);
        assertThat(indexes.survey(TENANT).entries()).isEmpty();
    }

    @Test
    void filesOfAnEarlierVersionAreNotReadAndAreMadeAgain() throws IOException {
        BlockMeta small = block(1, 10);
        BlockMeta large = block(2, 1000, 2000);
        List<IndexEntry> files = List.of(index(small), index(large), day(small, large));
        for (IndexEntry file : files) {
            byte[] bytes = objects.get(file.key());
            bytes[bytes.length - 8] = 1;
            objects.put(file.key(), bytes);
        }
        IndexStore upgraded = new IndexStore(blocks, 1 << 20, List.of(new FactsPart()));

        assertThatThrownBy(() -> upgraded.open(files.getFirst()))
                .hasMessageContaining("has version 1");
        IndexCatalog found = upgraded.survey(TENANT);
        assertThat(found.hasBlockIndex(large.blockId())).isFalse();
        assertThat(found.dayFiles().getFirst().blocks()).isEmpty();

        upgraded.writeDayFile(TENANT, DAY, List.of(small), MEMORY, () -> false);
        assertThat(upgraded.survey(TENANT).hasBlockIndex(small.blockId())).isFalse();
    }

    /** An index file whose head gives the parts of the rollup the version 1. */
    private static byte[] withFirstRollups(byte[] file) {
        byte[] bytes =
                new String(file, StandardCharsets.ISO_8859_1)
                        .replaceAll("(rollup\\.[a-z]+\\.)\\d", "$11")
                        .getBytes(StandardCharsets.ISO_8859_1);
        ByteBuffer buffer = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        int trailer = bytes.length - 16;
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, trailer - buffer.getInt(trailer), buffer.getInt(trailer));
        return buffer.putInt(trailer + 4, (int) checksum.getValue()).array();
    }

    @Test
    void cancelledWorkLeavesNoFile() throws IOException {
        BlockMeta meta = block(1, 10);
        assertThatThrownBy(() -> indexes.writeBlockIndex(meta, MEMORY, () -> true))
                .isInstanceOf(CancellationException.class);
        assertThat(indexes.survey(TENANT).entries()).isEmpty();
    }
}
