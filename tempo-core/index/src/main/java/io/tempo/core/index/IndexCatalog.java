package io.tempo.core.index;

import com.google.common.collect.ImmutableMap;

import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The index files of a tenant, so that a query learns with one read which there are. It holds
 * nothing of spans. A catalog that is out of date only makes queries scan. Immutable.
 */
public final class IndexCatalog implements Cacheable {
    /** No files. */
    public static final IndexCatalog EMPTY = new IndexCatalog("", List.of(), List.of());

    /** The bytes {@code TIC1}: the format and its version. */
    private static final int MAGIC = 0x31434954;

    private static final int DAY_FILE_BYTES = 200;

    /** The heap bytes of a block in a day file: its ID, and its place in {@link #dayFileOf}. */
    private static final int MEMBER_BYTES = 72;

    private final List<IndexEntry> dayFiles;
    private final Map<UUID, IndexEntry> dayFileOf;

    // The indexes of blocks are in arrays, since a tenant may have 100,000. They are sorted by id.
    private final String tenant;
    private final long[] upperIds;
    private final long[] lowerIds;
    private final long[] sizes;
    private final BitSet outdated = new BitSet();

    /** The index in a block's folder. */
    private record BlockIndex(UUID block, long size, boolean isOutdated) {}

    /** The arguments have no duplicates, and are sorted by key and by id. */
    private IndexCatalog(String tenant, List<IndexEntry> dayFiles, Collection<BlockIndex> indexes) {
        this.tenant = indexes.isEmpty() ? "" : tenant;
        this.dayFiles = List.copyOf(dayFiles);
        // Where day files overlap, the one with the most blocks counts.
        ImmutableMap.Builder<UUID, IndexEntry> byBlock = ImmutableMap.builder();
        dayFiles.stream()
                .sorted(Comparator.comparingInt(entry -> entry.blocks().size()))
                .forEach(entry -> entry.blocks().forEach(block -> byBlock.put(block, entry)));
        this.dayFileOf = byBlock.buildKeepingLast();
        this.upperIds = new long[indexes.size()];
        this.lowerIds = new long[indexes.size()];
        this.sizes = new long[indexes.size()];
        int i = 0;
        for (BlockIndex index : indexes) {
            upperIds[i] = index.block.getMostSignificantBits();
            lowerIds[i] = index.block.getLeastSignificantBits();
            sizes[i] = index.size;
            outdated.set(i++, index.isOutdated);
        }
    }

    /** A catalog of these files of one tenant; of two with the same key, the later counts. */
    public static IndexCatalog of(Collection<IndexEntry> entries) {
        return EMPTY.with(entries);
    }

    /** Returns a catalog with more files; each replaces an earlier one with its key. */
    public IndexCatalog with(Collection<IndexEntry> more) {
        if (more.isEmpty()) {
            return this;
        }
        Map<String, IndexEntry> days = new TreeMap<>();
        dayFiles.forEach(file -> days.put(file.key(), file));
        Map<UUID, BlockIndex> indexes = new TreeMap<>();
        blockIndexes().forEach(index -> indexes.put(index.block, index));
        for (IndexEntry file : more) {
            if (file.isDayFile()) {
                days.put(file.key(), file);
            } else {
                UUID block = file.blocks().getFirst();
                indexes.put(block, new BlockIndex(block, file.size(), file.isOutdated()));
            }
        }
        return new IndexCatalog(
                more.iterator().next().tenant().value(),
                List.copyOf(days.values()),
                indexes.values());
    }

    /** All files: the day files, then the indexes of blocks. The list is a view. */
    public List<IndexEntry> entries() {
        return new AbstractList<>() {
            @Override
            public IndexEntry get(int i) {
                return i < dayFiles.size() ? dayFiles.get(i) : entry(at(i - dayFiles.size()));
            }

            @Override
            public int size() {
                return dayFiles.size() + sizes.length;
            }
        };
    }

    /** The day files, by key. */
    public List<IndexEntry> dayFiles() {
        return dayFiles;
    }

    private Stream<BlockIndex> blockIndexes() {
        return IntStream.range(0, sizes.length).mapToObj(this::at);
    }

    private BlockIndex at(int i) {
        return new BlockIndex(new UUID(upperIds[i], lowerIds[i]), sizes[i], outdated.get(i));
    }

    private IndexEntry entry(BlockIndex index) {
        String key = IndexStore.blockKey(tenant, index.block);
        return new IndexEntry(key, index.size, List.of(index.block), index.isOutdated);
    }

    /** The place of a block's index in the arrays; -1 if there is none. */
    private int find(UUID block) {
        int low = 0;
        int high = sizes.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = new UUID(upperIds[middle], lowerIds[middle]).compareTo(block);
            if (order == 0) {
                return middle;
            } else if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -1;
    }

    /** Whether a block has an index in its own folder that need not be made again. */
    public boolean hasBlockIndex(UUID block) {
        int i = find(block);
        return i >= 0 && !outdated.get(i);
    }

    /** The index in a block's own folder. */
    public Optional<IndexEntry> blockIndex(UUID block) {
        int i = find(block);
        return i < 0 ? Optional.empty() : Optional.of(entry(at(i)));
    }

    /** The file to ask about a block: a day file if one has it, else its own index. */
    public Optional<IndexEntry> fileOf(UUID block) {
        return Optional.ofNullable(dayFileOf.get(block)).or(() -> blockIndex(block));
    }

    /** Returns a catalog without the files for which {@code gone} is true. */
    public IndexCatalog without(Predicate<IndexEntry> gone) {
        List<IndexEntry> days = dayFiles.stream().filter(gone.negate()).toList();
        List<BlockIndex> indexes = blockIndexes().filter(each -> !gone.test(entry(each))).toList();
        return days.size() == dayFiles.size() && indexes.size() == sizes.length
                ? this
                : new IndexCatalog(tenant, days, indexes);
    }

    @Override
    public long memoryBytes() {
        long members = dayFiles.stream().mapToLong(file -> file.blocks().size()).sum();
        return (long) DAY_FILE_BYTES * dayFiles.size()
                + MEMBER_BYTES * members
                + 3L * Long.BYTES * sizes.length;
    }

    byte[] encode() {
        PageOutput out = new PageOutput();
        out.writeInt(MAGIC);
        List<IndexEntry> entries = entries();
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
            throw new IOException("the index catalog is damaged: it does not begin with TIC1");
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
        return other instanceof IndexCatalog catalog
                && (catalog == this || catalog.entries().equals(entries()));
    }

    @Override
    public int hashCode() {
        return entries().hashCode();
    }

    @Override
    public String toString() {
        return entries().toString();
    }
}
