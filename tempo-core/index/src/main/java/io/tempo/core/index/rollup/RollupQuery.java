package io.tempo.core.index.rollup;

import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.rollup.RollupFunctionReader.Use;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.metrics.Aggregation;
import io.tempo.core.traceql.metrics.MetricsPlan;
import io.tempo.core.traceql.metrics.PartialSeries;
import io.tempo.core.traceql.metrics.PreaggregatedInput;
import io.tempo.core.traceql.metrics.TimeAxis;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A metrics query that rollups can answer. Immutable; thread-safe. */
public final class RollupQuery {

    /** A batch takes no more rollups once it exceeds this size. */
    private static final int BATCH_BYTES = RollupReader.READ_BYTES;

    private final MetricsPlan plan;
    private final List<RollupViewQuery> functions;

    /** Whether a block must be scanned if its rollup has too few exemplars. */
    private final boolean needsExemplars;

    private RollupQuery(MetricsPlan plan, List<RollupViewQuery> functions, boolean needsExemplars) {
        this.plan = plan;
        this.functions = functions;
        this.needsExemplars = needsExemplars;
    }

    /** Plans a metrics query; empty if rollups cannot answer it. */
    public static Optional<RollupQuery> of(MetricsPlan plan) {
        List<Aggregation> all = plan.aggregations();
        List<RollupViewQuery> functions =
                all.stream().flatMap(a -> RollupViewQuery.of(a).stream()).toList();
        boolean needsExemplars = functions.stream().anyMatch(RollupViewQuery::hasExemplars);
        return all.isEmpty()
                        || functions.size() < all.size()
                        || plan.filters().stream().anyMatch(QueryPlan::seesRecords)
                ? Optional.empty()
                : Optional.of(new RollupQuery(plan, functions, needsExemplars));
    }

    /**
     * Returns a variant of this query that accepts whatever exemplars a rollup has, even none. The
     * result is empty if this query already accepts them.
     */
    public Optional<RollupQuery> withAnyExemplars() {
        return needsExemplars
                ? Optional.of(new RollupQuery(plan, functions, false))
                : Optional.empty();
    }

    /**
     * The partial result of a batch.
     *
     * @param members the blocks that it covers, by their position in the index file
     */
    public record Answer(PartialSeries series, BitSet members) {}

    /**
     * Plans the reads of an index file. Blocks that no batch's {@link Answer} covers must be
     * scanned.
     *
     * @param members the blocks that the query covers
     * @throws IOException if the file is missing or damaged
     */
    public List<Batch> plan(IndexFile file, BitSet members) throws IOException {
        List<Batch> batches = new ArrayList<>();
        if (members.isEmpty() || !RollupPart.isIn(file)) {
            return batches;
        }
        BitSet left = (BitSet) members.clone();
        BitSet withExemplars = new BitSet();
        // A short time range needs denser exemplars than sums have.
        if (functions.stream().allMatch(f -> !f.hasExemplars() || f.exemplars().isAligned())) {
            planSums(file, left, withExemplars, batches);
        }
        RollupReader own = RollupReader.ofMembers(file);
        own.prefetchDirectories(left);
        for (int m = left.nextSetBit(0); m >= 0; m = left.nextSetBit(m + 1)) {
            add(own, new Source(m, m, m + 1, withExemplars.get(m) ? Use.COUNTS : Use.ALL), batches);
        }
        return batches;
    }

    /**
     * Plans the reads of the longest usable sums, and removes their blocks from {@code left}.
     *
     * @param withExemplars receives the blocks that take only their exemplars from a sum, because
     *     its counts do not fit the steps. That saves reading their own exemplars, which are much
     *     larger than their counts
     */
    private void planSums(IndexFile file, BitSet left, BitSet withExemplars, List<Batch> batches)
            throws IOException {
        SummedRollups sums = SummedRollups.of(file);
        RollupReader rollups = sums.rollups(file);
        BitSet asked = (BitSet) left.clone();
        for (int level = 0; level < sums.levels(); level++) {
            BitSet usable = sums.matching(level, run -> run.isWithin(left));
            left.andNot(add(rollups, sums, usable, Use.ALL, batches));
        }
        if (functions.stream().anyMatch(RollupViewQuery::hasExemplars)) {
            BitSet lacking = (BitSet) left.clone();
            for (int level = sums.levels() - 1; level >= 0; level--) {
                BitSet usable =
                        sums.matching(level, run -> run.isWithin(asked) && run.overlaps(lacking));
                withExemplars.or(add(rollups, sums, usable, Use.EXEMPLARS, batches));
                lacking.andNot(withExemplars);
            }
        }
    }

    /**
     * Adds each given sum that can answer the query to the batches, and returns the blocks covered.
     */
    private BitSet add(
            RollupReader rollups, SummedRollups sums, BitSet numbers, Use use, List<Batch> batches)
            throws IOException {
        BitSet members = new BitSet();
        rollups.prefetchDirectories(numbers);
        for (int s = numbers.nextSetBit(0); s >= 0; s = numbers.nextSetBit(s + 1)) {
            SummedRollups.Run run = sums.runs().get(s);
            if (add(rollups, new Source(s, run.from(), run.to(), use), batches)) {
                members.set(run.from(), run.to());
            }
        }
        return members;
    }

    /** A rollup's position in its part, and the blocks {@code [from, to)} that it covers. */
    private record Source(int number, int from, int to, Use use) {}

    /** Adds a rollup to the batches; false if it cannot answer. */
    private boolean add(RollupReader rollups, Source source, List<Batch> batches)
            throws IOException {
        Optional<List<RollupFunctionReader>> readings = readings(rollups, source);
        if (readings.isPresent()) {
            if (batches.isEmpty()
                    || !batches.getLast().rollups.equals(rollups)
                    || batches.getLast().neededBytes > BATCH_BYTES) {
                batches.add(new Batch(rollups));
            }
            batches.getLast().add(source, readings.get());
        }
        return readings.isPresent();
    }

    /**
     * Plans one read per function. Returns an empty list if the rollup has no spans in the time
     * range, and nothing if it cannot answer.
     */
    private Optional<List<RollupFunctionReader>> readings(RollupReader rollups, Source source)
            throws IOException {
        if (!rollups.has(source.number)) {
            return Optional.empty();
        }
        RollupDirectory directory = rollups.directory(source.number);
        if (plan.extrapolates()
                && directory.views().values().stream().noneMatch(RollupGroups::hasWeights)
                && mayHaveThresholds(rollups.file(), source)) {
            return Optional.empty();
        }
        TimeAxis axis = plan.request().axis();
        if (!directory.timeline().overlaps(axis.startNanos(), axis.endNanos())) {
            return Optional.of(List.of());
        }
        List<RollupFunctionReader> readings = new ArrayList<>();
        for (RollupViewQuery function : functions) {
            RollupFunctionReader.plan(function, axis, rollups, source.number, directory, source.use)
                    .filter(reading -> !needsExemplars || !reading.lacksExemplars())
                    .ifPresent(readings::add);
        }
        return readings.size() == functions.size() && directory.timeline().isRegular(axis)
                ? Optional.of(readings)
                : Optional.empty();
    }

    /**
     * Whether the blocks may have sampling thresholds, which a rollup without weights would ignore.
     */
    private static boolean mayHaveThresholds(IndexFile file, Source source) throws IOException {
        BitSet rowGroups = new BitSet();
        rowGroups.set(
                file.members().get(source.from).firstRowGroup(),
                file.members().get(source.to - 1).endRowGroup());
        return !new IndexSearch(file)
                .matching(rowGroups, IndexSearch.Window.NONE, new IndexPredicate.HasThreshold())
                .isEmpty();
    }

    /**
     * Rollups of one file that are read together. A batch does not retain their directories, since
     * a query may plan thousands. Not thread-safe.
     */
    public final class Batch {
        private final RollupReader rollups;
        private final List<Source> sources = new ArrayList<>();
        private final BitSet needed = new BitSet();
        private long neededBytes;

        private Batch(RollupReader rollups) {
            this.rollups = rollups;
        }

        private void add(Source source, List<RollupFunctionReader> readings) {
            sources.add(source);
            for (RollupFunctionReader reading : readings) {
                for (int page : reading.pages()) {
                    if (!needed.get(page)) {
                        neededBytes += rollups.file().pageBytes(rollups.sections(), page);
                        needed.set(page);
                    }
                }
            }
        }

        /** The estimated heap bytes that {@link #read} needs, excluding the result. */
        public long memoryBytes() {
            return 2 * (neededBytes + RollupReader.BYTES_WORTH_A_READ);
        }

        /**
         * Reads the pages and adds them up.
         *
         * @throws IOException if the file is missing or damaged
         * @throws io.tempo.core.traceql.metrics.SeriesLimitException as a scan does
         */
        public Answer read() throws IOException {
            Map<Integer, ByteBuffer> pages = rollups.read(needed, true);
            BitSet numbers = new BitSet();
            sources.forEach(source -> numbers.set(source.number));
            rollups.prefetchDirectories(numbers);
            PartialSeries series = plan.empty();
            List<PreaggregatedInput> inputs = new ArrayList<>();
            for (int f = 0; f < functions.size(); f++) {
                inputs.add(series.input(f, (int) Math.min(neededBytes, BATCH_BYTES)));
            }
            BitSet answered = new BitSet();
            for (Source source : sources) {
                List<RollupFunctionReader> readings = readings(rollups, source).orElseThrow();
                // Missing exemplars never justify scanning all blocks of a sum.
                boolean takesAny =
                        !needsExemplars
                                || source.use != Use.ALL
                                || rollups.sections().equals(SummedRollups.SECTIONS);
                boolean suffices = true;
                for (RollupFunctionReader reading : readings) {
                    suffices &= reading.chooseExemplars(pages) || takesAny;
                }
                for (int f = 0; suffices && f < readings.size(); f++) {
                    readings.get(f).addTo(inputs.get(f), pages);
                }
                if (suffices && source.use != Use.EXEMPLARS) {
                    answered.set(source.from, source.to);
                }
            }
            inputs.forEach(PreaggregatedInput::finish);
            return new Answer(series, answered);
        }
    }
}
