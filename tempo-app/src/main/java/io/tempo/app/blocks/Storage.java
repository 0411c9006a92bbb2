package io.tempo.app.blocks;

import io.tempo.app.terminal.Cells;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.StorageConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.TenantBlocks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;

/**
 * An object storage that a command works on.
 *
 * @param blocks its blocks
 * @param config its configuration
 */
public record Storage(BlockStore blocks, StorageConfig.Trace config) implements AutoCloseable {

    /**
     * The metas of a tenant's live blocks. Replaced blocks are excluded, marked or not, because
     * they may still contain redacted traces.
     *
     * @param unreadable is called, from any thread, for each block that is skipped because its meta
     *     cannot be read
     */
    public List<BlockMeta> live(TenantId tenant, BiConsumer<UUID, IOException> unreadable)
            throws IOException {
        List<BlockMeta> live = Collections.synchronizedList(new ArrayList<>());
        Concurrently.forEach(
                blocks.list(tenant).live(),
                requests(),
                id -> {
                    try {
                        live.add(new StoredBlock(tenant, id, false).meta(blocks));
                    } catch (IOException e) {
                        unreadable.accept(id, e);
                    }
                });
        return new TenantBlocks(live, List.of()).live();
    }

    /** Objects that are read at the same time. */
    int requests() {
        return Math.max(1, config.blocklistPollConcurrency());
    }

    /** The folder or URL of the store, safe to print. */
    public String place() {
        return Cells.clean(blocks.objects().location());
    }

    /** The message for a store without blocks, with a hint if the wrong folder was named. */
    public String empty() {
        String none = "no blocks in " + place();
        // At its start a server prints the parent of the blocks' folder.
        return config.backend() == StorageBackend.LOCAL
                        && Files.isDirectory(folder().resolve("blocks"))
                ? none + ": they may be in " + Cells.clean(folder().resolve("blocks").toString())
                : none;
    }

    /** Whether it is in this folder. */
    boolean isIn(Path other) throws IOException {
        return config.backend() == StorageBackend.LOCAL
                && Files.exists(other)
                && Files.isSameFile(folder(), other);
    }

    private Path folder() {
        return config.local().path().toAbsolutePath().normalize();
    }

    @Override
    public void close() {
        blocks.close();
    }
}
