package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.tracerows.HashIndex;
import io.tempo.core.index.tracerows.PackedColumns;
import io.tempo.core.search.TraceOrder;

import java.util.List;

/**
 * What the answers to {@link ListOrphans} tell about the traces that may be split.
 *
 * @param traces has their keys
 * @param withErrors has the keys of those that have errors in a part with an orphan
 * @param parents has the {@link #keyOf key} of each span that an orphan may have as its parent
 * @param haveRandomIds whether nearly all come from blocks with {@link
 *     CountedRowGroup#hasRandomIds}
 * @param repeats the roots and the orphans that another place has too, if roots were listed
 */
public record OrphanSpans(
        KeyBloomFilter traces,
        KeyBloomFilter withErrors,
        KeyBloomFilter parents,
        boolean haveRandomIds,
        int repeats) {
    /** Combines the lists of all jobs. */
    public static OrphanSpans of(List<PackedColumns> lists) {
        int all = 0;
        int failing = 0;
        int random = 0;
        int repeats = 0;
        HashIndex tops = new HashIndex(0);
        for (PackedColumns list : lists) {
            for (int row = 0; row < list.rows(); row++) {
                int parent = list.getInt(ListOrphans.PARENT_ID, row);
                int id = list.getInt(ListOrphans.ID, row);
                if (parent == 0 || id != 0) {
                    int known = tops.size();
                    repeats +=
                            tops.add(keyOf(keyOf(list.get(ListOrphans.KEY, row), parent), ~id))
                                            < known
                                    ? 1
                                    : 0;
                }
                all += parent == 0 ? 0 : 1;
                failing += list.getInt(ListOrphans.HAS_ERRORS, row);
                random += list.getInt(ListOrphans.HAS_RANDOM_ID, row);
            }
        }
        OrphanSpans orphans =
                new OrphanSpans(
                        new KeyBloomFilter(all),
                        new KeyBloomFilter(failing),
                        new KeyBloomFilter(all),
                        random > 1000 && random > 0.99 * all,
                        repeats);
        lists.forEach(orphans::add);
        return orphans;
    }

    private void add(PackedColumns list) {
        for (int row = 0; row < list.rows(); row++) {
            if (list.getInt(ListOrphans.PARENT_ID, row) == 0) {
                continue;
            }
            long key = list.get(ListOrphans.KEY, row);
            traces.add(key);
            parents.add(keyOf(key, list.getInt(ListOrphans.PARENT_ID, row)));
            if (list.getInt(ListOrphans.SHARED_ID, row) != 0) {
                parents.add(keyOf(key, list.getInt(ListOrphans.SHARED_ID, row)));
            }
            if (list.getInt(ListOrphans.HAS_ERRORS, row) != 0) {
                withErrors.add(key);
            }
        }
    }

    /** The key of a span, from that of its trace and its short id. */
    public static long keyOf(long trace, int span) {
        return trace + TraceOrder.mix(span);
    }

    /** Heap bytes, about. */
    public long memoryBytes() {
        return traces.memoryBytes() + withErrors.memoryBytes() + parents.memoryBytes();
    }
}
