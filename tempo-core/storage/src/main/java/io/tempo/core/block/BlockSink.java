package io.tempo.core.block;

import java.io.IOException;
import java.io.OutputStream;

/**
 * Where the objects of one block go. They are opened one after another, each when the one before is
 * closed; {@link #publish} comes last. Not thread-safe.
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
     * Nothing more is written: an object that was opened and not closed is not to exist. A sink
     * without anything to let go of need not do anything.
     */
    default void giveUp() {}
}
