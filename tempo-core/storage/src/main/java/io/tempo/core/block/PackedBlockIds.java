package io.tempo.core.block;

import com.github.benmanes.caffeine.cache.Interner;

import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;
import java.util.UUID;

/** An immutable list of ids that takes 16 bytes for each; block lists hold millions of them. */
final class PackedBlockIds extends AbstractList<UUID> implements RandomAccess {

    /** Shares equal lists, because a poll holds the old and the new block list at the same time. */
    private static final Interner<PackedBlockIds> SHARED = Interner.newWeakInterner();

    private final long[] halves;

    private PackedBlockIds(List<UUID> ids) {
        halves = new long[2 * ids.size()];
        int at = 0;
        for (UUID id : ids) {
            halves[at++] = id.getMostSignificantBits();
            halves[at++] = id.getLeastSignificantBits();
        }
    }

    static List<UUID> pack(List<UUID> ids) {
        return ids.isEmpty() ? List.of() : SHARED.intern(new PackedBlockIds(ids));
    }

    @Override
    public UUID get(int index) {
        return new UUID(halves[2 * index], halves[2 * index + 1]);
    }

    @Override
    public int size() {
        return halves.length / 2;
    }
}
