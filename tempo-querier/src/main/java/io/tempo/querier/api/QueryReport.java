package io.tempo.querier.api;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.json.Json;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.querier.frontend.Explanation;
import io.tempo.querier.frontend.QueryContext;
import io.tempo.querier.frontend.QueryWork;
import io.tempo.querier.frontend.Sources;
import io.tempo.querier.frontend.index.IndexUse;
import io.tempo.querier.job.JobWork;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Scope;

import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What was looked at for one query, what was left out, and why. Its size is bounded: jobs are
 * summed up by the place that they look at, and places beyond {@link #MAX_PLACES} are summed up
 * together. In its JSON, times are in RFC 3339 and durations in milliseconds. Thread-safe.
 */
final class QueryReport implements Explanation {

    /** Places that are reported one by one, of those looked at and of those left out. */
    static final int MAX_PLACES = 200;

    private static final double NANOS_PER_MILLI = 1e6;

    private final long startNanos;
    private final long endNanos;
    private final Map<String, Place> places = new LinkedHashMap<>();
    private Place others = new Place("all others", "");
    private final List<LeftOut> leftOut = new ArrayList<>();
    private int leftOutCount;
    private int liveParts;
    private int localBlocks;

    /** Of the span log, which live-stores are asked for. */
    private int partitions;

    private int storedBlocks;
    private long storedBytes;

    /** Stored blocks that are not asked because recent data has their spans. */
    private int coveredBlocks;

    /**
     * Unreadable metas, an outdated list of blocks, and recent data that nobody can be asked for.
     */
    private List<String> damaged = List.of();

    private Optional<IndexUse> indexUse = Optional.empty();
    private QueryWork work;
    private long queuedNanos;
    private long peakMemoryBytes;
    private long elapsedNanos;

    /** Data that the window leaves out. */
    private record LeftOut(String place, String kind, String reason) {}

    /** What the jobs on one place came to. */
    private static final class Place {
        /** The block, or the block that live data is going to be. */
        private final String name;

        private final String kind;
        private int jobs;
        private int skipped;
        private int cached;
        private String reason = "";
        private JobWork work = JobWork.NONE;
        private List<String> unreadable = List.of();

        Place(String name, String kind) {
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
    QueryReport(long startNanos, long endNanos) {
        this.startNanos = startNanos;
        this.endNanos = endNanos;
    }

    @Override
    public synchronized void opened(List<Sources> sources) {
        forgetAll();
        List<String> messages = new ArrayList<>();
        for (Sources s : sources) {
            messages.addAll(s.missing());
            partitions += s.partitions().size();
            for (RecentPart part : s.recent()) {
                String kind =
                        switch (part) {
                            case LivePart live -> {
                                liveParts++;
                                yield "live data";
                            }
                            case BlockPart block -> {
                                localBlocks++;
                                yield "local block";
                            }
                        };
                check(part.blockId().toString(), kind, part.startNanos(), part.endNanos());
            }
            coveredBlocks += s.listed().live().size() - s.blocks().size();
            for (BlockMeta meta : s.blocks()) {
                storedBlocks++;
                storedBytes += meta.size();
                check(
                        meta.blockId().toString(),
                        "stored block",
                        meta.startNanos(),
                        meta.endNanos());
            }
        }
        damaged = messages.stream().distinct().sorted().limit(MAX_PLACES).toList();
    }

    private void forgetAll() {
        liveParts = 0;
        localBlocks = 0;
        partitions = 0;
        storedBlocks = 0;
        storedBytes = 0;
        coveredBlocks = 0;
        leftOutCount = 0;
        leftOut.clear();
        places.clear();
        others = new Place(others.name, others.kind);
    }

    private void check(String place, String kind, long start, long end) {
        if (start <= endNanos && end >= startNanos) {
            return;
        }
        leftOutCount++;
        if (leftOut.size() < MAX_PLACES) {
            leftOut.add(
                    new LeftOut(
                            place,
                            kind,
                            end < startNanos
                                    ? "ends " + time(end) + ", before the window starts"
                                    : "starts " + time(start) + ", after the window ends"));
        }
    }

    @Override
    public synchronized void indexed(IndexUse use) {
        indexUse = Optional.of(use);
    }

    @Override
    public synchronized void skipped(PlannedJob job, String reason) {
        Place place = place(job);
        place.jobs++;
        place.skipped++;
        place.reason = reason;
    }

    @Override
    public synchronized void cached(PlannedJob job) {
        place(job).cached++;
    }

    @Override
    public synchronized void done(PlannedJob job, JobWork jobWork) {
        Place place = place(job);
        place.jobs++;
        place.work = place.work.plus(jobWork);
        if (!jobWork.unreadable().isEmpty()) {
            place.unreadable = jobWork.unreadable();
        }
    }

    private Place place(PlannedJob job) {
        String kind =
                switch (job.job().scope()) {
                    case Scope.Live live -> "live data";
                    case Scope.LocalBlock local -> "local block";
                    case Scope.StoredBlock stored -> "stored block";
                    case Scope.Partitions partitions -> "live-store";
                    case Scope.Places several when job.job().isScan() -> "stored blocks";
                    case Scope.Places _, Scope.Shares _ -> "parts of split traces";
                };
        String key = kind + ' ' + job.place();
        return places.size() < MAX_PLACES
                ? places.computeIfAbsent(key, _ -> new Place(job.place(), kind))
                : places.getOrDefault(key, others);
    }

    @Override
    public synchronized void ended(QueryContext query, QueryWork whole) {
        work = whole;
        queuedNanos = query.queuedNanos();
        peakMemoryBytes = query.peakMemoryBytes();
        elapsedNanos = query.elapsedNanos();
    }

    /**
     * The report, once the query has ended.
     *
     * @param outline what the query does
     * @param settings what applies to it beside its text, in words
     */
    synchronized ObjectNode toJson(QueryOutline outline, List<String> settings) {
        ObjectNode root = Json.MAPPER.createObjectNode().put("query", outline.text());
        ObjectNode plan = root.putObject("plan");
        outline.stages().forEach(plan.putArray("stages")::add);
        outline.conditions().forEach(plan.putArray("conditions")::add);
        settings.forEach(plan.putArray("settings")::add);
        root.putObject("window").put("start", time(startNanos)).put("end", time(endNanos));
        writeSources(root.putObject("sources"));
        indexUse.ifPresent(use -> writeIndex(root.putObject("index"), use));
        ObjectNode jobs = root.putObject("jobs");
        ArrayNode listed = jobs.putArray("places");
        places.values().forEach(place -> place.write(listed.addObject()));
        if (others.jobs > 0) {
            others.write(jobs.putObject("others"));
        }
        writeTotals(root.putObject("totals"));
        return root;
    }

    private void writeSources(ObjectNode node) {
        node.put("liveParts", liveParts);
        node.put("localBlocks", localBlocks);
        if (partitions > 0) {
            node.put("partitions", partitions);
        }
        node.put("storedBlocks", storedBlocks);
        node.put("storedBytes", storedBytes);
        node.put("storedBlocksThatRecentDataCovers", coveredBlocks);
        node.put("outsideWindow", leftOutCount);
        node.set("leftOut", Json.MAPPER.valueToTree(leftOut));
        node.put("leftOutNotShown", leftOutCount - leftOut.size());
        if (!damaged.isEmpty()) {
            damaged.forEach(node.putArray("damaged")::add);
        }
    }

    private static void writeIndex(ObjectNode node, IndexUse use) {
        node.put("dayFiles", use.dayFiles());
        node.put("blockIndexes", use.blockIndexes());
        use.answered().forEach(node.putObject("answeredBlocks")::put);
        node.put("excludedBlocks", use.excluded());
        node.put("excludedRowGroups", use.excludedRowGroups());
        use.scanned().forEach(node.putObject("scannedBlocks")::put);
    }

    private static void writeWork(ObjectNode node, JobWork work) {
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
                others.cached + places.values().stream().mapToInt(p -> p.cached).sum());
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
