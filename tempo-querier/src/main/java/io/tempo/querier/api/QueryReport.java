package io.tempo.querier.api;

import io.tempo.core.block.BlockMeta;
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

/**
 * What was looked at for one query, what was left out, and why. Its size is bounded: jobs are
 * summed up by the place that they look at, and places beyond {@link #MAX_PLACES} are summed up
 * together. Thread-safe.
 */
final class QueryReport implements Explanation {

    /** Places that are reported one by one, of those looked at and of those left out. */
    static final int MAX_PLACES = 200;

    private final long startNanos;
    private final long endNanos;
    private final Map<String, Place> places = new LinkedHashMap<>();
    private Place others = new Place("all others", "");
    private final List<LeftOut> leftOut = new ArrayList<>();
    private int leftOutCount;
    private int liveParts;
    private int localBlocks;
    private int partitions;
    private int storedBlocks;
    private long storedBytes;
    private int coveredBlocks;
    private List<String> damaged = List.of();
    private Optional<IndexUse> indexUse = Optional.empty();
    private QueryWork work;
    private long queuedNanos;
    private long peakMemoryBytes;
    private long elapsedNanos;

    /** Data that the window leaves out. */
    record LeftOut(String place, String kind, String reason) {}

    /** What the jobs on one place came to. */
    static final class Place {
        private final String name;
        private final String kind;
        private int jobs;
        private int skipped;
        private int cached;
        private String reason = "";
        private JobWork work = JobWork.NONE;
        private List<String> unreadable = List.of();

        private Place(String name, String kind) {
            this.name = name;
            this.kind = kind;
        }

        /** The block, or the block that live data is going to be. */
        String name() {
            return name;
        }

        String kind() {
            return kind;
        }

        int jobs() {
            return jobs;
        }

        /** Jobs that did not have to be done. */
        int skipped() {
            return skipped;
        }

        /** Jobs whose results came from the cache. */
        int cached() {
            return cached;
        }

        /** Why jobs were skipped; "" if none was. */
        String reason() {
            return reason;
        }

        JobWork work() {
            return work;
        }

        List<String> unreadable() {
            return unreadable;
        }
    }

    /**
     * How much data there is, by where it lies.
     *
     * @param liveParts pieces in memory
     * @param localBlocks on the local disk
     * @param partitions of the span log, which live-stores are asked for
     * @param storedBlocks in object storage
     * @param storedBytes size of the stored blocks
     * @param coveredBlocks stored blocks that are not asked because recent data has their spans
     * @param damaged what is wrong with stored blocks whose meta cannot be read, with a list of
     *     blocks that is out of date, and with recent data that nobody can be asked for
     */
    record Data(
            int liveParts,
            int localBlocks,
            int partitions,
            int storedBlocks,
            long storedBytes,
            int coveredBlocks,
            List<String> damaged) {}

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

    long startNanos() {
        return startNanos;
    }

    long endNanos() {
        return endNanos;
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

    /** What indexes did; empty for a query that looks only at recent data. */
    synchronized Optional<IndexUse> indexUse() {
        return indexUse;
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

    /** How many jobs the result cache has answered. */
    synchronized int cachedJobs() {
        return others.cached + places.values().stream().mapToInt(Place::cached).sum();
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
        Place known = places.get(key);
        if (known != null) {
            return known;
        }
        if (places.size() < MAX_PLACES) {
            Place added = new Place(job.place(), kind);
            places.put(key, added);
            return added;
        }
        return others;
    }

    @Override
    public synchronized void ended(QueryContext query, QueryWork whole) {
        work = whole;
        queuedNanos = query.queuedNanos();
        peakMemoryBytes = query.peakMemoryBytes();
        elapsedNanos = query.elapsedNanos();
    }

    synchronized Data data() {
        return new Data(
                liveParts,
                localBlocks,
                partitions,
                storedBlocks,
                storedBytes,
                coveredBlocks,
                damaged);
    }

    /** The first places that jobs looked at, in the order in which they were done. */
    synchronized List<Place> places() {
        return List.copyOf(places.values());
    }

    /** The jobs on places that are not among {@link #places}, together. */
    synchronized Place others() {
        return others;
    }

    /** The first pieces of data that the window leaves out. */
    synchronized List<LeftOut> leftOut() {
        return List.copyOf(leftOut);
    }

    /** How many the window leaves out in all. */
    synchronized int leftOutCount() {
        return leftOutCount;
    }

    /** What was done in all. */
    synchronized QueryWork work() {
        return work;
    }

    /** How long the query waited for a querier. */
    synchronized long queuedNanos() {
        return queuedNanos;
    }

    synchronized long peakMemoryBytes() {
        return peakMemoryBytes;
    }

    synchronized long elapsedNanos() {
        return elapsedNanos;
    }

    static String time(long unixNanos) {
        return Instant.ofEpochSecond(
                        Math.floorDiv(unixNanos, 1_000_000_000L),
                        Math.floorMod(unixNanos, 1_000_000_000L))
                .toString();
    }
}
