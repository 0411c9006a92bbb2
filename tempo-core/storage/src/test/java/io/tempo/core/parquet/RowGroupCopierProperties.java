package io.tempo.core.parquet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.block.RowCopier;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.ParquetSchema;
import io.tempo.core.parquet.schema.PhysicalType;
import io.tempo.core.testing.FullSuite;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Copied row groups read the same as their originals. */
class RowGroupCopierProperties {

    @Property(tries = 60)
    @FullSuite
    void aCopyIsLikeTheOriginal(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        ParquetSchema schema = random.nextBoolean() ? RandomColumns.NESTED : RandomColumns.LISTS;
        List<ColumnOptions> options = RandomColumns.options(schema, random);
        List<List<LeafData>> groups = new ArrayList<>();
        for (int g = 1 + random.nextInt(3); g > 0; g--) {
            int rows = 1 + random.nextInt(random.nextBoolean() ? 3000 : 10);
            groups.add(RandomColumns.rows(schema, rows, random));
        }
        ParquetFile file = open(RandomColumns.write(schema, options, groups));
        RowGroupCopier copier = new RowGroupCopier(file.share());
        assertThat(copier.canCopy()).isTrue();

        ByteArrayOutputStream out = new ByteArrayOutputStream();
        List<Integer> origins = new ArrayList<>();
        try (ParquetWriter writer = new ParquetWriter(out, schema, options, "test")) {
            for (int i = 0; i < 4; i++) {
                int group = random.nextInt(groups.size());
                origins.add(group);
                copier.copy(group, writer);
            }
            writer.finish();
        }

        ParquetFile copy = open(out.toByteArray());
        assertThat(copy.rowGroupCount()).isEqualTo(origins.size());
        for (int g = 0; g < origins.size(); g++) {
            checkRowGroup(copy, g, file, origins.get(g), random);
        }
    }

    @Property(tries = 60)
    void aCopyOfSomeRowsHasTheirEntries(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        ParquetSchema schema = random.nextBoolean() ? RandomColumns.NESTED : RandomColumns.LISTS;
        int count = 1 + random.nextInt(random.nextBoolean() ? 3000 : 10);
        List<LeafData> written = RandomColumns.rows(schema, count, random);
        ParquetFile file =
                open(
                        RandomColumns.write(
                                schema, RandomColumns.options(schema, random), List.of(written)));
        int[] chosen = random.ints(1 + random.nextInt(6), 0, count).sorted().distinct().toArray();
        RowSelection rows = RowSelection.range(0, count).select(chosen);

        ParquetFile copy =
                RowCopier.open(RowCopier.write(file, 0, rows, Long.MAX_VALUE).orElseThrow());

        for (Leaf leaf : schema.leaves()) {
            List<String> expected = new ArrayList<>();
            for (int row : chosen) {
                expected.addAll(
                        RandomColumns.entries(leaf, written.get(leaf.ordinal()), row, row + 1));
            }
            assertThat(RandomColumns.entries(leaf, copy.read(0, leaf.ordinal())))
                    .isEqualTo(expected);
        }
        assertThat(RowCopier.write(file, 0, rows, 10)).isEmpty();
    }

    private static void checkRowGroup(
            ParquetFile copy, int group, ParquetFile original, int from, Random random)
            throws IOException {
        int rows = original.rows(from);
        assertThat(copy.rows(group)).isEqualTo(rows);
        int first = random.nextInt(rows);
        int end = first + 1 + random.nextInt(rows - first);
        for (Leaf leaf : original.schema().leaves()) {
            int ordinal = leaf.ordinal();
            LeafData wanted = original.read(from, ordinal);
            assertThat(RandomColumns.entries(leaf, copy.read(group, ordinal)))
                    .isEqualTo(RandomColumns.entries(leaf, wanted));
            assertThat(RandomColumns.entries(leaf, copy.readRows(group, ordinal, first, end)))
                    .isEqualTo(
                            RandomColumns.entries(
                                    leaf, original.readRows(from, ordinal, first, end)));
            ColumnBounds bounds = original.bounds(from, ordinal);
            assertThat(copy.bounds(group, ordinal) == null).isEqualTo(bounds == null);
            if (leaf.type() == PhysicalType.BYTE_ARRAY) {
                ByteStrings strings = wanted.strings();
                for (int i = 0; i < Math.min(20, wanted.valueCount()); i++) {
                    byte[] value = strings.get(wanted.ids()[i]);
                    assertThat(copy.mayContain(group, ordinal, value)).isTrue();
                }
            }
        }
    }

    @Example
    void aDamagedPageIsNotCopied() throws IOException {
        Random random = new Random(3);
        ParquetSchema schema = RandomColumns.NESTED;
        List<ColumnOptions> options = RandomColumns.options(schema, random);
        byte[] bytes =
                RandomColumns.write(
                        schema, options, List.of(RandomColumns.rows(schema, 2000, random)));
        ParquetFile file = open(bytes);
        bytes[(int) (4 + file.storedBytes(0, 0) - 1)] ^= 1;
        RowGroupCopier copier = new RowGroupCopier(file);

        try (ParquetWriter writer =
                new ParquetWriter(new ByteArrayOutputStream(), schema, options, "test")) {
            assertThatThrownBy(() -> copier.copy(0, writer))
                    .isInstanceOf(RowMerger.SourceException.class)
                    .hasMessageContaining("checksum")
                    .hasMessageContaining(schema.leaves().getFirst().path());
        }
    }

    private static ParquetFile open(byte[] bytes) throws IOException {
        return ParquetFile.open(new BytesReader(bytes), 0);
    }
}
