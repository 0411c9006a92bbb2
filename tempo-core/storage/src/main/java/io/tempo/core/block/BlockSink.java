package io.tempo.core.block;

import java.io.IOException;
import java.io.OutputStream;

/**
 * The destination of one block's objects. They are opened one at a time, each after the previous
 * one is closed; {@link #publish} comes last. Not thread-safe.
 */
@FunctionalInterface
public interface BlockSink {

    /** Name of the object that makes a block exist. */
    String META_OBJECT_NAME = "meta.json";

    /**
     * Opens an object for writing. It exists when the stream is closed.
     *
     * @param objectName name within the block, such as {@code data.parquet}
     */
    OutputStream open(String objectName) throws IOException;

    /** Writes {@code meta.json}. All other objects are whole and safe. */
    default void publish(BlockMeta meta) throws IOException {
        try (OutputStream out = open(META_OBJECT_NAME)) {
            out.write(BlockMetaJson.write(meta));
        }
    }

    /**
     * Aborts the block: an object that was opened but not closed must not be stored. A sink that
     * holds no resources need not do anything.
     */
    default void giveUp() {}
}
