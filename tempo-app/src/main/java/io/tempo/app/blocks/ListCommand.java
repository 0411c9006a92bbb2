package io.tempo.app.blocks;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Table;
import io.tempo.app.terminal.Terminal;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.storage.Concurrently;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;

/** The command {@code tempo blocks list}, which lists the blocks in a store. */
@Command(
        name = "list",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Lists blocks, the newest first.")
final class ListCommand extends StorageCommand {

    @Mixin private BlockSelectionOptions choice;

    @Option(names = "--json", description = "print the blocks' metadata as JSON")
    private boolean json;

    @Override
    int run(CommandStorage storage, Terminal terminal, PrintWriter out)
            throws IOException, CommandFailedException {
        List<BlockSummary> found = summaries(storage);
        if (json) {
            ObjectNode answer = JsonNodeFactory.instance.objectNode();
            ArrayNode blocks = answer.putArray("blocks");
            found.forEach(block -> blocks.add(block.toJson()));
            out.println(json(answer, terminal));
        } else if (found.isEmpty()) {
            out.println(storage.empty());
        } else {
            print(found, terminal, out);
        }
        return notices.exitCode();
    }

    private List<BlockSummary> summaries(CommandStorage storage)
            throws IOException, CommandFailedException {
        List<StoredBlock> blocks =
                choice.live(storage, (block, why) -> notices.partial(omissionMessage(block, why)));
        choice.all(storage).stream().filter(StoredBlock::compacted).forEach(blocks::add);
        List<BlockSummary> found = Collections.synchronizedList(new ArrayList<>());
        Concurrently.forEach(
                blocks,
                storage.requests(),
                block -> {
                    List<String> damage = new ArrayList<>();
                    try {
                        found.add(BlockSummary.read(block, storage.blocks(), damage::add));
                    } catch (IOException e) {
                        damage.add(omissionMessage(block, e.getMessage()));
                    }
                    if (!damage.isEmpty() && !block.isDeleted(storage.blocks())) {
                        damage.forEach(notices::partial);
                    }
                });
        List<BlockSummary> sorted = new ArrayList<>(found);
        sorted.sort(
                Comparator.comparing((BlockSummary block) -> block.meta().tenantId())
                        .thenComparing(block -> block.meta().startTime(), Comparator.reverseOrder())
                        .thenComparing(block -> block.meta().blockId()));
        return sorted;
    }

    private static String omissionMessage(StoredBlock block, String reason) {
        return "block " + block + " is left out: " + reason;
    }

    private static void print(List<BlockSummary> blocks, Terminal terminal, PrintWriter out) {
        Table table =
                new Table(
                        new Table.Column("BLOCK", false, 0),
                        new Table.Column("START", false, 0),
                        new Table.Column("RANGE", true, 0),
                        new Table.Column("TRACES", true, 0),
                        new Table.Column("SPANS", true, 0),
                        new Table.Column("SIZE", true, 0),
                        new Table.Column("VERSION", false, 0),
                        new Table.Column("LEVEL", false, 0));
        boolean tenants =
                !blocks.getFirst().meta().tenantId().equals(blocks.getLast().meta().tenantId());
        String tenant = null;
        for (BlockSummary block : blocks) {
            BlockMeta meta = block.meta();
            if (tenants && !meta.tenantId().equals(tenant)) {
                tenant = meta.tenantId();
                table.addLine("tenant " + tenant);
            }
            table.add(
                    meta.blockId().toString(),
                    block.start(terminal.zone()),
                    block.range(),
                    Quantity.number((double) meta.totalObjects()),
                    block.spans() < 0 ? "?" : Quantity.number((double) block.spans()),
                    Quantity.bytes(meta.size()),
                    meta.format(),
                    meta.compactionLevel() + (block.compacted() ? " compacted" : ""));
        }
        table.print(terminal, out);
        out.println();
        // Leave out compacted blocks, whose traces would otherwise count twice.
        List<BlockSummary> live = blocks.stream().filter(block -> !block.compacted()).toList();
        out.println(
                "%s, %s traces, %s spans, %s%s"
                        .formatted(
                                Quantity.count(live.size(), "block"),
                                Quantity.number((double) sum(live, b -> b.meta().totalObjects())),
                                Quantity.number((double) sum(live, b -> Math.max(0, b.spans()))),
                                Quantity.bytes(sum(live, b -> b.meta().size())),
                                live.size() == blocks.size()
                                        ? ""
                                        : "; %d compacted not counted"
                                                .formatted(blocks.size() - live.size())));
    }

    private static long sum(List<BlockSummary> blocks, ToLongFunction<BlockSummary> figure) {
        return blocks.stream().mapToLong(figure).sum();
    }
}
