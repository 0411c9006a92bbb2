package io.tempo.core.index.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.index.file.IndexCache;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.TraceQl;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;

/**
 * The stripes that the value index names have the rows that match, in a block's index and in a day
 * file.
 */
final class StripesProperties {
    private static final TenantId TENANT = new TenantId("shop");
    private static final long MEMORY = 32 << 20;
    private static final int ROWS = 1500;

    private final MemoryObjectStore objects = new MemoryObjectStore();

    /** A filter that matches one row. */
    private record Hit(String filter, int row) {}

    @Property(tries = 4)
    void haveTheMatchingRows(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        List<Hit> hits = new ArrayList<>();
        IndexFile block = index(spans(random, hits));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        IndexWriter writer = new IndexWriter(bytes, () -> false);
        new ValuesPart().merge(List.of(block, block), writer, MEMORY);
        writer.finish(List.of(member(0), member(1)));
        IndexFile day = open(bytes);

        int narrow = 0;
        for (int i = 0; i < 300; i++) {
            Hit hit = hits.get(random.nextInt(hits.size()));
            Hit other = hits.get(random.nextInt(hits.size()));
            Stripes stripes = stripes(block, 0, hit.filter + " && span.common = 1");
            assertHas(stripes, hit);
            narrow += stripes.to() - stripes.from() == 1 ? 1 : 0;
            Stripes either = stripes(day, 1, hit.filter + " || " + other.filter);
            assertHas(either, hit);
            assertHas(either, other);
        }
        assertThat(narrow).isGreaterThan(200);
        assertThat(stripes(block, 0, "span.id = \"twice\"")).isEqualTo(Stripes.ALL);
    }

    private static void assertHas(Stripes stripes, Hit hit) {
        assertThat(hit.row)
                .as(hit.filter)
                .isBetween(stripes.fromRow(ROWS), stripes.toRow(ROWS) - 1);
    }

    private static Stripes stripes(IndexFile file, int rowGroup, String filter) throws IOException {
        IndexPredicate condition = IndexPredicates.of(TraceQl.parseAndValidate("{" + filter + "}"));
        BitSet only = new BitSet();
        only.set(rowGroup);
        return new IndexSearch(file).stripes(only, condition).get(rowGroup);
    }

    /** The filler makes the block large enough for all its value hashes. */
    private static SpanColumns spans(Random random, List<Hit> hits) {
        TestSpans out = new TestSpans();
        long id = 0;
        for (int row = 0; row < ROWS; row++) {
            hits.add(new Hit("trace:id = \"" + Long.toHexString(row + 1) + '"', row));
            for (int spans = 1 + random.nextInt(2); spans > 0; spans--) {
                out.resource(Map.of("id", "r" + ++id));
                out.scope("", "", Map.of("id", id));
                byte[] filler = new byte[400];
                random.nextBytes(filler);
                out.begin(row + 1, id, 0)
                        .name("n" + id)
                        .attribute("common", 1L)
                        .attribute("id", List.of("s" + id, row % 1000 == 0 ? "twice" : ""))
                        .link(filler, new byte[8], Map.of());
                hits.add(new Hit(".id = \"s" + id + '"', row));
                hits.add(new Hit("resource.id = \"r" + id + '"', row));
                hits.add(new Hit("instrumentation.id = " + id, row));
                hits.add(new Hit("name = \"n" + id + '"', row));
                if (row % 500 > 150) {
                    out.event(0, "", Map.of("id", "e" + id));
                    hits.add(new Hit("event.id = \"e" + id + '"', row));
                }
                out.end();
            }
        }
        return out.columns();
    }

    private IndexFile index(SpanColumns spans) throws IOException {
        UUID id = new UUID(0, 1);
        BlockMeta meta =
                BlockWriter.write(
                        spans,
                        BlockSpec.of(id, TENANT.value(), BlockVersion.VPARQUET5),
                        name ->
                                new ByteArrayOutputStream() {
                                    @Override
                                    public void close() {
                                        objects.put(
                                                BlockStore.key(TENANT, id, name), toByteArray());
                                    }
                                });
        BlockReader block = new BlockStore(objects, 0, 0, new ColumnCache(1 << 24)).open(meta);
        ValuesBuilder builder = new ValuesBuilder(block, MEMORY, 1);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        IndexWriter writer = new IndexWriter(bytes, () -> false);
        IndexPart.addRowGroup(List.of(builder), 0, block.table(0), Integer.MAX_VALUE, writer);
        builder.write(writer);
        writer.finish(List.of(member(0)));
        return open(bytes);
    }

    private static IndexFile.Member member(int number) {
        return new IndexFile.Member(new UUID(0, number), 0, ROWS, number, 1);
    }

    private IndexFile open(ByteArrayOutputStream bytes) throws IOException {
        String key = "index-" + bytes.size();
        objects.put(key, bytes.toByteArray());
        return IndexFile.open(key, objects.open(key), new IndexCache(1 << 24));
    }
}
