package io.tempo.core.parquet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.schema.Annotation;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.ParquetSchema;
import io.tempo.core.parquet.schema.Repetition;
import io.tempo.core.testing.FullSuite;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Merged files have the rows of their sources, entry by entry. */
class RowMergerProperties {

    @Property(tries = 150)
    @FullSuite
    void everyRowIsAsItWas(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        ParquetSchema schema = random.nextBoolean() ? RandomColumns.NESTED : RandomColumns.LISTS;
        List<ColumnOptions> options = RandomColumns.options(schema, random);
        List<List<LeafData>> content = new ArrayList<>();
        List<FileRowSource> sources = new ArrayList<>();
        int[] firstRow = new int[1 + random.nextInt(4)];
        for (int s = 0; s < firstRow.length; s++) {
            int rows = 1 + random.nextInt(s == 0 ? 2000 : 60);
            List<LeafData> data = RandomColumns.rows(schema, rows, random);
            byte[] bytes = RandomColumns.write(schema, options, List.of(data));
            firstRow[s] = random.nextBoolean() ? 0 : random.nextInt(rows);
            int to = random.nextBoolean() ? rows : firstRow[s] + random.nextInt(rows - firstRow[s]);
            content.add(data);
            sources.add(new FileRowSource(open(bytes), 0, firstRow[s], to, 1000));
        }
        List<int[]> expected = new ArrayList<>();
        RowOrder order = order(sources, random, expected);
        if (order.rows() == 0) {
            return;
        }

        ParquetFile merged = open(merge(schema, options, sources, order));

        assertThat(merged.rows(0)).isEqualTo(expected.size());
        for (Leaf leaf : schema.leaves()) {
            List<List<String>> rows = rows(leaf, merged.read(0, leaf.ordinal()));
            List<List<List<String>>> origins = new ArrayList<>();
            for (List<LeafData> source : content) {
                origins.add(rows(leaf, source.get(leaf.ordinal())));
            }
            List<List<String>> wanted = new ArrayList<>();
            for (int[] origin : expected) {
                wanted.add(origins.get(origin[0]).get(firstRow[origin[0]] + origin[1]));
            }
            assertIterableEquals(wanted, rows, leaf.path());
        }
    }

    /** Rows of all sources in their order, mixed, some left out. */
    private static RowOrder order(
            List<FileRowSource> sources, Random random, List<int[]> expected) {
        RowOrder order = new RowOrder();
        int[] next = new int[sources.size()];
        int open = sources.size();
        while (open > 0) {
            int s = random.nextInt(sources.size());
            for (int run = 1 + random.nextInt(4); run > 0; run--) {
                if (next[s] < sources.get(s).rows()) {
                    if (random.nextInt(10) > 0) {
                        order.add(s, next[s]);
                        expected.add(new int[] {s, next[s]});
                    }
                    next[s]++;
                }
            }
            open = 0;
            for (int i = 0; i < next.length; i++) {
                open += next[i] < sources.get(i).rows() ? 1 : 0;
            }
        }
        return order;
    }

    private static List<List<String>> rows(Leaf leaf, LeafData data) {
        List<List<String>> rows = new ArrayList<>();
        for (String entry : RandomColumns.entries(leaf, data)) {
            if (entry.startsWith("0 ")) {
                rows.add(new ArrayList<>());
            }
            rows.getLast().add(entry);
        }
        return rows;
    }

    @Example
    void textsThatHardlyRepeatStayWithoutDictionary() throws IOException {
        Random random = new Random(1);
        ParquetSchema schema =
                RandomColumns.schema(
                        RandomColumns.string("id", Repetition.REQUIRED, Annotation.STRING));
        List<ColumnOptions> options =
                List.of(new ColumnOptions(Encoding.DICTIONARY, Codec.ZSTD, true));
        List<FileRowSource> sources = new ArrayList<>();
        RowOrder order = new RowOrder();
        for (int s = 0; s < 2; s++) {
            String[] texts = new String[40_000];
            int[] ids = new int[texts.length];
            for (int i = 0; i < texts.length; i++) {
                texts[i] = Long.toHexString(random.nextLong()) + "-" + i;
                ids[i] = i;
                order.add(s, i);
            }
            LeafData data =
                    new LeafData(
                            ids.length, null, null, ids.length, ids, ByteStrings.of(texts), null);
            byte[] bytes = RandomColumns.write(schema, options, List.of(List.of(data)));
            sources.add(new FileRowSource(open(bytes), 0, 0, ids.length, 1));
        }
        String last = sources.get(1).read(0).strings().text(39_999);

        ParquetFile merged = open(merge(schema, options, sources, order));

        assertThat(merged.hasDictionary(0, 0)).isFalse();
        assertThat(merged.read(0, 0).strings().text(79_999)).isEqualTo(last);
        assertThat(merged.mayContain(0, 0, last.getBytes(UTF_8))).isTrue();
        assertThat(merged.mayContain(0, 0, "not there".getBytes(UTF_8))).isFalse();
    }

    @Example
    void saysWhichSourceIsDamaged() throws IOException {
        Random random = new Random(2);
        ParquetSchema schema = RandomColumns.NESTED;
        List<ColumnOptions> options = RandomColumns.options(schema, random);
        byte[] good =
                RandomColumns.write(
                        schema, options, List.of(RandomColumns.rows(schema, 20, random)));
        byte[] damaged = good.clone();
        ParquetFile file = open(good);
        for (int i = 4; i < good.length - file.footerSize() - 8; i++) {
            damaged[i] = 0;
        }
        List<FileRowSource> sources =
                List.of(
                        new FileRowSource(file, 0, 0, 20, 1),
                        new FileRowSource(open(damaged), 0, 0, 20, 1));
        RowOrder order = new RowOrder();
        order.add(0, 0);
        order.add(1, 0);

        assertThatThrownBy(() -> merge(schema, options, sources, order))
                .isInstanceOfSatisfying(
                        RowMerger.SourceException.class, e -> assertThat(e.source()).isEqualTo(1));
    }

    private static byte[] merge(
            ParquetSchema schema,
            List<ColumnOptions> options,
            List<FileRowSource> sources,
            RowOrder order)
            throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (ParquetWriter writer = new ParquetWriter(out, schema, options, "test")) {
            new RowMerger(schema, options, null).write(writer, sources, order, null);
            writer.finish();
        }
        return out.toByteArray();
    }

    private static ParquetFile open(byte[] bytes) throws IOException {
        return ParquetFile.open(new BytesReader(bytes), 0);
    }
}
