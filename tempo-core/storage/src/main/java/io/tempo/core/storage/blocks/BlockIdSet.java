package io.tempo.core.storage.blocks;

import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The union of some lists of ids, as a hash table of positions in them: 6 bytes an id, where a
 * {@code HashSet} takes about 70. Immutable.
 */
final class BlockIdSet {

    private final List<List<UUID>> lists;

    /** The position of each list's first id, counted from 1 through all lists. */
    private final int[] starts;

    /** Positions, by linear probing; 0 is a free slot. */
    private final int[] slots;

    BlockIdSet(Stream<List<UUID>> ids) {
        lists = ids.filter(list -> !list.isEmpty()).toList();
        starts = new int[lists.size()];
        slots = new int[lists.stream().mapToInt(List::size).sum() * 3 / 2 + 1];
        int position = 1;
        for (int i = 0; i < starts.length; i++) {
            starts[i] = position;
            for (UUID id : lists.get(i)) {
                int slot = firstSlot(id);
                while (slots[slot] != 0) {
                    slot = (slot + 1) % slots.length;
                }
                slots[slot] = position++;
            }
        }
    }

    private int firstSlot(UUID id) {
        long hash =
                (id.getMostSignificantBits() * 31 + id.getLeastSignificantBits())
                        * 0x9e3779b97f4a7c15L;
        return (int) Math.unsignedMultiplyHigh(hash, slots.length);
    }

    boolean contains(UUID id) {
        return firstListWith(id) >= 0;
    }

    /** The index, among the lists that are not empty, of the first one with an id; -1 if none. */
    int firstListWith(UUID id) {
        for (int slot = firstSlot(id); slots[slot] != 0; slot = (slot + 1) % slots.length) {
            int found = Arrays.binarySearch(starts, slots[slot]);
            int list = found >= 0 ? found : -found - 2;
            if (lists.get(list).get(slots[slot] - starts[list]).equals(id)) {
                return list;
            }
        }
        return -1;
    }
}
