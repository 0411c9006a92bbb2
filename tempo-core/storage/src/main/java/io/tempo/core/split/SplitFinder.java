package io.tempo.core.split;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadGate;
import io.tempo.core.storage.Concurrently;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Finds the traces that have parts in several places. Two blocks are compared once, and the result
 * is cached ({@link SharedTraces}). The ids of the other places are <em>listed</em> in hash tables
 * of a bounded size, which are probed with the {@link Fingerprints} of all places. For one use by
 * one thread.
 */
public final class SplitFinder {

    /** A table is full with so many ids. */
    private static final int TABLE_IDS = 300_000;

    /** Heap bytes that a search takes beside its result, about. */
    public static final long MEMORY_BYTES = 2L * TABLE_IDS * IdTable.ID_BYTES;

    private static final int CONCURRENT_READS = 32;

    private final List<Side> sides = new ArrayList<>();
    private final long maxParts;
    private final ReadGate gate;
    private final BooleanSupplier cancelled;
    private final List<Exception> failures = new CopyOnWriteArrayList<>();
    private long parts;

    /**
     * The split traces.
     *
     * @param byPlace those of each place, in the order of the places
     * @param isCut whether the limit was reached, so that no traces are named
     * @param failures of places that could not be read, whose parts may be missing
     */
    public record Found(List<TraceIds> byPlace, boolean isCut, List<Exception> failures) {}

    /** A place, and what is known of it. */
    private static final class Side {
        final Place place;
        final boolean isTarget;
        final List<Run> runs = new ArrayList<>();

        /** The traces that it shares with each other side; each pair is in one of the two. */
        final Map<Side, TraceIds> shared = new HashMap<>();

        SharedTraces cached = SharedTraces.UNKNOWN;

        /** Its position among the listed sides, each of which is compared with the later ones. */
        int rank = Integer.MAX_VALUE;

        volatile boolean hasFailed;

        Side(Place place, boolean isTarget) {
            this.place = place;
            this.isTarget = isTarget;
        }

        boolean isListed() {
            return rank < Integer.MAX_VALUE;
        }

        Optional<BlockMeta> block() {
            return place instanceof BlockPlace block ? Optional.of(block.meta()) : Optional.empty();
        }

        Optional<TraceIds> cachedWith(Side other) {
            return other.block().flatMap(block -> cached.with(block.blockId()));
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

    private static final class Run {
        final Side side;
        final int number;

        /** Its first id and its last; null until they were read. */
        volatile TraceIds ends;

        Run(Side side, int number) {
            this.side = side;
            this.number = number;
        }

        long expectedIds() {
            return side.block().map(BlockMeta::totalObjects).orElse(0L) / side.runs.size();
        }
    }

    private SplitFinder(long maxParts, ReadGate gate, BooleanSupplier cancelled) {
        this.maxParts = maxParts;
        this.gate = gate;
        this.cancelled = cancelled;
    }

    /**
     * Finds the traces that have a part in one of the first {@code targets} places, and in another.
     *
     * @param maxParts the search ends when more parts have been found
     * @param gate is told of waits for reads
     * @throws CancellationException once {@code cancelled} is true
     * @throws IOException if the thread is interrupted
     */
    public static Found find(
            List<Place> places,
            int targets,
            long maxParts,
            ReadGate gate,
            BooleanSupplier cancelled)
            throws IOException {
        SplitFinder finder = new SplitFinder(maxParts, gate, cancelled);
        for (int i = 0; i < places.size(); i++) {
            finder.sides.add(new Side(places.get(i), i < targets));
        }
        if (places.size() > 1) {
            finder.compare();
        }
        return finder.result();
    }

    private void compare() throws IOException {
        read(
                sides,
                side -> side,
                side -> {
                    IntStream.range(0, side.place.runs())
                            .forEach(run -> side.runs.add(new Run(side, run)));
                    side.cached =
                            side.place instanceof BlockPlace block
                                    ? block.shared()
                                    : SharedTraces.UNKNOWN;
                });
        List<Side> listed = chooseListed();
        // Ids are spread evenly, so a table then has a range of them, and few runs overlap it.
        List<Run> runs =
                listed.stream()
                        .flatMap(side -> side.runs.stream())
                        .sorted(
                                Comparator.comparingDouble(
                                        run -> (double) run.number / run.side.runs.size()))
                        .toList();
        for (List<Run> batch : batches(runs, TABLE_IDS)) {
            probe(batch);
            if (parts > maxParts) {
                return;
            }
        }
        if (failures.isEmpty()) {
            read(listed, side -> side, this::remember);
        }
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

    private static List<List<Run>> batches(List<Run> runs, long maxIds) {
        List<List<Run>> batches = new ArrayList<>();
        long ids = maxIds;
        for (Run run : runs) {
            if (ids >= maxIds) {
                batches.add(new ArrayList<>());
                ids = 0;
            }
            batches.getLast().add(run);
            ids += run.expectedIds();
        }
        return batches;
    }

    private void probe(List<Run> batch) throws IOException {
        Map<Run, TraceIds> ids = new ConcurrentHashMap<>();
        read(batch, run -> run.side, run -> ids.put(run, run.side.place.ids(run.number)));
        List<Run> listed =
                batch.stream()
                        .filter(run -> !ids.getOrDefault(run, TraceIds.NONE).isEmpty())
                        .toList();
        IdTable table = new IdTable(listed.stream().map(ids::get).toList());
        int first = listed.stream().mapToInt(run -> run.side.rank).min().orElse(Integer.MAX_VALUE);
        List<Run> others =
                sides.stream()
                        .filter(side -> side.rank > first)
                        .flatMap(side -> side.runs.stream())
                        .filter(run -> run.ends == null || table.overlaps(run.ends))
                        .toList();
        for (List<Run> some : batches(others, 2 * TABLE_IDS)) {
            Map<Run, Fingerprints> read = new ConcurrentHashMap<>();
            read(
                    some,
                    run -> run.side,
                    run ->
                            read.put(
                                    run,
                                    ids.containsKey(run) && run.side.block().isEmpty()
                                            ? new Fingerprints(ids.get(run))
                                            : run.side.place.fingerprints(run.number)));
            read.forEach(
                    (run, fingerprints) -> {
                        run.ends = fingerprints.ends();
                        Map<Side, List<TraceId>> found = new HashMap<>();
                        table.probe(
                                fingerprints,
                                own -> listed.get(own).side.rank < run.side.rank,
                                (own, id) ->
                                        found.computeIfAbsent(
                                                        listed.get(own).side,
                                                        _ -> new ArrayList<>())
                                                .add(id));
                        found.forEach((side, traces) -> add(side, run.side, TraceIds.of(traces)));
                    });
        }
    }

    private void add(Side side, Side other, TraceIds traces) {
        if (!traces.isEmpty()) {
            side.shared.merge(other, traces, (a, b) -> a.union(b));
            parts += traces.size();
        }
    }

    private void remember(Side listed) throws IOException {
        if (listed.place instanceof BlockPlace place) {
            Map<UUID, TraceIds> byBlock = new HashMap<>();
            Set<UUID> compared = new HashSet<>();
            for (Side other : sides) {
                if (other.rank > listed.rank && other.place instanceof BlockPlace block) {
                    compared.add(block.meta().blockId());
                    byBlock.compute(block.meta().blockId(), (_, _) -> listed.shared.get(other));
                }
            }
            place.remember(listed.cached.plus(new SharedTraces(compared, byBlock)));
        }
    }

    /** Reads side by side. A place that fails is noted, and not read again. */
    private <T> void read(List<T> items, Function<T, Side> sideOf, Concurrently.Work<T> work)
            throws IOException {
        if (cancelled.getAsBoolean()) {
            throw new CancellationException("the search for split traces was cancelled");
        }
        gate.beforeRead(0);
        Concurrently.forEach(
                items,
                CONCURRENT_READS,
                item -> {
                    Side side = sideOf.apply(item);
                    try {
                        if (!side.hasFailed) {
                            work.run(item);
                        }
                    } catch (IOException | UncheckedIOException e) {
                        side.hasFailed = true;
                        failures.add(e);
                    }
                });
        gate.afterRead();
    }

    private Found result() {
        Map<Side, List<TraceIds>> found = new HashMap<>();
        sides.forEach(side -> found.put(side, new ArrayList<>()));
        for (Side side : sides) {
            side.shared.forEach(
                    (other, traces) -> {
                        if (side.isTarget || other.isTarget) {
                            found.get(side).add(traces);
                            found.get(other).add(traces);
                        }
                    });
        }
        List<TraceIds> byPlace =
                sides.stream().map(side -> TraceIds.union(found.get(side))).toList();
        boolean isCut =
                parts > maxParts || byPlace.stream().mapToLong(TraceIds::size).sum() > maxParts;
        return new Found(
                isCut ? Collections.nCopies(sides.size(), TraceIds.NONE) : byPlace,
                isCut,
                failures);
    }
}
