package io.tempo.core.index.rollup;

import static io.tempo.core.index.rollup.RollupPart.DIRECTORIES;
import static io.tempo.core.index.rollup.RollupPart.SECTIONS;

import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.search.Condition;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.traceql.metrics.Aggregation;
import io.tempo.core.traceql.metrics.MetricsPlan;
import io.tempo.core.traceql.metrics.PartialSeries;
import io.tempo.core.traceql.metrics.SeriesInput;
import io.tempo.core.traceql.metrics.TimeAxis;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A metrics query that rollups can answer. Immutable; thread-safe. */
public final class RollupQuery {

    /** A bucket sends about this much in the time that one more read takes. */
    private static final int BYTES_WORTH_A_READ = 512 << 10;

    /** Larger reads would push everything else out of the cache. */
    private static final int MAX_CACHED_BYTES = 2 << 20;

    /** A batch ends with the block that takes it beyond this. */
    private static final int BATCH_BYTES = 4 << 20;

    private final MetricsPlan plan;
    private final List<ViewQuery> functions;

    /** Whether a block is left to a scan if its rollup has too few exemplars. */
    private final boolean needsExemplars;

    private RollupQuery(MetricsPlan plan, List<ViewQuery> functions, boolean needsExemplars) {
        this.plan = plan;
        this.functions = functions;
        this.needsExemplars = needsExemplars;
    }

    /** Empty if the query needs something that no rollup has. */
    public static Optional<RollupQuery> of(MetricsPlan plan) {
        List<Aggregation> all = plan.aggregations();
        List<ViewQuery> functions = all.stream().flatMap(a -> ViewQuery.of(a).stream()).toList();
        boolean needsExemplars = functions.stream().anyMatch(ViewQuery::hasExemplars);
        return all.isEmpty() || functions.size() < all.size()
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
     * What some blocks contribute to the answer.
     *
     * @param members their numbers in the file
     */
    public record Answer(PartialSeries series, BitSet members) {}

    /**
     * Plans the reads of a file. Members that are in no batch, or not in its answer, need a scan.
     *
     * @param members the blocks that the query covers
     * @throws IOException if the file is missing or damaged
     */
    public List<Batch> plan(IndexFile file, BitSet members) throws IOException {
        List<Batch> batches = new ArrayList<>();
        if (members.isEmpty() || !RollupPart.isIn(file)) {
            return batches;
        }
        file.prefetch(DIRECTORIES, members.nextSetBit(0), members.length());
        for (int m = members.nextSetBit(0); m >= 0; m = members.nextSetBit(m + 1)) {
            Optional<List<RollupRead>> readings = readings(file, m);
            if (readings.isPresent()) {
                if (batches.isEmpty() || batches.getLast().neededBytes > BATCH_BYTES) {
                    batches.add(new Batch(file));
                }
                batches.getLast().add(m, readings.get());
            }
        }
        return batches;
    }

    /** One for each function, or none at all if the block has no spans on the axis. */
    private Optional<List<RollupRead>> readings(IndexFile file, int member) throws IOException {
        if (file.pageBytes(DIRECTORIES, member) == 0
                || (plan.extrapolates() && mayHaveThresholds(file, member))) {
            return Optional.empty();
        }
        Directory directory = file.decoded(DIRECTORIES, member, Directory.class, Directory::decode);
        TimeAxis axis = plan.request().axis();
        if (!directory.timeline().overlaps(axis.startNanos(), axis.endNanos())) {
            return Optional.of(List.of());
        }
        List<RollupRead> readings = new ArrayList<>();
        for (ViewQuery function : functions) {
            RollupRead.plan(function, axis, file, member, directory)
                    .filter(reading -> !needsExemplars || !reading.lacksExemplars())
                    .ifPresent(readings::add);
        }
        return readings.size() == functions.size() && directory.timeline().isRegular(axis)
                ? Optional.of(readings)
                : Optional.empty();
    }

    /** A rollup counts each span once. */
    private static boolean mayHaveThresholds(IndexFile file, int member) throws IOException {
        IndexFile.Member block = file.members().get(member);
        BitSet rowGroups = new BitSet();
        rowGroups.set(block.firstRowGroup(), block.endRowGroup());
        return !new IndexSearch(file)
                .matching(rowGroups, IndexSearch.Window.NONE, new Condition.HasThreshold())
                .isEmpty();
    }

    /** Blocks of one file whose pages are in memory together. For one thread. */
    public final class Batch {
        private final IndexFile file;
        private final List<Member> members = new ArrayList<>();
        private final BitSet needed = new BitSet();
        private long neededBytes;

        private record Member(int number, List<RollupRead> readings) {}

        private Batch(IndexFile file) {
            this.file = file;
        }

        private void add(int member, List<RollupRead> readings) {
            members.add(new Member(member, readings));
            for (RollupRead reading : readings) {
                for (int page : reading.pages()) {
                    neededBytes += needed.get(page) ? 0 : file.pageBytes(SECTIONS, page);
                    needed.set(page);
                }
            }
        }

        /** Heap bytes that {@link #read} takes beside the series, about. */
        public long memoryBytes() {
            return 2 * (neededBytes + BYTES_WORTH_A_READ);
        }

        /**
         * Reads the pages and adds them up.
         *
         * @throws IOException if the file is missing or damaged
         * @throws io.tempo.core.traceql.metrics.SeriesLimitException as a scan does
         */
        public Answer read() throws IOException {
            Map<Integer, ByteBuffer> pages = readPages();
            PartialSeries series = plan.empty();
            List<SeriesInput> inputs = new ArrayList<>();
            for (int f = 0; f < functions.size(); f++) {
                inputs.add(series.input(f, (int) Math.min(neededBytes, BATCH_BYTES)));
            }
            BitSet answered = new BitSet();
            for (Member member : members) {
                boolean suffices = true;
                for (RollupRead reading : member.readings) {
                    suffices &= reading.chooseExemplars(pages) || !needsExemplars;
                }
                for (int f = 0; suffices && f < member.readings.size(); f++) {
                    member.readings.get(f).addTo(inputs.get(f), pages);
                }
                answered.set(member.number, suffices);
            }
            inputs.forEach(SeriesInput::finish);
            return new Answer(series, answered);
        }

        /** Pages that are near each other are read together. */
        private Map<Integer, ByteBuffer> readPages() throws IOException {
            Map<Integer, ByteBuffer> pages = new HashMap<>();
            for (int from = needed.nextSetBit(0); from >= 0; ) {
                int to = from + 1;
                int next = needed.nextSetBit(to);
                while (next >= 0
                        && RollupPart.bytes(file, to, next) <= BYTES_WORTH_A_READ
                        && RollupPart.bytes(file, from, next) <= BATCH_BYTES) {
                    to = next + 1;
                    next = needed.nextSetBit(to);
                }
                read(from, to, pages);
                from = next;
            }
            return pages;
        }

        private void read(int from, int to, Map<Integer, ByteBuffer> pages) throws IOException {
            List<ByteBuffer> uncached = null;
            if (RollupPart.bytes(file, from, to) <= MAX_CACHED_BYTES) {
                file.prefetch(SECTIONS, from, to);
            } else {
                uncached = file.pages(SECTIONS, from, to);
            }
            for (int p = from; p >= 0 && p < to; p = needed.nextSetBit(p + 1)) {
                pages.put(p, uncached == null ? file.page(SECTIONS, p) : uncached.get(p - from));
            }
        }
    }
}
