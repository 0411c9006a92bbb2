package io.tempo.querier.facts;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.facts.PackedColumns;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Selects the orphans whose traces a sample must not miss: those of traces with errors, and those
 * of rare operations. A call between two blocks, as through a queue, shows only once its trace is
 * joined, so no precomputed count has it. Not thread-safe.
 */
public final class OrphanSelection {
    /** A sample of one trace in 50 is almost sure to have an operation with more orphans. */
    private static final int RARE_ORPHANS = 500;

    /**
     * The most orphans of all rare operations together, since each of their traces may cost a chunk
     * of span facts.
     */
    private static final int MAX_RARE_ORPHANS = 2_000;

    /** Bounds the memory if there are very many operations. */
    private static final int MAX_CANDIDATES = 100_000;

    private final HashIndex failing = new HashIndex(0);
    private final PackedColumns.Builder ofFailing = new PackedColumns.Builder(ListOrphans.COLUMNS);
    private final PackedColumns.Builder candidates = new PackedColumns.Builder(ListOrphans.COLUMNS);
    private final Multiset<Integer> operations = HashMultiset.create();

    /** Notes the traces in the result of a {@link ListOrphans} job on fragments with errors. */
    public void addFailing(PackedColumns list) {
        for (int row = 0; row < list.rows(); row++) {
            failing.add(list.get(ListOrphans.KEY, row));
        }
    }

    /** Adds the result of a job on all fragments, after all calls of {@link #addFailing}. */
    public void add(PackedColumns list) {
        for (int row = 0; row < list.rows(); row++) {
            int operation = ListOrphans.operation(list, row);
            if (failing.find(list.get(ListOrphans.KEY, row)) >= 0) {
                ListOrphans.copyWithoutOperation(list, row, ofFailing);
            } else if (candidates.rows() < MAX_CANDIDATES
                    && operations.add(operation, 1) < RARE_ORPHANS) {
                candidates.addRow(list, row);
            }
        }
    }

    /** Returns the number of traces with errors, or of their orphans if these are more. */
    public int size() {
        return Math.max(failing.size(), ofFailing.rows());
    }

    /** Returns the selected orphans, with the rarest operations as far as they fit. */
    public OrphanSpans orphans() {
        Set<Integer> rare = new HashSet<>();
        int left = MAX_RARE_ORPHANS;
        for (Multiset.Entry<Integer> one :
                operations.entrySet().stream()
                        .sorted(Comparator.comparingInt(Multiset.Entry::getCount))
                        .toList()) {
            left -= one.getCount();
            if (left >= 0 && one.getCount() <= RARE_ORPHANS) {
                rare.add(one.getElement());
            }
        }
        PackedColumns all = candidates.build();
        PackedColumns.Builder ofRare = new PackedColumns.Builder(ListOrphans.COLUMNS);
        for (int row = 0; row < all.rows(); row++) {
            if (rare.contains(ListOrphans.operation(all, row))) {
                ListOrphans.copyWithoutOperation(all, row, ofRare);
            }
        }
        return OrphanSpans.sparse(List.of(ofFailing.build(), ofRare.build()));
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return failing.memoryBytes() + ofFailing.memoryBytes() + candidates.memoryBytes();
    }
}
