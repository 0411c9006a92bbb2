package io.tempo.core.index.search;

import java.util.BitSet;

/** Operations on sets of row groups. Methods that return a set do not change their arguments. */
final class RowGroupSets {
    private RowGroupSets() {}

    static BitSet copy(BitSet set) {
        // BitSet.clone() may trim its receiver, which other threads are reading.
        BitSet copy = new BitSet();
        copy.or(set);
        return copy;
    }

    static BitSet both(BitSet a, BitSet b) {
        BitSet result = copy(a);
        result.and(b);
        return result;
    }

    static BitSet without(BitSet a, BitSet b) {
        BitSet result = copy(a);
        result.andNot(b);
        return result;
    }

    /** Adds the row groups of another file, whose numbers begin at {@code first} here. */
    static void addAll(BitSet to, BitSet from, int first) {
        from.stream().forEach(rowGroup -> to.set(first + rowGroup));
    }
}
