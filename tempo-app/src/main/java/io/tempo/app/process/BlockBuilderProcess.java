package io.tempo.app.process;

import io.tempo.blockbuilder.BlockBuilder;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;

/**
 * {@code -target=block-builder}: from the span log to blocks in object storage. Ready while it can
 * read the one and write the other.
 */
final class BlockBuilderProcess implements Composition {

    @Override
    public void start(Shell shell) throws IOException {
        BlockStore store = StoredBlocks.open(shell);
        BlockBuilder builder =
                new BlockBuilder(
                        shell.config(),
                        store,
                        shell.tenants()::blockPolicy,
                        shell.clock(),
                        shell.metrics());
        shell.intake("block-builder", builder, builder::unreadyReason);
        shell.page(shell.partitionPages().builder(builder));
        shell.listen();
        shell.endsWith("block-builder", builder.failure());
        builder.start();
    }
}
