package io.tempo.core.parquet;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Reads ranges of one immutable object: a file, or an object of a bucket. Thread-safe. */
public interface RangeReader {

    /** Length of the object in bytes. */
    long size();

    /**
     * Reads exactly {@code length} bytes from {@code offset}; position 0 and limit {@code length}
     * in the answer, which has an accessible array.
     *
     * @throws java.io.EOFException if the object ends before
     * @throws IOException naming the object, if it cannot be read
     */
    ByteBuffer read(long offset, int length) throws IOException;

    /**
     * How many bytes more are read as quickly as one more range is: ranges that are nearer to each
     * other than this are better read in one.
     */
    default int bytesWorthARead() {
        return 1 << 16;
    }

    /** Up to which length a file is better read whole and kept than in ranges; 0 if never. */
    default int bytesReadWhole() {
        return 0;
    }

    /** Whether several ranges are there sooner if they are read side by side. */
    default boolean readsSideBySide() {
        return false;
    }
}
