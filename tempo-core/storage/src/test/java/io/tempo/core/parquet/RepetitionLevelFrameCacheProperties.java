package io.tempo.core.parquet;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.ParquetSchema;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.IOException;
import java.util.List;
import java.util.Random;

/** Columns that are read one after the other share decompressed levels, and nothing else. */
class RepetitionLevelFrameCacheProperties {

    @Property(tries = 15)
    void rowsAreAsTheyWereWritten(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        ParquetSchema schema = random.nextBoolean() ? RandomColumns.NESTED : RandomColumns.LISTS;
        List<ColumnOptions> options =
                RandomColumns.options(schema, random).stream()
                        .map(any -> new ColumnOptions(any.encoding(), Codec.ZSTD, true, true))
                        .toList();
        // Enough for levels that get a frame of their own.
        int rows = 500 + random.nextInt(1000);
        List<LeafData> data = RandomColumns.rows(schema, rows, random);
        byte[] bytes = RandomColumns.write(schema, options, List.of(data));
        ParquetFile file = ParquetFile.open(new BytesReader(bytes), 0);
        int row = random.nextInt(rows);
        LevelPositionCache seen = new LevelPositionCache();
        for (Leaf leaf : schema.leaves()) {
            LeafData read = file.readRows(0, leaf.ordinal(), row, row + 1, seen);
            assertThat(RandomColumns.entries(leaf, read))
                    .as(leaf.path())
                    .isEqualTo(RandomColumns.entries(leaf, data.get(leaf.ordinal()), row, row + 1));
        }
    }
}
