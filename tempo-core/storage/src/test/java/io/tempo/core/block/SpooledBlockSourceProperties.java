package io.tempo.core.block;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.parquet.RangeReader;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;

/** A spooled block has the bytes of the stored one, with a request for each segment. */
final class SpooledBlockSourceProperties {
    private static final int SEGMENT_BYTES = 100;

    private static final class Bucket implements BlockSource, RangeReader {
        final byte[] bytes;
        int requests;

        Bucket(Random random, int segments) {
            bytes = new byte[segments * SEGMENT_BYTES - random.nextInt(SEGMENT_BYTES)];
            random.nextBytes(bytes);
        }

        @Override
        public RangeReader data() {
            return this;
        }

        @Override
        public byte[] object(String name) throws IOException {
            throw new IOException("no " + name);
        }

        @Override
        public long size() {
            return bytes.length;
        }

        @Override
        public boolean readsSideBySide() {
            return true;
        }

        @Override
        public ByteBuffer read(long offset, int length) throws IOException {
            if (offset + length > bytes.length) {
                throw new EOFException();
            }
            requests++;
            return ByteBuffer.wrap(bytes).slice((int) offset, length);
        }
    }

    @Property(tries = 40)
    void hasTheSameBytesWithOrWithoutRoom(@ForAll long seed, @ForAll boolean hasRoom)
            throws IOException {
        Random random = new Random(seed);
        int segments = random.nextInt(1, 150);
        Bucket bucket = new Bucket(random, segments);
        Path folder = Files.createTempDirectory("spool");
        try (SpooledBlockSource source =
                new SpooledBlockSource(
                        bucket,
                        () -> {},
                        hasRoom ? folder : folder.resolve("absent"),
                        SEGMENT_BYTES)) {
            RangeReader data = source.data();
            for (int at = 0; hasRoom && at < bucket.size(); at += 10) {
                data.read(at, 1);
            }
            assertThat(bucket.requests).isEqualTo(hasRoom ? segments : 0);
            for (int i = 0; i < 100; i++) {
                int from = random.nextInt(bucket.bytes.length);
                int length = random.nextInt(1 + bucket.bytes.length - from) >> random.nextInt(8);
                assertThat(data.read(from, length)).isEqualTo(bucket.read(from, length));
            }
            assertThatThrownBy(() -> data.read(bucket.size(), 1)).isInstanceOf(EOFException.class);
        }
        assertThat(folder).isEmptyDirectory();
        Files.delete(folder);
    }
}
