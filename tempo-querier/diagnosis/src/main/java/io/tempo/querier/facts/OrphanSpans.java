package io.tempo.querier.facts;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.facts.PackedColumns;
import io.tempo.core.search.TraceOrder;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.KeyBloomFilter;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;

import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Tells which traces may be stored in several blocks. Such a trace has an <em>orphan</em>: a span
 * whose parent is not in the same block. The sets of traces and spans in this record are Bloom
 * filters, so that they are small enough to send to every job.
 *
 * @param traces the traces that have an orphan, by the hash of their id and tenant
 * @param withErrors the traces that have both an orphan and an error in one block
 * @param parents the missing parents of the orphans, by their {@link #keyOf key}
 * @param count the number of orphans
 * @param withRandomIds how many of the orphans come from blocks with {@linkplain
 *     FactSource#hasRandomIds random trace ids}
 * @param repeats how many roots and orphans occur more than once, as when spans were sent twice; 0
 *     unless roots were listed too
 */
public record OrphanSpans(
        KeyBloomFilter traces,
        KeyBloomFilter withErrors,
        KeyBloomFilter parents,
        int count,
        int withRandomIds,
        int repeats) {
    /**
     * A filter for some traces is sized for this many times their number. Its false positives are
     * other traces than those of the whole filter, whose spans would be read from uncached pages.
     */
    private static final int SPARSENESS = 4;

    private static final int MAX_SPARE_KEYS = 50_000;

    /** Builds the Bloom filters from the result lists of all {@link ListOrphans} jobs. */
    public static OrphanSpans of(List<PackedColumns> lists) {
        return of(lists, 0);
    }

    /**
     * Works like {@link #of}, for some of the orphans. A small filter of their traces is made
     * sparser.
     */
    static OrphanSpans sparse(List<PackedColumns> lists) {
        return of(lists, MAX_SPARE_KEYS);
    }

    private static OrphanSpans of(List<PackedColumns> lists, int spareKeys) {
        int random = 0;
        int repeats = 0;
        HashIndex tops = new HashIndex(0);
        for (PackedColumns list : lists) {
            for (int row = 0; row < list.rows(); row++) {
                int parent = list.getInt(ListOrphans.PARENT_ID, row);
                int id = ListOrphans.spanId(list, row);
                if (parent == 0 || id != 0) {
                    int known = tops.size();
                    long top = keyOf(keyOf(list.get(ListOrphans.KEY, row), parent), ~id);
                    repeats += tops.add(top) < known ? 1 : 0;
                }
                random += parent == 0 ? 0 : list.getInt(ListOrphans.HAS_RANDOM_ID, row);
            }
        }
        // The same walk sizes the filters and fills them, so none that gets a key is empty.
        int[] sizes = new int[3];
        forEachKey(lists, _ -> sizes[0]++, _ -> sizes[1]++, _ -> sizes[2]++, _ -> {});
        KeyBloomFilter traces =
                new KeyBloomFilter(Math.min(SPARSENESS * sizes[0], sizes[0] + spareKeys));
        KeyBloomFilter withErrors = new KeyBloomFilter(sizes[1]);
        KeyBloomFilter parents = new KeyBloomFilter(sizes[2]);
        forEachKey(lists, traces::add, withErrors::add, parents::add, parents::add);
        return new OrphanSpans(traces, withErrors, parents, sizes[2], random, repeats);
    }

    /** Passes on the keys of each filter; a shared id always follows the key of a parent. */
    private static void forEachKey(
            List<PackedColumns> lists,
            LongConsumer traces,
            LongConsumer withErrors,
            LongConsumer parents,
            LongConsumer sharedIds) {
        for (PackedColumns list : lists) {
            int previousErrors = -1;
            long previous = 0;
            for (int row = 0; row < list.rows(); row++) {
                int parent = list.getInt(ListOrphans.PARENT_ID, row);
                if (parent == 0) {
                    continue;
                }
                long key = list.get(ListOrphans.KEY, row);
                int errors = list.getInt(ListOrphans.HAS_ERRORS, row);
                // The orphans of a trace follow each other, but may come from several sources.
                if (key != previous || errors != previousErrors) {
                    previous = key;
                    previousErrors = errors;
                    traces.accept(key);
                    if (errors != 0) {
                        withErrors.accept(key);
                    }
                }
                parents.accept(keyOf(key, parent));
                int sharedId = list.getInt(ListOrphans.SHARED_ID, row);
                if (sharedId != 0) {
                    sharedIds.accept(keyOf(key, sharedId));
                }
            }
        }
    }

    /**
     * Returns the orphans of several groups of sources together. Its filters contain every key, so
     * a query that has them must be {@linkplain #narrow narrowed} for each group.
     */
    public static OrphanSpans ofGroups(List<OrphanSpans> groups) {
        int count = groups.stream().mapToInt(OrphanSpans::count).sum();
        KeyBloomFilter any = count == 0 ? KeyBloomFilter.NONE : KeyBloomFilter.ALL;
        return new OrphanSpans(
                any,
                any,
                any,
                count,
                groups.stream().mapToInt(OrphanSpans::withRandomIds).sum(),
                groups.stream().mapToInt(OrphanSpans::repeats).sum());
    }

    /** Returns whether nearly all orphans come from blocks with random trace ids. */
    public boolean haveRandomIds() {
        return withRandomIds > 1000 && withRandomIds > 0.99 * count;
    }

    /** Returns the query that reads the fragments of these traces. */
    public ReadFragments fragmentsIn(ReadWindow window) {
        return new ReadFragments(window, traces, withErrors, parents);
    }

    /**
     * Returns the orphans for a join that needs only some traces, so that its job is smaller and
     * reads fewer fragments. Their count is 0 if none of these traces is split.
     */
    public OrphanSpans among(HashIndex keys) {
        HashIndex own = narrow(keys);
        return new OrphanSpans(
                filterOf(own, traces),
                filterOf(own, withErrors),
                parents,
                own.size() == 0 ? 0 : count,
                withRandomIds,
                repeats);
    }

    private static KeyBloomFilter filterOf(HashIndex keys, KeyBloomFilter all) {
        long[] some = keysIn(keys, all).toArray();
        KeyBloomFilter filter = new KeyBloomFilter(SPARSENESS * some.length);
        if (filter.memoryBytes() >= all.memoryBytes()) {
            return all;
        }
        Arrays.stream(some).forEach(filter::add);
        return filter;
    }

    /** Returns a query on all sources for the group with these orphans. */
    public FactQuery narrow(FactQuery query) {
        return switch (query) {
            case CountRoutes count ->
                    new CountRoutes(narrow(count.selectedTraces()), count.stepSeconds());
            case ListSlowRequests list ->
                    new ListSlowRequests(narrow(list.selectedTraces()), list.slowBuckets());
            case CountTraces count ->
                    new CountTraces(
                            narrow(count.selectedTraces()),
                            count.spec(),
                            count.tests(),
                            count.withIds(),
                            count.withErrorDetails());
            case CountSpans count -> narrow(count);
            case SampleCallTrees sample ->
                    new SampleCallTrees(
                            narrow(sample.selectedTraces()),
                            sample.rates(),
                            narrow(sample.split()));
            case ListMatchingTraces list ->
                    new ListMatchingTraces(
                            narrow(list.selectedTraces()),
                            list.test(),
                            list.wanted(),
                            list.excluded(),
                            list.limit());
            case ReadFragments read -> fragmentsIn(read.window());
            case FindSpansWithoutFacts _, ListOrphans _, SumStoredCounts _, FindSpanIds _ -> query;
        };
    }

    /** Narrows a count of spans; see {@link #narrow(FactQuery)}. */
    public CountSpans narrow(CountSpans count) {
        return new CountSpans(
                narrow(count.selectedTraces()),
                count.spec(),
                count.withCalls(),
                count.parents().isEmpty() ? KeyBloomFilter.NONE : parents,
                count.withSharedIds(),
                count.shortcut());
    }

    private SelectedTraces narrow(SelectedTraces selectedTraces) {
        return selectedTraces.split().isEmpty()
                ? selectedTraces
                : new SelectedTraces(
                        selectedTraces.window(),
                        selectedTraces.filter(),
                        traces,
                        narrow(selectedTraces.selected()),
                        selectedTraces.splitWeight());
    }

    /**
     * Returns the selected traces for a join of this group, whose {@link #fragmentsIn} has the
     * filters.
     */
    public SelectedTraces selectionOfJoin(SelectedTraces selectedTraces) {
        return new SelectedTraces(
                selectedTraces.window(),
                selectedTraces.filter(),
                KeyBloomFilter.NONE,
                narrow(selectedTraces.selected()),
                selectedTraces.splitWeight());
    }

    /** Returns the keys of those traces that may be split in this group. */
    public HashIndex narrow(HashIndex keys) {
        return HashIndex.of(keysIn(keys, traces));
    }

    private static LongStream keysIn(HashIndex keys, KeyBloomFilter filter) {
        return IntStream.range(0, keys.size()).mapToLong(keys::hash).filter(filter::mayHave);
    }

    /**
     * Returns a hash that identifies a span, from the hash of its trace id and tenant, and its
     * 32-bit short id.
     */
    public static long keyOf(long trace, int span) {
        return trace + TraceOrder.mix(span);
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return traces.memoryBytes() + withErrors.memoryBytes() + parents.memoryBytes();
    }
}
