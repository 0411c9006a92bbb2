package io.tempo.app.blocks;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Terminal;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.blocks.BlockStore;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The command {@code tempo blocks convert}, which rewrites blocks in another version or with other
 * dedicated columns.
 */
@Command(
        name = "convert",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Rewrites blocks in another version or with other dedicated columns.",
            "The original blocks are kept unless --replace is given."
        })
final class ConvertCommand extends StorageCommand {

    private static final long CACHE_BYTES = 1 << 24;

    @Parameters(arity = "1..*", paramLabel = "BLOCK", description = "block ids or id prefixes")
    private List<String> names;

    @ArgGroup(multiplicity = "1")
    private Destination destination;

    @Mixin private BlockSelectionOptions choice;

    @Option(
            names = "--format",
            paramLabel = "VERSION",
            converter = BlockVersionConverter.class,
            description =
                    "vParquet5 or vParquet4 (default: the block's own; vParquet5 for vParquet3)")
    private BlockVersion version;

    @Option(
            names = "--dedicated-columns",
            paramLabel = "ATTRIBUTES",
            converter = DedicatedColumnsConverter.class,
            description = {
                "attributes that get a column of their own (default: the block's own)",
                "such as span.http.route,resource.cloud.region,span.server.port:int; after the"
                        + " colon int, array or blob"
            })
    private List<DedicatedColumn> columns;

    @Option(names = "--json", description = "print the metadata of the new blocks as JSON")
    private boolean json;

    /** The options that choose where converted blocks are written. */
    private static final class Destination {

        @Option(
                names = "--to",
                required = true,
                paramLabel = "FOLDER",
                description = "write them to a folder, in the layout of local storage")
        private Path folder;

        @Option(
                names = "--replace",
                required = true,
                description = "write them to the same storage, replacing the originals")
        private boolean replace;
    }

    @Override
    int run(CommandStorage storage, Terminal terminal, PrintWriter out)
            throws IOException, CommandFailedException {
        if (columns != null) {
            checkColumns();
        }
        if (!destination.replace && storage.isIn(destination.folder)) {
            throw usageError(
                    "--to names the folder that the blocks are in, which would store their traces"
                            + " twice: use --replace");
        }
        List<StoredBlock> blocks = choice.named(storage, names);
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        ArrayNode converted = answer.putArray("blocks");
        try (BlockStore folder = destination.replace ? null : folder()) {
            BlockConversion conversion =
                    new BlockConversion(
                            storage.blocks(), storage.config().block(), version, columns);
            checkLive(storage, blocks, folder);
            for (StoredBlock block : blocks) {
                BlockMeta meta =
                        destination.replace
                                ? conversion.replace(block)
                                : conversion.copy(block, folder);
                converted.add(BlockMetaJson.toJsonNode(meta));
                if (!json) {
                    out.println(
                            "%s is now %s/%s, %s, %s"
                                    .formatted(
                                            block,
                                            meta.tenantId(),
                                            meta.blockId(),
                                            meta.format(),
                                            Quantity.bytes(meta.size())));
                    out.flush();
                }
            }
        }
        if (json) {
            out.println(json(answer, terminal));
        }
        return notices.exitCode();
    }

    /**
     * Refuses a block that has been replaced, since a redaction may have removed some of its
     * traces, and one whose traces the destination has already.
     *
     * @param folder null if the blocks are replaced
     */
    private void checkLive(CommandStorage storage, List<StoredBlock> blocks, BlockStore folder)
            throws IOException, CommandFailedException {
        for (TenantId tenant : blocks.stream().map(StoredBlock::tenant).distinct().toList()) {
            Set<UUID> replaced = new HashSet<>();
            storage.live(
                            tenant,
                            (id, why) -> notices.partial("block " + id + " is left out: " + why))
                    .forEach(meta -> replaced.addAll(meta.replaces()));
            Set<UUID> copied = new HashSet<>();
            for (UUID id : folder == null ? Set.<UUID>of() : folder.list(tenant).live()) {
                copied.addAll(lineage(folder.meta(tenant, id)));
            }
            for (StoredBlock block :
                    blocks.stream().filter(b -> b.tenant().equals(tenant)).toList()) {
                if (block.compacted()
                        || replaced.contains(block.id())
                        || (notices.isPartial()
                                && storage.blocks()
                                        .has(tenant, block.id(), BlockStore.SUCCESSOR))) {
                    throw new CommandFailedException(
                            block
                                    + " is already compacted, and may have redacted or expired"
                                    + " traces: convert a live block");
                }
                if (!Collections.disjoint(copied, lineage(block.meta(storage.blocks())))) {
                    throw new CommandFailedException(
                            "%s already has traces of %s, which would count twice: choose another folder"
                                    .formatted(Cells.clean(folder.objects().location()), block));
                }
            }
        }
    }

    private static List<UUID> lineage(BlockMeta block) {
        return Stream.concat(Stream.of(block.blockId()), block.replaces().stream()).toList();
    }

    private BlockStore folder() throws IOException {
        try {
            return new BlockStore(
                    new LocalObjectStore(destination.folder),
                    CACHE_BYTES,
                    CACHE_BYTES,
                    new ColumnCache(CACHE_BYTES));
        } catch (IOException e) {
            throw FileFailure.of("--to", e);
        }
    }

    /** Rejects invalid columns, and warns of those that the version cannot have. */
    private void checkColumns() {
        try {
            DedicatedColumns.validate(columns);
        } catch (IllegalArgumentException e) {
            throw usageError("--dedicated-columns: " + Cells.clean(e.getMessage()));
        }
        if (version == null) {
            return;
        }
        Set<DedicatedColumn> lost = new LinkedHashSet<>(columns);
        DedicatedColumns.forVersion(version, columns).forEach(lost::remove);
        for (DedicatedColumn column : lost) {
            notices.warn(
                    "%s gets no dedicated column: %s already has a column for it, or does not support one"
                            .formatted(column.name(), version));
        }
        DedicatedColumns.warnings(version, columns).forEach(notices::warn);
    }
}
