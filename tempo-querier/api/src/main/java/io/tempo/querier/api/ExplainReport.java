package io.tempo.querier.api;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.json.Json;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.querier.frontend.context.ExplainListener;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryWorkStats;
import io.tempo.querier.frontend.index.IndexUsageStats;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.plan.ReadPlan;
import io.tempo.querier.sources.TenantSources;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Collects the output of {@code explain} for one query: which data was read, which was skipped, and
 * why. Its size is bounded: jobs are summed up by their source, and sources beyond {@link
 * #MAX_SOURCES} are summed up together. In its JSON, times are in RFC 3339 and durations in
 * milliseconds. Thread-safe.
 */
final class ExplainReport implements ExplainListener {

    /** The most sources that are reported individually, both of those read and of those skipped. */
    static final int MAX_SOURCES = 200;

    private static final double NANOS_PER_MILLI = 1e6;

    private final long startNanos;
    private final long endNanos;
    private final Map<String, SourceJobs> bySource = new LinkedHashMap<>();
    private SourceJobs others = new SourceJobs("all others", "");
    private final boolean readsOnlyWindow;
    private final Set<ObjectNode> reads = new LinkedHashSet<>();
    private ObjectNode sources;
    private Optional<IndexUsageStats> indexUse = Optional.empty();
    private QueryWorkStats work;
    private long queuedNanos;
    private long peakMemoryBytes;
    private long elapsedNanos;

    /** A part or block, with the times of its spans in unix nanoseconds. */
    private record Extent(UUID id, String kind, long start, long end) {

        static Extent of(RecentPart part) {
            String kind = part instanceof LivePart ? "live data" : "local block";
            return new Extent(part.blockId(), kind, part.startNanos(), part.endNanos());
        }

        static Extent of(BlockMeta meta) {
            return new Extent(meta.blockId(), "stored block", meta.startNanos(), meta.endNanos());
        }
    }

    /** Data that the window leaves out. */
    private record LeftOut(String place, String kind, String reason) {}

    /** The totals of the jobs on one source. */
    private static final class SourceJobs {
        /** The block, or the block that live data is going to be. */
        private final String name;

        private final String kind;
        private int jobs;
        private int skipped;
        private int cached;
        private String reason = "";
        private JobWorkStats work = JobWorkStats.NONE;
        private List<String> unreadable = List.of();

        SourceJobs(String name, String kind) {
            this.name = name;
            this.kind = kind;
        }

        void write(ObjectNode node) {
            node.put("place", name);
            if (!kind.isEmpty()) {
                node.put("kind", kind);
            }
            node.put("jobs", jobs);
            if (skipped > 0) {
                node.put("skipped", skipped).put("reason", reason);
            }
            if (cached > 0) {
                node.put("cached", cached);
            }
            writeWork(node, work);
            node.put("milliseconds", work.nanos() / NANOS_PER_MILLI);
            if (!unreadable.isEmpty()) {
                unreadable.forEach(node.putArray("unreadable")::add);
            }
        }
    }

    /**
     * A report on a query with a window.
     *
     * @param startNanos first nanosecond; unix time
     * @param endNanos last nanosecond
     */
    ExplainReport(long startNanos, long endNanos) {
        this(startNanos, endNanos, true);
    }

    /**
     * Creates a report on a query with the given window.
     *
     * @param readsOnlyWindow whether data outside the window is listed as left out; false for the
     *     diagnosis, which also reads baselines
     */
    ExplainReport(long startNanos, long endNanos, boolean readsOnlyWindow) {
        this.readsOnlyWindow = readsOnlyWindow;
        this.startNanos = startNanos;
        this.endNanos = endNanos;
        this.sources = describe(List.of());
    }

    @Override
    public synchronized void opened(List<TenantSources> opened) {
        sources = describe(opened);
        reads.clear();
        bySource.clear();
        others = new SourceJobs(others.name, others.kind);
    }

    private ObjectNode describe(List<TenantSources> all) {
        List<RecentPart> recent = all.stream().flatMap(s -> s.recent().stream()).toList();
        List<BlockMeta> blocks = all.stream().flatMap(s -> s.blocks().stream()).toList();
        long liveParts = recent.stream().filter(LivePart.class::isInstance).count();
        int partitions = all.stream().mapToInt(s -> s.partitions().size()).sum();
        int listed = all.stream().mapToInt(s -> s.listed().live().size()).sum();
        List<Extent> outside =
                all.stream()
                        .flatMap(ExplainReport::extents)
                        .filter(data -> readsOnlyWindow && (data.start > endNanos || data.end < startNanos))
                        .toList();
        List<LeftOut> leftOut = outside.stream().limit(MAX_SOURCES).map(this::leftOut).toList();

        ObjectNode node = Json.MAPPER.createObjectNode();
        node.put("liveParts", liveParts);
        node.put("localBlocks", recent.size() - liveParts);
        if (partitions > 0) {
            node.put("partitions", partitions);
        }
        node.put("storedBlocks", blocks.size());
        node.put("storedBytes", blocks.stream().mapToLong(BlockMeta::size).sum());
        node.put("storedBlocksThatRecentDataCovers", listed - blocks.size());
        node.put("outsideWindow", outside.size());
        node.set("leftOut", Json.MAPPER.valueToTree(leftOut));
        node.put("leftOutNotShown", outside.size() - leftOut.size());
        // Unreadable metas, an outdated list of blocks, and recent data that nobody can be asked
        // for.
        all.stream()
                .flatMap(s -> s.missing().stream())
                .distinct()
                .sorted()
                .limit(MAX_SOURCES)
                .forEach(message -> node.withArrayProperty("damaged").add(message));
        return node;
    }

    private static Stream<Extent> extents(TenantSources sources) {
        return Stream.concat(
                sources.recent().stream().map(Extent::of),
                sources.blocks().stream().map(Extent::of));
    }

    private LeftOut leftOut(Extent data) {
        return new LeftOut(
                data.id.toString(),
                data.kind,
                data.end < startNanos
                        ? "ends " + time(data.end) + ", before the window starts"
                        : "starts " + time(data.start) + ", after the window ends");
    }

    @Override
    public synchronized void indexed(IndexUsageStats use) {
        indexUse = Optional.of(use);
    }

    @Override
    public synchronized void planned(ReadPlan plan) {
        if (reads.size() < MAX_SOURCES) {
            reads.add(PlanJson.of(plan));
        }
    }

    @Override
    public synchronized void skipped(PlannedJob job, String reason) {
        SourceJobs source = jobsOf(job);
        source.jobs++;
        source.skipped++;
        source.reason = reason;
    }

    @Override
    public synchronized void cached(PlannedJob job) {
        jobsOf(job).cached++;
    }

    @Override
    public synchronized void done(PlannedJob job, JobWorkStats jobWork) {
        SourceJobs source = jobsOf(job);
        source.jobs++;
        source.work = source.work.plus(jobWork);
        if (!jobWork.unreadable().isEmpty()) {
            source.unreadable = jobWork.unreadable();
        }
    }

    private SourceJobs jobsOf(PlannedJob job) {
        String kind =
                switch (job.job().scope()) {
                    case JobScope.Live live -> "live data";
                    case JobScope.LocalBlock local -> "local block";
                    case JobScope.StoredBlock stored -> "stored block";
                    case JobScope.Partitions partitions -> "live-store";
                    case JobScope.Places several when job.job().isScan() -> "stored blocks";
                    case JobScope.Places _, JobScope.Shares _ -> "parts of split traces";
                };
        String key = kind + ' ' + job.source();
        return bySource.size() < MAX_SOURCES
                ? bySource.computeIfAbsent(key, _ -> new SourceJobs(job.source(), kind))
                : bySource.getOrDefault(key, others);
    }

    @Override
    public synchronized void ended(QueryContext query, QueryWorkStats whole) {
        work = whole;
        queuedNanos = query.queuedNanos();
        peakMemoryBytes = query.peakMemoryBytes();
        elapsedNanos = query.elapsedNanos();
    }

    /**
     * The report, once the query has ended.
     *
     * @param outline what the query does
     * @param settings descriptions of the settings that apply to the query besides its text
     */
    synchronized ObjectNode toJson(QueryOutline outline, List<String> settings) {
        ObjectNode root = Json.MAPPER.createObjectNode().put("query", outline.text());
        ObjectNode plan = root.putObject("plan");
        outline.stages().forEach(plan.putArray("stages")::add);
        outline.conditions().forEach(plan.putArray("conditions")::add);
        settings.forEach(plan.putArray("settings")::add);
        plan.putArray("reads").addAll(reads);
        root.putObject("window").put("start", time(startNanos)).put("end", time(endNanos));
        root.set("sources", sources);
        indexUse.ifPresent(use -> writeIndex(root.putObject("index"), use));
        ObjectNode jobs = root.putObject("jobs");
        ArrayNode listed = jobs.putArray("places");
        bySource.values().forEach(source -> source.write(listed.addObject()));
        if (others.jobs > 0) {
            others.write(jobs.putObject("others"));
        }
        writeTotals(root.putObject("totals"));
        return root;
    }

    private static void writeIndex(ObjectNode node, IndexUsageStats use) {
        node.put("dayFiles", use.dayFiles());
        node.put("blockIndexes", use.blockIndexes());
        use.answered().forEach(node.putObject("answeredBlocks")::put);
        node.put("excludedBlocks", use.excluded());
        node.put("excludedRowGroups", use.excludedRowGroups());
        use.scanned().forEach(node.putObject("scannedBlocks")::put);
    }

    private static void writeWork(ObjectNode node, JobWorkStats work) {
        node.put("rowGroups", work.rowGroups());
        if (!work.steps().isEmpty()) {
            new TreeMap<>(work.steps()).forEach(node.putObject("steps")::put);
        }
        if (work.flatTables() > 0) {
            node.put("flatTables", work.flatTables());
        }
        node.put("bytes", work.bytes());
        node.put("traces", work.traces());
        node.put("spans", work.spans());
    }

    private void writeTotals(ObjectNode node) {
        node.put("jobs", work.jobs());
        node.put("completedJobs", work.completedJobs());
        node.put(
                "cachedJobs",
                others.cached + bySource.values().stream().mapToInt(p -> p.cached).sum());
        writeWork(node, work.work());
        node.put("peakMemoryBytes", peakMemoryBytes);
        node.put("queueMilliseconds", queuedNanos / NANOS_PER_MILLI);
        node.put("querierMilliseconds", work.work().nanos() / NANOS_PER_MILLI);
        node.put("milliseconds", elapsedNanos / NANOS_PER_MILLI);
        node.put(
                "spansPerSecond",
                Math.round(work.work().spans() * 1e9 / Math.max(1, elapsedNanos)));
    }

    private static String time(long unixNanos) {
        return Instant.ofEpochSecond(0, unixNanos).toString();
    }
}
