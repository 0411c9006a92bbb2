package io.tempo.core.storage.bucket;

import io.tempo.core.storage.bucket.BucketException.Kind;

import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/** Reads the body of a response into an array. */
public final class ResponseBodyReader {

    private static final int MAX_ARRAY = Integer.MAX_VALUE - 8;

    private ResponseBodyReader() {}

    /**
     * Reads a body to its end.
     *
     * @param announced the response's {@code Content-Length}; null if it has none
     * @throws BucketException a transient one, if the body is truncated
     */
    public static byte[] read(InputStream body, Long announced) throws BucketException {
        if (announced != null && announced > MAX_ARRAY) {
            throw new BucketException(
                    Kind.OTHER,
                    "%,d bytes are too many to read at once".formatted(announced),
                    null);
        }
        InputStream in =
                ReadProgressListener.current()
                        .<InputStream>map(p -> new Reporting(body, p))
                        .orElse(body);
        try {
            if (announced == null) {
                return in.readAllBytes();
            }
            byte[] bytes = new byte[announced.intValue()];
            int n = in.readNBytes(bytes, 0, bytes.length);
            if (n < bytes.length) {
                throw new EOFException("it ends after %,d bytes".formatted(n));
            }
            return bytes;
        } catch (IOException e) {
            throw new BucketException(
                    Kind.TRANSIENT, "the response was cut short: " + e.getMessage(), e);
        }
    }

    private static final class Reporting extends FilterInputStream {
        private final ReadProgressListener progress;

        Reporting(InputStream in, ReadProgressListener progress) {
            super(in);
            this.progress = progress;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            int count = in.read(bytes, offset, length);
            progress.advanced();
            return count;
        }
    }
}
