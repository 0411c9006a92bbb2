package io.tempo.core.storage.bucket;

import io.tempo.core.parquet.RangeReader;
import io.tempo.core.storage.Ranges;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Reads ranges of one object, each with a request of its own. */
final class BucketRangeReader implements RangeReader {

    private final BucketClient client;
    private final String key;
    private final long size;

    BucketRangeReader(BucketClient client, String key, long size) {
        this.client = client;
        this.key = key;
        this.size = size;
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public ByteBuffer read(long offset, int length) throws IOException {
        if (offset < 0 || length < 0 || offset > size - length) {
            throw new EOFException(Ranges.beyond(key, offset, length, size));
        }
        if (length == 0) {
            return ByteBuffer.allocate(0);
        }
        BucketClient.Request<byte[]> range = (bucket, name) -> bucket.get(name, offset, length);
        byte[] bytes = client.read("read", key, range);
        if (bytes.length < length) {
            // An empty response only shows that the object ends somewhere before the offset.
            long stored = bytes.length > 0 ? offset + bytes.length : client.head(key).size();
            throw new EOFException(Ranges.beyond(key, offset, length, stored));
        }
        if (bytes.length > length) {
            throw new IOException(
                    "the server answered a request for %,d bytes at offset %,d of %s with %,d"
                            .formatted(length, offset, key, bytes.length));
        }
        return ByteBuffer.wrap(bytes);
    }

    /**
     * A request's first byte comes after some 20 ms, in which a megabyte could have come; but
     * requests are made side by side.
     */
    @Override
    public int bytesWorthARead() {
        return 1 << 18;
    }

    @Override
    public int bytesReadWhole() {
        return 1 << 20;
    }

    @Override
    public boolean readsSideBySide() {
        return true;
    }
}
