package io.tempo.core.parquet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;

class WholeFileReaderTest {

    private static final int SIZE = 1000;

    private final byte[] bytes = new byte[SIZE];
    private final BytesReader object = new BytesReader(bytes);

    WholeFileReaderTest() {
        new Random(1).nextBytes(bytes);
    }

    /** An object of which files up to a length are better read whole. */
    private RangeReader remote(int bytesReadWhole) {
        return new RangeReader() {
            @Override
            public long size() {
                return object.size();
            }

            @Override
            public ByteBuffer read(long offset, int length) throws IOException {
                return object.read(offset, length);
            }

            @Override
            public int bytesReadWhole() {
                return bytesReadWhole;
            }
        };
    }

    @Test
    void allRangesComeFromOneRead() throws IOException {
        RangeReader file = whole(remote(SIZE), new ColumnCache(1 << 20));
        for (int from = 0; from <= SIZE; from += 50) {
            ByteBuffer range = file.read(from, SIZE - from);
            assertThat(range.position()).isZero();
            byte[] read =
                    Arrays.copyOfRange(
                            range.array(),
                            range.arrayOffset(),
                            range.arrayOffset() + range.limit());
            assertThat(read).isEqualTo(Arrays.copyOfRange(bytes, from, SIZE));
        }
        assertThat(object.reads).containsExactly(new BytesReader.Read(0, SIZE));
    }

    @Test
    void aFileThatWasForgottenIsReadAgain() throws IOException {
        ColumnCache cache = new ColumnCache(20 * SIZE);
        RangeReader file = whole(remote(SIZE), cache);
        for (int i = 0; i < 100; i++) {
            assertThat(file.read(i, 1).get(0)).isEqualTo(bytes[i]);
            whole(remote(SIZE), cache).read(0, 1);
        }
        assertThat(cache.bytes()).isBetween((long) SIZE, 20L * SIZE);
        assertThat(cache.evictions(ColumnCache.Kind.FILE)).isPositive();
    }

    @Test
    void largeFilesAndThoseThatWouldFillTheCacheAreReadInRanges() {
        RangeReader large = remote(SIZE - 1);
        assertThat(whole(large, new ColumnCache(1 << 20))).isSameAs(large);
        RangeReader small = remote(SIZE);
        assertThat(whole(small, new ColumnCache(2 * SIZE))).isSameAs(small);
        assertThat(whole(small, new ColumnCache(0))).isSameAs(small);
    }

    @Test
    void aRangeBeyondTheEndIsRefused() {
        RangeReader file = whole(remote(SIZE), new ColumnCache(1 << 20));
        assertThatThrownBy(() -> file.read(SIZE - 1, 2))
                .isInstanceOf(EOFException.class)
                .hasMessage("ends at 1000");
    }

    private static RangeReader whole(RangeReader file, ColumnCache cache) {
        return WholeFileReader.of(file, new KeptParts(cache, new Object()));
    }
}
