package io.tempo.app.blocks;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.ExitCodes;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Terminal;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockVerifier;
import io.tempo.core.files.FileFailure;
import io.tempo.core.memory.UsableProcessors;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.pins.Pin;
import io.tempo.core.storage.pins.PinStore;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/** The command {@code tempo blocks verify}, which checks blocks and pins for corruption. */
@Command(
        name = "verify",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Reads blocks and pins completely, and reports damage.",
            "The exit code is 1 if one is damaged or lost, or if there is none."
        })
final class VerifyCommand extends StorageCommand {

    @Parameters(
            arity = "0..*",
            paramLabel = "BLOCK",
            description = "block ids or id prefixes (default: all live blocks, and all pins)")
    private List<String> names = new ArrayList<>();

    @Mixin private BlockSelectionOptions choice;

    @Option(names = "--json", description = "print the result as JSON at the end")
    private boolean json;

    private record Verified(StoredBlock block, List<String> damage) {}

    @Override
    int run(CommandStorage storage, Terminal terminal, PrintWriter out)
            throws IOException, CommandFailedException {
        Map<StoredBlock, String> lost = new ConcurrentHashMap<>();
        List<Pin> pins = names.isEmpty() ? choice.pins(storage) : List.of();
        Set<StoredBlock> blocks = new LinkedHashSet<>();
        // Pins outlive retention, so they may be all that a tenant has.
        if (pins.isEmpty() || !choice.isTenantWithoutBlocks(storage)) {
            blocks.addAll(
                    names.isEmpty()
                            ? choice.live(storage, lost::put)
                            : choice.named(storage, names));
        }
        blocks.addAll(lost.keySet());
        if (blocks.isEmpty() && pins.isEmpty()) {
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
                        print(block.toString(), verified.damage, terminal, out);
                    }
                });
        List<Verified> damaged = all.stream().filter(one -> !one.damage.isEmpty()).toList();
        Map<Pin, String> damagedPins = check(pins, storage.blocks().pins());
        if (json) {
            ObjectNode result = toJson(all.size(), damaged);
            out.println(json(result.setAll(toJson(pins.size(), damagedPins)), terminal));
        } else {
            damagedPins.forEach((pin, damage) ->
                    print(
                            "pin of trace " + pin.tenant() + "/" + pin.trace().toHex(),
                            List.of(damage),
                            terminal,
                            out));
            out.println(summary(all.size(), "block", damaged.size()));
            if (!pins.isEmpty()) {
                out.println(summary(pins.size(), "pin", damagedPins.size()));
            }
        }
        return damaged.isEmpty() && damagedPins.isEmpty() ? ExitCodes.SUCCESS : ExitCodes.FAILURE;
    }

    private static String summary(int verified, String noun, int damaged) {
        return "%s verified, %s damaged"
                .formatted(Quantity.count(verified, noun), damaged == 0 ? "none" : damaged);
    }

    /** The pins that cannot be read or whose checksums do not match, with the reasons. */
    private static Map<Pin, String> check(List<Pin> pins, PinStore store) throws IOException {
        Map<Pin, String> damaged = new ConcurrentSkipListMap<>(Comparator.comparing(Pin::name));
        Concurrently.forEach(
                pins,
                UsableProcessors.count(),
                pin -> {
                    try {
                        store.otlp(pin);
                    } catch (InterruptedIOException e) {
                        throw e;
                    } catch (IOException e) {
                        damaged.put(pin, FileFailure.describe(e));
                    }
                });
        return damaged;
    }

    private static List<String> check(StoredBlock block, CommandStorage storage)
            throws IOException {
        try {
            BlockMeta meta = block.meta(storage.blocks());
            List<String> damage = BlockVerifier.run(meta, storage.blocks().source(meta));
            storage.blocks().forget(block.tenant(), block.id());
            return damage;
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            return List.of(e.getMessage());
        }
    }

    /** Prints the result of one block. Synchronized, because blocks are verified concurrently. */
    private static synchronized void print(
            String name, List<String> damages, Terminal terminal, PrintWriter out) {
        out.println(
                damages.isEmpty()
                        ? "ok       " + name
                        : terminal.paint(Terminal.Style.RED, "damaged") + "  " + name);
        for (String damage : damages) {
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

    private static ObjectNode toJson(int verified, Map<Pin, String> damaged) {
        ObjectNode json = JsonNodeFactory.instance.objectNode().put("verifiedPins", verified);
        ArrayNode pins = json.putArray("damagedPins");
        damaged.forEach((pin, damage) ->
                pins.addObject()
                        .put("tenantID", pin.tenant().value())
                        .put("traceID", pin.trace().toHex())
                        .putArray("damage")
                        .add(damage));
        return json;
    }
}
