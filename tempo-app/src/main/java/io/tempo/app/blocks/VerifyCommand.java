package io.tempo.app.blocks;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.ExitCodes;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Terminal;
import io.tempo.core.block.BlockCheck;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.memory.UsableProcessors;
import io.tempo.core.storage.Concurrently;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** {@code tempo blocks verify}. */
@Command(
        name = "verify",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Reads blocks completely and reports damage.",
            "The exit code is 1 if a block is damaged or lost, or if there is none."
        })
final class VerifyCommand extends StorageCommand {

    @Parameters(
            arity = "0..*",
            paramLabel = "BLOCK",
            description = "block ids or id prefixes (default: all live blocks)")
    private List<String> names = new ArrayList<>();

    @Mixin private BlockChoice choice;

    @Option(names = "--json", description = "print the result as JSON at the end")
    private boolean json;

    private record Verified(StoredBlock block, List<String> damage) {}

    @Override
    int run(Storage storage, Terminal terminal, PrintWriter out)
            throws IOException, CommandFailedException {
        Map<StoredBlock, String> lost = new ConcurrentHashMap<>();
        Set<StoredBlock> blocks =
                new LinkedHashSet<>(
                        names.isEmpty()
                                ? choice.live(storage, lost::put)
                                : choice.named(storage, names));
        blocks.addAll(lost.keySet());
        if (blocks.isEmpty()) {
            throw new CommandFailedException(storage.empty());
        }
        List<Verified> all = Collections.synchronizedList(new ArrayList<>());
        Concurrently.forEach(
                blocks,
                UsableProcessors.count(),
                block -> {
                    Verified verified =
                            new Verified(
                                    block,
                                    lost.containsKey(block)
                                            ? List.of(lost.get(block))
                                            : check(block, storage));
                    if (!verified.damage.isEmpty()
                            && !lost.containsKey(block)
                            && block.isDeleted(storage.blocks())) {
                        return;
                    }
                    all.add(verified);
                    if (!json) {
                        print(verified, terminal, out);
                    }
                });
        List<Verified> damaged = all.stream().filter(one -> !one.damage.isEmpty()).toList();
        if (json) {
            out.println(json(toJson(all.size(), damaged), terminal));
        } else {
            out.println(
                    "%s verified, %s damaged"
                            .formatted(
                                    Quantity.count(all.size(), "block"),
                                    damaged.isEmpty() ? "none" : damaged.size()));
        }
        return damaged.isEmpty() ? ExitCodes.SUCCESS : ExitCodes.FAILURE;
    }

    private static List<String> check(StoredBlock block, Storage storage) throws IOException {
        try {
            BlockMeta meta = block.meta(storage.blocks());
            List<String> damage = BlockCheck.run(meta, storage.blocks().source(meta));
            storage.blocks().forget(block.tenant(), block.id());
            return damage;
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            return List.of(e.getMessage());
        }
    }

    /** Blocks are read at the same time; each is printed when it is done. */
    private static synchronized void print(Verified verified, Terminal terminal, PrintWriter out) {
        out.println(
                verified.damage.isEmpty()
                        ? "ok       " + verified.block
                        : terminal.paint(Terminal.Style.RED, "damaged") + "  " + verified.block);
        for (String damage : verified.damage) {
            out.println("         " + Cells.clean(damage));
        }
        out.flush();
    }

    private static ObjectNode toJson(int verified, List<Verified> damaged) {
        ObjectNode json = JsonNodeFactory.instance.objectNode().put("verifiedBlocks", verified);
        ArrayNode blocks = json.putArray("damagedBlocks");
        for (Verified block : damaged) {
            ArrayNode damage =
                    blocks.addObject()
                            .put("tenantID", block.block.tenant().value())
                            .put("blockID", block.block.id().toString())
                            .putArray("damage");
            block.damage.forEach(damage::add);
        }
        return json;
    }
}
