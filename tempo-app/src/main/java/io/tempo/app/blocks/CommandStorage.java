package io.tempo.app.blocks;

import com.google.common.base.Joiner;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.StorageConfig;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.core.storage.blocks.TenantListing;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;

/**
 * The object storage that a {@code tempo} command opens directly, without a server.
 *
 * @param blocks its blocks
 * @param config its configuration
 */
public record CommandStorage(BlockStore blocks, StorageConfig.Trace config)
        implements AutoCloseable {

    /**
     * The metas of a tenant's live blocks. Replaced blocks are excluded, marked or not, because
     * they may still contain redacted traces.
     *
     * @param unreadable is called, from any thread, with the reason for each block that is left out
     *     because its meta is lost or cannot be read
     */
    public List<BlockMeta> live(TenantId tenant, BiConsumer<UUID, String> unreadable)
            throws IOException {
        List<BlockMeta> metas = Collections.synchronizedList(new ArrayList<>());
        // List twice: one listing can miss both a merged block (too early) and its inputs (too
        // late).
        Set<UUID> ids = new HashSet<>(blocks.list(tenant).live());
        ids.addAll(blocks.list(tenant).live());
        Concurrently.forEach(
                ids,
                requests(),
                id -> {
                    try {
                        metas.add(new StoredBlock(tenant, id, false).meta(blocks));
                    } catch (NoSuchObjectException deleted) {
                        // LostBlockFinder reports the block if its data is still there.
                    } catch (IOException e) {
                        unreadable.accept(id, FileFailure.describe(e));
                    }
                });
        TenantBlocks found = new TenantBlocks(metas, List.of());
        new LostBlockFinder(blocks, tenant, found).find(unreadable);
        return found.live();
    }

    /**
     * The tenants that have blocks, or only the named one.
     *
     * @param named null for all
     * @throws CommandFailedException if the named tenant has none
     */
    public List<TenantId> tenants(TenantId named) throws IOException, CommandFailedException {
        if (named != null && hasBlocks(named)) {
            return List.of(named);
        }
        List<TenantId> tenants = new ArrayList<>();
        for (TenantId folder : blocks.tenants()) {
            if (hasBlocks(folder)) {
                tenants.add(folder);
            }
        }
        if (named == null) {
            return List.copyOf(tenants);
        }
        throw new CommandFailedException(
                tenants.isEmpty()
                        ? empty()
                        : "tenant %s has no blocks; the tenants are: %s"
                                .formatted(named, Joiner.on(", ").join(tenants)));
    }

    /** Parses a command's {@code --tenant} option; returns null for null. */
    public static TenantId tenant(String option, CommandSpec command) {
        try {
            return option == null ? null : new TenantId(option);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(
                    command.commandLine(), "--tenant: " + Cells.clean(e.getMessage()), e);
        }
    }

    /** Whether a tenant has blocks, live or not. */
    public boolean hasBlocks(TenantId tenant) throws IOException {
        return !TenantListing.of(blocks.objects(), tenant).having(BlockStore.DATA).isEmpty()
                || !blocks.list(tenant).live().isEmpty();
    }

    /** Returns how many objects to read concurrently. */
    int requests() {
        return Math.max(1, config.blocklistPollConcurrency());
    }

    /** The folder or URL of the store, safe to print. */
    public String place() {
        return Cells.clean(blocks.objects().location());
    }

    /**
     * Returns the message for a store without blocks, with a hint if the wrong folder was given.
     */
    public String empty() {
        String none = "no blocks in " + place();
        // At startup a server prints the parent of the blocks' folder, so users may pass that one.
        return config.backend() == StorageBackend.LOCAL
                        && Files.isDirectory(folder().resolve("blocks"))
                ? none + ": they may be in " + Cells.clean(folder().resolve("blocks").toString())
                : none;
    }

    /** Returns whether this storage is in the given local folder. */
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
