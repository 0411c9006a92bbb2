package io.tempo.core.split;

import io.tempo.core.block.BlockIdentity;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.storage.Concurrently;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Finds the traces that have fragments in several sources, by comparing the sources' trace ids.
 *
 * <p>Two blocks are compared only once, and the result is cached ({@link SharedTraces}). Of each
 * pair of sources without a cached result, at least one is <em>listed</em>: range by range, its ids
 * fill a hash table, which is probed with the {@link TraceIdFingerprints} of all sources. Each run
 * of ids is read once, and only a few runs of each source are in memory at a time. For one use by
 * one thread.
 */
public final class SplitTraceFinder {

    /** One hash table gets about this many ids, so that it fits the processor's cache. */
    private static final int TABLE_IDS = 32_768;

    /**
     * Even a small source may add this many ids to a hash table. With fewer, it would often end the
     * table's range of ids early.
     */
    private static final int LEAST_SHARE = 256;

    private static final int SET_BYTES = 48;

    /**
     * The pairs of sources that share a long trace grow with the square of its fragments. The
     * shared ids are therefore kept for the cache only up to this many for each fragment, or {@link
     * #FEW_PAIRED_IDS} in all if that is more.
     */
    private static final int MAX_PAIRS_PER_PART = 4;

    private static final int FEW_PAIRED_IDS = 250_000;

    private static final int CONCURRENT_READS = 32;

    private final List<SourceCursor> cursors = new ArrayList<>();
    private final HashRange range;
    private final long maxFragments;
    private final ReadThrottle gate;
    private final BooleanSupplier cancelled;
    private final List<Exception> failures = new CopyOnWriteArrayList<>();
    private long fragments;
    private long pairedIds;
    private boolean keepsPairs = true;

    /**
     * The split traces that were found.
     *
     * @param bySource the split traces of each source, in the order of the sources
     * @param isCut whether the limit of fragments was exceeded, in which case no traces are named
     * @param failures the errors of sources that could not be read, whose fragments may be missing
     */
    public record Found(List<TraceIds> bySource, boolean isCut, List<Exception> failures) {}

    /** One source of the comparison, with its progress and its results. */
    private static final class SourceCursor {
        final FragmentSource source;
        final boolean isTarget;
        int runs;
        int nextRun;

        /**
         * The runs that were read and not yet compared: as ids if the source is listed, else as
         * fingerprints.
         */
        final Deque<TraceIds> ids = new ArrayDeque<>();

        final Deque<TraceIdFingerprints> fingerprints = new ArrayDeque<>();

        /** The position of the next id to compare in the first run of {@link #ids}. */
        int position;

        /**
         * The traces that this source shares with each source of a higher rank, collected for the
         * cache.
         */
        final Map<SourceCursor, List<TraceIds>> shared = new HashMap<>();

        /** The split traces of this source, and further sets of them that are not merged in yet. */
        TraceIds split = TraceIds.NONE;

        final List<TraceIds> unmerged = new ArrayList<>();
        long unmergedIds;

        SharedTraces cached = SharedTraces.UNKNOWN;

        /**
         * The position of this source among the listed ones, each of which is compared with all of
         * a higher rank. A source that is not listed has the highest rank.
         */
        int rank = Integer.MAX_VALUE;

        volatile boolean hasFailed;

        SourceCursor(FragmentSource source, boolean isTarget) {
            this.source = source;
            this.isTarget = isTarget;
        }

        boolean isListed() {
            return rank < Integer.MAX_VALUE;
        }

        /** Whether this source has fewer than {@code count} runs in memory, and more to read. */
        boolean needsRuns(int count) {
            return ids.size() + fingerprints.size() < count && nextRun < runs && !hasFailed;
        }

        /**
         * Removes and returns the ids up to and including {@code last}, which must not be greater
         * than the last id of the first run.
         */
        TraceIds takeUpTo(TraceId last) {
            TraceIds run = ids.element();
            int found = run.indexOf(last);
            TraceIds taken = run.slice(position, found >= 0 ? found + 1 : -found - 1);
            position = (position + taken.size()) % run.size();
            if (position == 0 && !taken.isEmpty()) {
                ids.remove();
            }
            return taken;
        }

        Optional<BlockMeta> block() {
            return source instanceof BlockFragmentSource block
                    ? Optional.of(block.meta())
                    : Optional.empty();
        }

        Optional<TraceIds> cachedWith(SourceCursor other) {
            return other.block().flatMap(block -> cached.with(block.identity()));
        }

        /**
         * Orders the sources for listing, lowest first: sources that are not blocks, then blocks
         * without a cached result, then the other blocks; small blocks before large ones.
         */
        long listingCost() {
            return block().map(block ->
                            block.totalObjects() + (cached.compared().isEmpty() ? 0 : 1L << 40))
                    .orElse(0L);
        }
    }

    private SplitTraceFinder(
            HashRange range, long maxFragments, ReadThrottle gate, BooleanSupplier cancelled) {
        this.range = range;
        this.maxFragments = maxFragments;
        this.gate = gate;
        this.cancelled = cancelled;
    }

    /**
     * Finds the traces that have a fragment in one of the first {@code targets} sources, and a
     * fragment in another source.
     *
     * @param maxFragments the search ends when more fragments have been found
     * @param gate is told of waits for reads, and of the memory for the result
     * @throws CancellationException once {@code cancelled} is true
     * @throws IOException if the thread is interrupted
     */
    public static Found find(
            List<FragmentSource> sources,
            int targets,
            long maxFragments,
            ReadThrottle gate,
            BooleanSupplier cancelled)
            throws IOException {
        return find(sources, targets, HashRange.ALL, maxFragments, gate, cancelled);
    }

    /** Finds split traces, but returns and counts only those in a hash range. */
    public static Found find(
            List<FragmentSource> sources,
            int targets,
            HashRange range,
            long maxFragments,
            ReadThrottle gate,
            BooleanSupplier cancelled)
            throws IOException {
        SplitTraceFinder finder = new SplitTraceFinder(range, maxFragments, gate, cancelled);
        for (int i = 0; i < sources.size(); i++) {
            finder.cursors.add(new SourceCursor(sources.get(i), i < targets));
        }
        if (sources.size() > 1) {
            finder.compare();
        }
        return finder.result();
    }

    private void compare() throws IOException {
        read(
                cursors,
                cursor -> {
                    cursor.runs = cursor.source.runs();
                    cursor.cached =
                            cursor.source instanceof BlockFragmentSource block
                                    ? block.shared()
                                    : SharedTraces.UNKNOWN;
                });
        List<SourceCursor> listed = chooseListed();
        while (fragments <= maxFragments) {
            while (listed.stream().anyMatch(cursor -> cursor.needsRuns(1))) {
                readAhead();
            }
            List<SourceCursor> open =
                    listed.stream().filter(cursor -> !cursor.ids.isEmpty()).toList();
            if (open.isEmpty()) {
                read(failures.isEmpty() && keepsPairs ? listed : List.of(), this::remember);
                return;
            }
            compareRange(open);
        }
    }

    /**
     * Reads further runs of all sources that have fewer than two in memory. Ids are spread evenly,
     * so when one source needs its next run, the others soon will.
     */
    private void readAhead() throws IOException {
        read(
                cursors.stream().filter(cursor -> cursor.needsRuns(2)).toList(),
                cursor -> {
                    if (cursor.isListed()) {
                        readRuns(cursor, cursor.source::ids).stream()
                                .filter(run -> !run.isEmpty())
                                .forEach(cursor.ids::add);
                    } else {
                        cursor.fingerprints.addAll(readRuns(cursor, cursor.source::fingerprints));
                    }
                });
    }

    private interface RunReader<T> {
        T read(int run) throws IOException;
    }

    private <T> Collection<T> readRuns(SourceCursor cursor, RunReader<T> reader)
            throws IOException {
        int end =
                Math.min(
                        cursor.runs,
                        cursor.nextRun + Math.ceilDiv(CONCURRENT_READS / 2, cursors.size()));
        Map<Integer, T> runs = new ConcurrentSkipListMap<>();
        Concurrently.forEach(
                IntStream.range(cursor.nextRun, end).boxed().toList(),
                CONCURRENT_READS,
                run -> runs.put(run, reader.read(run)));
        cursor.nextRun = end;
        return runs.values();
    }

    /**
     * Adds the cached results, and chooses the sources to list: at least one of each pair that
     * includes a target and has no cached result.
     */
    private List<SourceCursor> chooseListed() {
        List<SourceCursor> cheapest =
                cursors.stream()
                        .sorted(
                                Comparator.comparing((SourceCursor cursor) ->
                                                !cursor.isTarget && cursor.block().isPresent())
                                        .thenComparingLong(SourceCursor::listingCost))
                        .toList();
        List<SourceCursor> listed = new ArrayList<>();
        for (int i = 0; i < cheapest.size(); i++) {
            SourceCursor cursor = cheapest.get(i);
            for (SourceCursor other : cheapest.subList(i + 1, cheapest.size())) {
                if (cursor.isTarget || other.isTarget) {
                    Optional<TraceIds> known =
                            cursor.cachedWith(other).or(() -> other.cachedWith(cursor));
                    known.ifPresent(traces -> add(cursor, other, traces));
                    // If a new block is next to targets with cached results, only the new block is
                    // listed.
                    SourceCursor chosen =
                            cursor.cached.compared().isEmpty() || !other.cached.compared().isEmpty()
                                    ? cursor
                                    : other;
                    if (known.isEmpty() && !cursor.isListed() && !other.isListed()) {
                        chosen.rank = listed.size();
                        listed.add(chosen);
                    }
                }
            }
        }
        return listed;
    }

    /** Compares the next range of ids: the lowest ids that the open listed sources have left. */
    private void compareRange(List<SourceCursor> open) throws IOException {
        double total =
                open.stream()
                        .mapToDouble(cursor -> (double) cursor.runs * cursor.ids.element().size())
                        .sum();
        TraceId last =
                open.stream()
                        .map(cursor -> {
                            TraceIds run = cursor.ids.element();
                            int share = (int) (TABLE_IDS / total * cursor.runs * run.size());
                            return run.get(
                                    Math.min(
                                            run.size() - 1,
                                            cursor.position + Math.max(LEAST_SHARE, share)));
                        })
                        .min(Comparator.naturalOrder())
                        .orElseThrow();
        Map<SourceCursor, TraceIds> taken = new LinkedHashMap<>();
        open.forEach(cursor -> taken.put(cursor, cursor.takeUpTo(last)));
        taken.values().removeIf(TraceIds::isEmpty);
        List<SourceCursor> owners = List.copyOf(taken.keySet());
        TraceIdHashTable table = new TraceIdHashTable(List.copyOf(taken.values()));
        taken.forEach((cursor, ids) -> probe(table, owners, cursor, new TraceIdFingerprints(ids)));
        for (SourceCursor cursor : cursors) {
            while (!cursor.isListed() && (cursor.needsRuns(1) || !cursor.fingerprints.isEmpty())) {
                if (cursor.fingerprints.isEmpty()) {
                    readAhead();
                    continue;
                }
                probe(table, owners, cursor, cursor.fingerprints.element());
                if (!cursor.fingerprints.element().endsBy(last)) {
                    break;
                }
                cursor.fingerprints.remove();
            }
        }
    }

    private void probe(
            TraceIdHashTable table,
            List<SourceCursor> owners,
            SourceCursor other,
            TraceIdFingerprints fingerprints) {
        Map<SourceCursor, List<TraceId>> found = new HashMap<>();
        table.probe(
                fingerprints,
                run -> owners.get(run).rank < other.rank,
                (run, id) ->
                        found.computeIfAbsent(owners.get(run), _ -> new ArrayList<>()).add(id));
        found.forEach((cursor, ids) -> {
            TraceIds traces = TraceIds.of(ids);
            add(cursor, other, traces);
            keepPair(cursor, other, traces);
        });
    }

    private void add(SourceCursor cursor, SourceCursor other, TraceIds shared) {
        TraceIds traces = range.select(shared);
        if (traces.isEmpty() || !(cursor.isTarget || other.isTarget)) {
            return;
        }
        for (SourceCursor holder : List.of(cursor, other)) {
            holder.unmerged.add(traces);
            holder.unmergedIds += traces.size();
            if (holder.unmergedIds >= holder.split.size()) {
                merge(holder);
            }
        }
    }

    private void merge(SourceCursor cursor) {
        TraceIds before = cursor.split;
        cursor.split = before.union(TraceIds.union(cursor.unmerged));
        cursor.unmerged.clear();
        cursor.unmergedIds = 0;
        fragments += cursor.split.size() - before.size();
        gate.beforeDecode(cursor.split.memoryBytes() - before.memoryBytes());
    }

    private void keepPair(SourceCursor cursor, SourceCursor other, TraceIds traces) {
        pairedIds += traces.size();
        keepsPairs &= pairedIds <= Math.max(FEW_PAIRED_IDS, MAX_PAIRS_PER_PART * fragments);
        if (keepsPairs) {
            cursor.shared.computeIfAbsent(other, _ -> new ArrayList<>()).add(traces);
            gate.beforeDecode(SET_BYTES + traces.memoryBytes());
        }
    }

    private void remember(SourceCursor listed) throws IOException {
        if (listed.source instanceof BlockFragmentSource source) {
            Map<BlockIdentity, TraceIds> byBlock = new HashMap<>();
            Set<BlockIdentity> compared = new HashSet<>();
            for (SourceCursor other : cursors) {
                if (other.rank > listed.rank && other.source instanceof BlockFragmentSource block) {
                    compared.add(block.meta().identity());
                    if (listed.shared.containsKey(other)) {
                        byBlock.put(
                                block.meta().identity(), TraceIds.union(listed.shared.get(other)));
                    }
                }
            }
            source.remember(listed.cached.plus(new SharedTraces(compared, byBlock)));
        }
    }

    /**
     * Runs a read for each of some sources in parallel. A source that fails is recorded in {@link
     * #failures}, and is not read again.
     */
    private void read(List<SourceCursor> some, Concurrently.Work<SourceCursor> work)
            throws IOException {
        if (cancelled.getAsBoolean()) {
            throw new CancellationException("the search for split traces was cancelled");
        }
        gate.beforeRead(0);
        Concurrently.forEach(
                some,
                CONCURRENT_READS,
                cursor -> {
                    try {
                        if (!cursor.hasFailed) {
                            work.run(cursor);
                        }
                    } catch (IOException | UncheckedIOException e) {
                        cursor.hasFailed = true;
                        failures.add(e);
                    }
                });
        gate.afterRead();
    }

    private Found result() {
        cursors.forEach(this::merge);
        List<TraceIds> bySource = cursors.stream().map(cursor -> cursor.split).toList();
        boolean isCut = fragments > maxFragments;
        return new Found(
                isCut ? Collections.nCopies(cursors.size(), TraceIds.NONE) : bySource,
                isCut,
                failures);
    }
}
