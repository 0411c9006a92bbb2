package io.tempo.app.blocks;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.pins.Pin;
import io.tempo.core.storage.pins.PinStore;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/** Options that select blocks of a store. */
final class BlockSelectionOptions {

    private static final int ID_LENGTH = 36;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Option(
            names = "--tenant",
            paramLabel = "ID",
            description = "only this tenant's blocks (default: all tenants)")
    private String tenant;

    /** Returns all selected blocks, including compacted ones. */
    List<StoredBlock> all(CommandStorage storage) throws IOException, CommandFailedException {
        List<StoredBlock> blocks = new ArrayList<>();
        for (TenantId owner : tenants(storage)) {
            BlockStore.BlockIds ids = storage.blocks().list(owner);
            for (UUID id : ids.live()) {
                // A block that is being marked as compacted is in both sets.
                if (!ids.compacted().containsKey(id)) {
                    blocks.add(new StoredBlock(owner, id, false));
                }
            }
            for (UUID id : ids.compacted().keySet()) {
                blocks.add(new StoredBlock(owner, id, true));
            }
        }
        return blocks;
    }

    /**
     * The {@linkplain CommandStorage#live live} blocks; {@code unreadable} is called from any
     * thread.
     */
    List<StoredBlock> live(CommandStorage storage, BiConsumer<StoredBlock, String> unreadable)
            throws IOException, CommandFailedException {
        List<StoredBlock> blocks = new ArrayList<>();
        for (TenantId owner : tenants(storage)) {
            storage.live(
                            owner,
                            (id, why) -> unreadable.accept(new StoredBlock(owner, id, false), why))
                    .forEach(meta -> blocks.add(new StoredBlock(owner, meta.blockId(), false)));
        }
        return blocks;
    }

    /** Returns the pinned traces that are visible to queries. */
    List<Pin> pins(CommandStorage storage) throws IOException {
        PinStore pins = storage.blocks().pins();
        List<Pin> listed =
                tenant == null ? pins.list() : pins.list(CommandStorage.tenant(tenant, spec));
        return listed.stream().filter(Pin::isCommitted).toList();
    }

    /** Returns whether the selected tenant has no blocks. */
    boolean isTenantWithoutBlocks(CommandStorage storage) throws IOException {
        return tenant != null && !storage.hasBlocks(CommandStorage.tenant(tenant, spec));
    }

    private List<TenantId> tenants(CommandStorage storage)
            throws IOException, CommandFailedException {
        return tenant == null
                ? storage.blocks().tenants()
                : storage.tenants(CommandStorage.tenant(tenant, spec));
    }

    /**
     * Resolves block names: IDs, unique ID prefixes, or object keys as they appear in error
     * messages.
     *
     * @throws CommandFailedException if a name matches no block or several
     */
    List<StoredBlock> named(CommandStorage storage, List<String> names)
            throws IOException, CommandFailedException {
        List<StoredBlock> all = all(storage);
        Set<StoredBlock> chosen = new LinkedHashSet<>();
        for (String name : names) {
            List<StoredBlock> found = matching(name, all);
            if (found.isEmpty()) {
                throw new CommandFailedException(
                        "there is no block " + Cells.clean(name) + " in " + storage.place());
            }
            if (found.size() > 1) {
                throw new CommandFailedException(
                        "%s matches %d blocks: %s"
                                .formatted(
                                        Cells.clean(name),
                                        found.size(),
                                        found.stream()
                                                .limit(5)
                                                .map(StoredBlock::toString)
                                                .collect(Collectors.joining(", "))));
            }
            chosen.addAll(found);
        }
        return List.copyOf(chosen);
    }

    private static List<StoredBlock> matching(String name, List<StoredBlock> all) {
        String[] folders = name.strip().replaceFirst("/+$", "").split("/", -1);
        int at = folders.length - 1;
        for (int i = 0; i < folders.length; i++) {
            at = folders[i].length() == ID_LENGTH ? i : at;
        }
        if (folders[at].isEmpty()) {
            return List.of();
        }
        String id = folders[at].toLowerCase(Locale.ROOT);
        String owner = at == 0 ? null : folders[at - 1];
        return all.stream()
                .filter(block -> block.id().toString().startsWith(id))
                .filter(block -> owner == null || block.tenant().value().equals(owner))
                .toList();
    }
}
