package io.tempo.app.blocks;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Table;
import io.tempo.app.terminal.Terminal;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.parquet.FileSummary;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;

/** The command {@code tempo blocks inspect}, which shows a block's metadata and column sizes. */
@Command(
        name = "inspect",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Shows a block's metadata and the sizes of its row groups and columns.")
final class InspectCommand extends StorageCommand {

    @Parameters(paramLabel = "BLOCK", description = "the block's id, or a unique prefix of it")
    private String name;

    @Mixin private BlockSelectionOptions choice;

    @Option(names = "--json", description = "print it as JSON")
    private boolean json;

    @Override
    int run(CommandStorage storage, Terminal terminal, PrintWriter out)
            throws IOException, CommandFailedException {
        StoredBlock block = choice.named(storage, List.of(name)).getFirst();
        BlockMeta meta = block.meta(storage.blocks());
        FileSummary file;
        try {
            file = FileSummary.read(storage.blocks().source(meta).data(), meta.footerSize());
        } catch (IOException e) {
            throw new IOException(block + "/data.parquet: " + e.getMessage(), e);
        }
        BlockSummary summary = new BlockSummary(meta, block.compacted(), BlockSummary.spans(file));
        Map<String, String> attributes = DedicatedAttributeNames.byColumn(meta);
        if (json) {
            out.println(json(toJson(summary, file, attributes), terminal));
        } else {
            print(summary, terminal, out);
            out.println();
            printRowGroups(file, terminal, out);
            out.println();
            printColumns(file, attributes, terminal, out);
        }
        return 0;
    }

    private static ObjectNode toJson(
            BlockSummary block, FileSummary file, Map<String, String> attributes) {
        ObjectNode json = block.toJson();
        ArrayNode groups = json.putArray("rowGroups");
        for (FileSummary.RowGroup group : file.rowGroups()) {
            groups.addObject().put("traces", group.rows()).put("size", group.bytes());
        }
        ArrayNode columns = json.putArray("columns");
        for (FileSummary.Column column : file.columns()) {
            ObjectNode node = columns.addObject().put("path", column.leaf().path());
            if (attributes.containsKey(column.leaf().path())) {
                node.put("attribute", attributes.get(column.leaf().path()));
            }
            node.put("type", column.leaf().type().name());
            column.encodings().forEach(node.putArray("encodings")::add);
            column.codecs().forEach(node.putArray("codecs")::add);
            node.put("values", column.values())
                    .put("size", column.bytes())
                    .put("uncompressedSize", column.uncompressedBytes());
        }
        return json;
    }

    private static void print(BlockSummary block, Terminal terminal, PrintWriter out) {
        BlockMeta meta = block.meta();
        line(out, "block", meta.blockId().toString());
        line(out, "tenant", meta.tenantId());
        line(out, "version", meta.format());
        line(
                out,
                "time",
                "%s to %s, %s"
                        .formatted(
                                block.start(terminal.zone()),
                                block.end(terminal.zone()),
                                block.range()));
        line(out, "traces", String.valueOf(meta.totalObjects()));
        line(out, "spans", String.valueOf(block.spans()));
        line(
                out,
                "size",
                Quantity.bytes(meta.size())
                        + (block.spans() > 0
                                ? ", " + meta.size() / block.spans() + " bytes a span"
                                : ""));
        line(
                out,
                "level",
                meta.compactionLevel() + (block.compacted() ? ", replaced by other blocks" : ""));
        line(out, "bloom filter", Quantity.count(meta.bloomShardCount(), "shard"));
        if (!meta.replaces().isEmpty()) {
            line(
                    out,
                    "replaces",
                    meta.replaces().stream()
                            .map(UUID::toString)
                            .collect(Collectors.joining("\n" + " ".repeat(14))));
        }
    }

    private static void line(PrintWriter out, String label, String value) {
        out.println("%-14s%s".formatted(label, value));
    }

    private static void printRowGroups(FileSummary file, Terminal terminal, PrintWriter out) {
        Table table =
                new Table(
                        new Table.Column("ROW GROUP", true, 0),
                        new Table.Column("TRACES", true, 0),
                        new Table.Column("SIZE", true, 0));
        int number = 0;
        for (FileSummary.RowGroup group : file.rowGroups()) {
            table.add(
                    String.valueOf(number++),
                    String.valueOf(group.rows()),
                    Quantity.bytes(group.bytes()));
        }
        table.print(terminal, out);
    }

    private static void printColumns(
            FileSummary file, Map<String, String> attributes, Terminal terminal, PrintWriter out) {
        Table table =
                new Table(
                        new Table.Column("COLUMN OR ATTRIBUTE", false, 20),
                        new Table.Column("ENCODING", false, 0),
                        new Table.Column("CODEC", false, 0),
                        new Table.Column("VALUES", true, 0),
                        new Table.Column("SIZE", true, 0),
                        new Table.Column("SHARE", true, 0));
        double total = file.columns().stream().mapToLong(FileSummary.Column::bytes).sum();
        file.columns().stream()
                .sorted(Comparator.comparingLong(FileSummary.Column::bytes).reversed())
                .forEach(column ->
                        table.add(
                                attributes.getOrDefault(
                                        column.leaf().path(), shortened(column.leaf().path())),
                                column.encodings().stream()
                                        .map(InspectCommand::encoding)
                                        .collect(Collectors.joining(", ")),
                                String.join(", ", column.codecs()).toLowerCase(Locale.ROOT),
                                Quantity.number((double) column.values()),
                                Quantity.bytes(column.bytes()),
                                String.format(
                                        Locale.ROOT,
                                        "%.1f%%",
                                        100 * column.bytes() / Math.max(1, total))));
        table.print(terminal, out);
    }

    /** Shortens a column path by removing the intermediate levels of Parquet's lists and maps. */
    private static String shortened(String path) {
        return path.replace(".list.element", "").replace(".key_value", "");
    }

    private static String encoding(String name) {
        return switch (name) {
            case "RLE_DICTIONARY", "PLAIN_DICTIONARY" -> "dictionary";
            case "DELTA_BINARY_PACKED" -> "delta";
            case "DELTA_LENGTH_BYTE_ARRAY" -> "delta length";
            case "DELTA_BYTE_ARRAY" -> "delta text";
            default -> name.toLowerCase(Locale.ROOT);
        };
    }
}
