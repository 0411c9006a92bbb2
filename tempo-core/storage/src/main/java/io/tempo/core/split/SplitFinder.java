package io.tempo.core.split;

import io.tempo.core.block.BlockIdentity;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadGate;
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
 * Finds the traces that have parts in several places. Two blocks are compared once, and the result
 * is cached ({@link SharedTraces}). The ids of the other places are <em>listed</em>: range by range
 * they fill a hash table, which is probed with the {@link Fingerprints} of all places. Each run of
 * ids is read once, and a few of each place are in memory at a time. For one use by one thread.
 */
public final class SplitFinder {

    /** A table has about so many ids, and fits the processor's cache. */
    private static final int TABLE_IDS = 32_768;

    /** Of a table, for a small place. Fewer ids would often end the range early. */
    private static final int LEAST_SHARE = 256;

    private static final int SET_BYTES = 48;

    /**
     * The pairs of a long trace grow with the square of its parts. They are kept for the cache only
     * up to so many ids for each part, or {@link #FEW_PAIRED_IDS} in all.
     */
    private static final int MAX_PAIRS_PER_PART = 4;

    private static final int FEW_PAIRED_IDS = 250_000;

    private static final int CONCURRENT_READS = 32;

    private final List<Side> sides = new ArrayList<>();
    private final long maxFragments;
    private final ReadGate gate;
    private final BooleanSupplier cancelled;
    private final List<Exception> failures = new CopyOnWriteArrayList<>();
    private long fragments;
    private long pairedIds;
    private boolean keepsPairs = true;

    /**
     * The split traces.
     *
     * @param bySource those of each place, in the order of the places
     * @param isCut whether the limit was reached, so that no traces are named
     * @param failures of places that could not be read, whose parts may be missing
     */
    public record Found(List<TraceIds> bySource, boolean isCut, List<Exception> failures) {}

    /** A place, and what is known of it. */
    private static final class Side {
        final FragmentSource source;
        final boolean isTarget;
        int runs;
        int nextRun;

        /** The runs that were read and not yet compared: ids if it is listed, else fingerprints. */
        final Deque<TraceIds> ids = new ArrayDeque<>();

        final Deque<Fingerprints> fingerprints = new ArrayDeque<>();

        /** In the first of {@link #ids}. */
        int position;

        /** For the cache: the traces that it shares with each side of a higher rank. */
        final Map<Side, List<TraceIds>> shared = new HashMap<>();

        /** Its split traces, and further sets that are not merged into them yet. */
        TraceIds split = TraceIds.NONE;

        final List<TraceIds> unmerged = new ArrayList<>();
        long unmergedIds;

        SharedTraces cached = SharedTraces.UNKNOWN;

        /** Its position among the listed sides, each of which is compared with the later ones. */
        int rank = Integer.MAX_VALUE;

        volatile boolean hasFailed;

        Side(FragmentSource source, boolean isTarget) {
            this.source = source;
            this.isTarget = isTarget;
        }

        boolean isListed() {
            return rank < Integer.MAX_VALUE;
        }

        /** Whether it has fewer runs in memory than these, and more to read. */
        boolean needsRuns(int count) {
            return ids.size() + fingerprints.size() < count && nextRun < runs && !hasFailed;
        }

        /** Removes and returns the ids up to one, which is in the first run or before it. */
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

        Optional<TraceIds> cachedWith(Side other) {
            return other.block().flatMap(block -> cached.with(block.identity()));
        }

        /** Places that are no blocks come first, then small blocks that were never listed. */
        long listingCost() {
            return block().map(
                            block ->
                                    block.totalObjects()
                                            + (cached.compared().isEmpty() ? 0 : 1L << 40))
                    .orElse(0L);
        }
    }

    private SplitFinder(long maxFragments, ReadGate gate, BooleanSupplier cancelled) {
        this.maxFragments = maxFragments;
        this.gate = gate;
        this.cancelled = cancelled;
    }

    /**
     * Finds the traces that have a part in one of the first {@code targets} places, and in another.
     *
     * @param maxFragments the search ends when more parts have been found
     * @param gate is told of waits for reads, and of the memory for the result
     * @throws CancellationException once {@code cancelled} is true
     * @throws IOException if the thread is interrupted
     */
    public static Found find(
            List<FragmentSource> sources,
            int targets,
            long maxFragments,
            ReadGate gate,
            BooleanSupplier cancelled)
            throws IOException {
        SplitFinder finder = new SplitFinder(maxFragments, gate, cancelled);
        for (int i = 0; i < sources.size(); i++) {
            finder.sides.add(new Side(sources.get(i), i < targets));
        }
        if (sources.size() > 1) {
            finder.compare();
        }
        return finder.result();
    }

    private void compare() throws IOException {
        read(
                sides,
                side -> {
                    side.runs = side.source.runs();
                    side.cached =
                            side.source instanceof BlockFragmentSource block
                                    ? block.shared()
                                    : SharedTraces.UNKNOWN;
                });
        List<Side> listed = chooseListed();
        while (fragments <= maxFragments) {
            while (listed.stream().anyMatch(side -> side.needsRuns(1))) {
                readAhead();
            }
            List<Side> open = listed.stream().filter(side -> !side.ids.isEmpty()).toList();
            if (open.isEmpty()) {
                read(failures.isEmpty() && keepsPairs ? listed : List.of(), this::remember);
                return;
            }
            compareRange(open);
        }
    }

    /** Ids are spread evenly, so when one place needs its next run, others soon will. */
    private void readAhead() throws IOException {
        read(
                sides.stream().filter(side -> side.needsRuns(2)).toList(),
                side -> {
                    if (side.isListed()) {
                        readRuns(side, side.source::ids).stream()
                                .filter(run -> !run.isEmpty())
                                .forEach(side.ids::add);
                    } else {
                        side.fingerprints.addAll(readRuns(side, side.source::fingerprints));
                    }
                });
    }

    private interface RunReader<T> {
        T read(int run) throws IOException;
    }

    private <T> Collection<T> readRuns(Side side, RunReader<T> reader) throws IOException {
        int end =
                Math.min(
                        side.runs, side.nextRun + Math.ceilDiv(CONCURRENT_READS / 2, sides.size()));
        Map<Integer, T> runs = new ConcurrentSkipListMap<>();
        Concurrently.forEach(
                IntStream.range(side.nextRun, end).boxed().toList(),
                CONCURRENT_READS,
                run -> runs.put(run, reader.read(run)));
        side.nextRun = end;
        return runs.values();
    }

    /** Takes what is cached, and lists one side of each other pair that matters. */
    private List<Side> chooseListed() {
        List<Side> cheapest =
                sides.stream()
                        .sorted(
                                Comparator.comparing(
                                                (Side side) ->
                                                        !side.isTarget && side.block().isPresent())
                                        .thenComparingLong(Side::listingCost))
                        .toList();
        List<Side> listed = new ArrayList<>();
        for (int i = 0; i < cheapest.size(); i++) {
            Side side = cheapest.get(i);
            for (Side other : cheapest.subList(i + 1, cheapest.size())) {
                if (side.isTarget || other.isTarget) {
                    Optional<TraceIds> known =
                            side.cachedWith(other).or(() -> other.cachedWith(side));
                    known.ifPresent(traces -> add(side, other, traces));
                    // A new neighbour of old targets is listed once, instead of each of them.
                    Side chosen =
                            side.cached.compared().isEmpty() || !other.cached.compared().isEmpty()
                                    ? side
                                    : other;
                    if (known.isEmpty() && !side.isListed() && !other.isListed()) {
                        chosen.rank = listed.size();
                        listed.add(chosen);
                    }
                }
            }
        }
        return listed;
    }

    /** Compares the lowest ids that some listed sides have left. */
    private void compareRange(List<Side> open) throws IOException {
        double total =
                open.stream()
                        .mapToDouble(side -> (double) side.runs * side.ids.element().size())
                        .sum();
        TraceId last =
                open.stream()
                        .map(
                                side -> {
                                    TraceIds run = side.ids.element();
                                    int share = (int) (TABLE_IDS / total * side.runs * run.size());
                                    return run.get(
                                            Math.min(
                                                    run.size() - 1,
                                                    side.position + Math.max(LEAST_SHARE, share)));
                                })
                        .min(Comparator.naturalOrder())
                        .orElseThrow();
        Map<Side, TraceIds> taken = new LinkedHashMap<>();
        open.forEach(side -> taken.put(side, side.takeUpTo(last)));
        taken.values().removeIf(TraceIds::isEmpty);
        List<Side> owners = List.copyOf(taken.keySet());
        IdTable table = new IdTable(List.copyOf(taken.values()));
        taken.forEach((side, ids) -> probe(table, owners, side, new Fingerprints(ids)));
        for (Side side : sides) {
            while (!side.isListed() && (side.needsRuns(1) || !side.fingerprints.isEmpty())) {
                if (side.fingerprints.isEmpty()) {
                    readAhead();
                    continue;
                }
                probe(table, owners, side, side.fingerprints.element());
                if (!side.fingerprints.element().endsBy(last)) {
                    break;
                }
                side.fingerprints.remove();
            }
        }
    }

    private void probe(IdTable table, List<Side> owners, Side other, Fingerprints fingerprints) {
        Map<Side, List<TraceId>> found = new HashMap<>();
        table.probe(
                fingerprints,
                run -> owners.get(run).rank < other.rank,
                (run, id) ->
                        found.computeIfAbsent(owners.get(run), _ -> new ArrayList<>()).add(id));
        found.forEach(
                (side, ids) -> {
                    TraceIds traces = TraceIds.of(ids);
                    add(side, other, traces);
                    keepPair(side, other, traces);
                });
    }

    private void add(Side side, Side other, TraceIds traces) {
        if (traces.isEmpty() || !(side.isTarget || other.isTarget)) {
            return;
        }
        for (Side holder : List.of(side, other)) {
            holder.unmerged.add(traces);
            holder.unmergedIds += traces.size();
            if (holder.unmergedIds >= holder.split.size()) {
                merge(holder);
            }
        }
    }

    private void merge(Side side) {
        TraceIds before = side.split;
        side.split = before.union(TraceIds.union(side.unmerged));
        side.unmerged.clear();
        side.unmergedIds = 0;
        fragments += side.split.size() - before.size();
        gate.beforeDecode(side.split.memoryBytes() - before.memoryBytes());
    }

    private void keepPair(Side side, Side other, TraceIds traces) {
        pairedIds += traces.size();
        keepsPairs &= pairedIds <= Math.max(FEW_PAIRED_IDS, MAX_PAIRS_PER_PART * fragments);
        if (keepsPairs) {
            side.shared.computeIfAbsent(other, _ -> new ArrayList<>()).add(traces);
            gate.beforeDecode(SET_BYTES + traces.memoryBytes());
        }
    }

    private void remember(Side listed) throws IOException {
        if (listed.source instanceof BlockFragmentSource source) {
            Map<BlockIdentity, TraceIds> byBlock = new HashMap<>();
            Set<BlockIdentity> compared = new HashSet<>();
            for (Side other : sides) {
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

    /** Reads side by side. A place that fails is noted, and not read again. */
    private void read(List<Side> some, Concurrently.Work<Side> work) throws IOException {
        if (cancelled.getAsBoolean()) {
            throw new CancellationException("the search for split traces was cancelled");
        }
        gate.beforeRead(0);
        Concurrently.forEach(
                some,
                CONCURRENT_READS,
                side -> {
                    try {
                        if (!side.hasFailed) {
                            work.run(side);
                        }
                    } catch (IOException | UncheckedIOException e) {
                        side.hasFailed = true;
                        failures.add(e);
                    }
                });
        gate.afterRead();
    }

    private Found result() {
        sides.forEach(this::merge);
        List<TraceIds> bySource = sides.stream().map(side -> side.split).toList();
        boolean isCut = fragments > maxFragments;
        return new Found(
                isCut ? Collections.nCopies(sides.size(), TraceIds.NONE) : bySource,
                isCut,
                failures);
    }
}
