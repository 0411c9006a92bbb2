package io.tempo.core.block.merge;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSource;

import java.io.IOException;
import java.util.UUID;

/** Thrown if an input block of a merge cannot be read. */
public final class DamagedInputException extends IOException {

    private static final long serialVersionUID = 1L;

    private final UUID block;

    /**
     * @param cause names the object and the reason; may be a transient failure of the object store
     */
    DamagedInputException(BlockMeta block, IOException cause) {
        super(message(block, cause.getMessage()), cause);
        this.block = block.blockId();
    }

    /** Errors from reading pages do not name the block. */
    private static String message(BlockMeta block, String cause) {
        String name = block.tenantId() + "/" + block.blockId();
        return cause != null && cause.contains(name)
                ? cause
                : name + "/" + BlockSource.DATA_OBJECT_NAME + ": " + cause;
    }

    /** The input that cannot be read. */
    public UUID block() {
        return block;
    }
}
