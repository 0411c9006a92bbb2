package io.tempo.core.parquet;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.schema.Annotation;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.PhysicalType;
import io.tempo.core.parquet.schema.Repetition;
import io.tempo.core.parquet.schema.SchemaNode;

import org.apache.parquet.format.Statistics;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;

class ConstantChunksTest {

    /** More than a page of a constant chunk has. */
    private static final int ROWS = 40_000;

    @ParameterizedTest
    @CsvSource({
        "BOOLEAN, NONE, 0",
        "BOOLEAN, NONE, 1",
        "INT32, INT32, -7",
        "INT32, UINT32, 4000000000",
        "INT64, INT64, 0",
        "INT64, UINT64, -1"
    })
    void oneNumberIsKnownFromTheFooter(PhysicalType type, Annotation annotation, long number)
            throws IOException {
        SchemaNode leaf = RandomColumns.number("n", Repetition.REQUIRED, type, annotation);
        long[] numbers = new long[ROWS];
        Arrays.fill(numbers, number);
        LeafData data = new LeafData(ROWS, null, null, ROWS, null, null, numbers);
        assertKnown(write(leaf, Encoding.PLAIN, data), data);
        numbers[ROWS - 1] ^= 1;
        assertThat(write(leaf, Encoding.PLAIN, data).isConstant(0, 0)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"'', DELTA_LENGTH_BYTE_ARRAY", "exception, DICTIONARY"})
    void oneTextIsKnownFromTheFooter(String text, Encoding encoding) throws IOException {
        LeafData data = texts(text, text + "\0");
        assertKnown(writeTexts(encoding, data), data);
        data.ids()[ROWS / 2] = 1;
        assertThat(writeTexts(encoding, data).isConstant(0, 0)).isFalse();
    }

    @Test
    void textsThatDifferBeyondTheirBoundsAreRead() throws IOException {
        LeafData data = texts("the same first sixteen bytes, a", "the same first sixteen bytes, b");
        data.ids()[0] = 1;
        assertThat(writeTexts(Encoding.DICTIONARY, data).isConstant(0, 0)).isFalse();
    }

    @Test
    void doublesAreReadSinceBoundsLeaveOutNan() throws IOException {
        long[] bits = {Double.doubleToLongBits(1), Double.doubleToLongBits(Double.NaN)};
        SchemaNode leaf =
                RandomColumns.number(
                        "n", Repetition.REQUIRED, PhysicalType.DOUBLE, Annotation.NONE);
        LeafData data = new LeafData(2, null, null, 2, null, null, bits);
        assertThat(write(leaf, Encoding.PLAIN, data).isConstant(0, 0)).isFalse();
    }

    @Test
    void boundsCountOnlyIfTheyAreExactAndOfTheType() {
        Leaf leaf = new Leaf(0, "n", PhysicalType.INT32, Annotation.INT32, 0, 0);
        Statistics bounds = new Statistics().setMin_value(new byte[4]).setMax_value(new byte[4]);
        assertThat(ConstantChunks.value(leaf, bounds)).isNull();
        bounds.setIs_min_value_exact(true).setIs_max_value_exact(true);
        assertThat(ConstantChunks.value(leaf, bounds)).hasSize(4);
        bounds.setMin_value(new byte[3]).setMax_value(new byte[3]);
        assertThat(ConstantChunks.value(leaf, bounds)).isNull();
    }

    private static void assertKnown(ParquetFile file, LeafData written) throws IOException {
        Leaf leaf = file.schema().leaves().getFirst();
        List<String> expected = RandomColumns.entries(leaf, written);
        long before = file.bytesRead();
        assertThat(file.isConstant(0, 0)).isTrue();
        assertThat(RandomColumns.entries(leaf, file.constant(0, 0, ROWS))).isEqualTo(expected);
        assertThat(file.bytesRead()).isEqualTo(before);
        assertThat(RandomColumns.entries(leaf, file.read(0, 0))).isEqualTo(expected);
    }

    /** All rows have the first. */
    private static LeafData texts(String... texts) {
        return new LeafData(ROWS, null, null, ROWS, new int[ROWS], ByteStrings.of(texts), null);
    }

    private static ParquetFile writeTexts(Encoding encoding, LeafData data) throws IOException {
        return write(
                RandomColumns.string("s", Repetition.REQUIRED, Annotation.STRING), encoding, data);
    }

    private static ParquetFile write(SchemaNode leaf, Encoding encoding, LeafData data)
            throws IOException {
        byte[] bytes =
                RandomColumns.write(
                        RandomColumns.schema(leaf),
                        List.of(new ColumnOptions(encoding, Codec.ZSTD, true, true)),
                        List.of(List.of(data)));
        return ParquetFile.open(new BytesReader(bytes), 0);
    }
}
