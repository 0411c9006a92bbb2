package io.tempo.core.index;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.file.Weighed;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The index files of a tenant, so that a query learns with one read which there are. It holds
 * nothing of spans. A catalog that is out of date only makes queries scan. Immutable.
 */
public final class IndexCatalog implements Weighed {
    /** No files. */
    public static final IndexCatalog EMPTY = new IndexCatalog(List.of());

    /** The bytes {@code TIC1}: the format and its version. */
    private static final int MAGIC = 0x31434954;

    private static final int ENTRY_BYTES = 200;
    private static final int BLOCK_BYTES = 80;

    private final List<IndexEntry> entries;
    private final Map<UUID, IndexEntry> blockIndexes = new HashMap<>();
    private final Map<UUID, IndexEntry> dayFiles = new HashMap<>();

    private IndexCatalog(List<IndexEntry> entries) {
        this.entries = entries;
        // Where day files overlap, the one with the most blocks counts.
        entries.stream()
                .sorted(Comparator.comparingInt(entry -> entry.blocks().size()))
                .forEach(
                        entry -> {
                            for (UUID block : entry.blocks()) {
                                (entry.isDayFile() ? dayFiles : blockIndexes).put(block, entry);
                            }
                        });
    }

    /** A catalog of these files; of two with the same key, the later counts. */
    public static IndexCatalog of(Collection<IndexEntry> entries) {
        Map<String, IndexEntry> byKey = new TreeMap<>();
        entries.forEach(entry -> byKey.put(entry.key(), entry));
        return new IndexCatalog(List.copyOf(byKey.values()));
    }

    /** All files, by key. */
    public List<IndexEntry> entries() {
        return entries;
    }

    public List<IndexEntry> dayFiles() {
        return entries.stream().filter(IndexEntry::isDayFile).toList();
    }

    /** Whether a block has an index in its own folder that need not be made again. */
    public boolean hasBlockIndex(UUID block) {
        return blockIndexes.containsKey(block) && !blockIndexes.get(block).isOutdated();
    }

    /** The index in a block's own folder. */
    public Optional<IndexEntry> blockIndex(UUID block) {
        return Optional.ofNullable(blockIndexes.get(block));
    }

    /** The file to ask about a block: a day file if one has it, else its own index. */
    public Optional<IndexEntry> fileOf(UUID block) {
        return Optional.ofNullable(dayFiles.getOrDefault(block, blockIndexes.get(block)));
    }

    /** Returns a catalog without the files for which {@code gone} is true. */
    public IndexCatalog without(Predicate<IndexEntry> gone) {
        return new IndexCatalog(entries.stream().filter(gone.negate()).toList());
    }

    @Override
    public long memoryBytes() {
        return (long) ENTRY_BYTES * entries.size()
                + (long) BLOCK_BYTES * (blockIndexes.size() + dayFiles.size());
    }

    byte[] encode() {
        PageOutput out = new PageOutput();
        out.writeInt(MAGIC);
        out.writeVarint(entries.size());
        for (IndexEntry entry : entries) {
            // The key of a block's own index follows from its id.
            out.writeText(
                    entry.isDayFile()
                            ? entry.key().substring(entry.key().lastIndexOf('/') + 1)
                            : "");
            out.writeVarint(entry.size());
            out.writeVarint(entry.blocks().size());
            entry.blocks().forEach(out::writeUuid);
        }
        out.writeChecksum();
        return out.toByteArray();
    }

    static IndexCatalog decode(String tenant, byte[] bytes) throws IOException {
        PageInput in = PageInput.checked(bytes);
        if (in.readInt() != MAGIC) {
            throw new IOException("the catalog does not begin with TIC1");
        }
        List<IndexEntry> entries = new ArrayList<>();
        for (int count = in.readCount(); count > 0; count--) {
            String name = in.readText();
            long size = in.readVarint();
            List<UUID> blocks = new ArrayList<>();
            for (int left = in.readCount(); left > 0; left--) {
                blocks.add(in.readUuid());
            }
            if (name.isEmpty() ? blocks.size() != 1 : name.contains("/")) {
                throw new IOException("entry " + entries.size() + " of the catalog is malformed");
            }
            String key =
                    name.isEmpty()
                            ? IndexStore.blockKey(tenant, blocks.getFirst())
                            : IndexStore.folder(tenant) + name;
            entries.add(new IndexEntry(key, size, blocks));
        }
        return of(entries);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof IndexCatalog catalog && catalog.entries.equals(entries);
    }

    @Override
    public int hashCode() {
        return entries.hashCode();
    }

    @Override
    public String toString() {
        return entries.toString();
    }
}
