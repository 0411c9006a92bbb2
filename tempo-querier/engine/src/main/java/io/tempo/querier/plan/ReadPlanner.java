package io.tempo.querier.plan;

import static io.tempo.querier.plan.JoinStrategy.Simple.AFTER_SCAN;
import static io.tempo.querier.plan.JoinStrategy.Simple.BEFORE_SCAN;
import static io.tempo.querier.plan.JoinStrategy.Simple.DUPLICATES;
import static io.tempo.querier.plan.JoinStrategy.Simple.NONE;

import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;

import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Plans searches, metrics queries and tag queries: which scans run, and how split traces are
 * joined. It runs no job. Immutable.
 *
 * @param tagBytes the limit on the total size of the row groups that a tag query scans, although it
 *     reads only a few of their columns. The default covers about 90 minutes of data at 80,000
 *     spans per second, and takes under 200 jobs
 */
public record ReadPlanner(long tagBytes) {

    public static final ReadPlanner DEFAULT = new ReadPlanner(16L << 30);

    /**
     * A search joins before it scans after this many rounds. If consumers lag behind a queue, every
     * matching trace turns out older once it is joined, so further rounds would each add few.
     */
    private static final int ROUNDS_AFTER_SCAN = 2;

    /** The blocks that are scanned only because their rollups have too few exemplars. */
    public static final int EXEMPLAR_BLOCKS = 4;

    /** The blocks whose own index is read, one file each, for tag values that a day file lacks. */
    public static final int TAG_VALUE_INDEXES = 500;

    /**
     * The scans of a query with the hint {@code scan_traces}. Of a request's 500 jobs, this leaves
     * room for bursts, and to join and read the matches.
     */
    public static final int MAX_SCANS = 200;

    /**
     * The total size of Tempo 2's blocks that are checked for duplicates, while a request waits.
     */
    public static final long DUPLICATE_BYTES = 64 << 20;

    /**
     * The most blocks that are checked for duplicates, since each costs requests to the bucket
     * however small it is.
     */
    public static final int DUPLICATE_BLOCKS = 200;

    /**
     * Plans a round of a search. A search has further rounds if traces rank lower or no longer
     * match once they are joined.
     *
     * @param page the search, from the position at which its page begins
     * @param scans the scans that the indexes have not ruled out, newest first
     * @param longestNanos gives the duration of the longest trace of a scan
     * @param earlier the plans of the rounds before
     */
    public TraceQlPlan search(
            SearchTask page,
            List<PlannedJob> scans,
            ToLongFunction<PlannedJob> longestNanos,
            List<TraceQlPlan> earlier) {
        ScanLimits.Choice choice = ScanLimits.ofSearch(scans, page, longestNanos);
        // Small blocks may share jobs differently in each round. The tightest limit counts.
        Coverage coverage =
                earlier.isEmpty()
                        ? choice.coverage()
                        : tighter(earlier.getLast().coverage(), choice.coverage());
        boolean ranksByFragments =
                !page.needsWholeTraces()
                        && switch (page.order()) {
                            case RANDOM -> true;
                            // The matching fragment of a trace on a later page may be newer than
                            // that page.
                            case NEWEST -> page.after().isEmpty();
                            case LONGEST -> false;
                        };
        // Finding the split traces of a subset would read all blocks.
        boolean joinsAfter =
                coverage instanceof Coverage.Subset
                        || (ranksByFragments && earlier.size() < ROUNDS_AFTER_SCAN);
        return new TraceQlPlan(
                choice.scans(), scans.size(), coverage, joinsAfter ? AFTER_SCAN : BEFORE_SCAN);
    }

    private static Coverage tighter(Coverage before, Coverage now) {
        return now instanceof Coverage.Complete
                        || (before instanceof Coverage.Newest(long old)
                                && now instanceof Coverage.Newest(long floor)
                                && floor < old)
                ? before
                : now;
    }

    /**
     * Plans a metrics query.
     *
     * @param scans the scans that rollups and indexes have not ruled out, newest first
     * @param sample a sample of these scans, if they exceed the hint {@code scan_traces}
     * @param hasDuplicates whether spans of the range may be stored twice
     */
    public TraceQlPlan metrics(
            SeriesTask task,
            List<PlannedJob> scans,
            Optional<WeightedScans> sample,
            boolean hasDuplicates) {
        if (sample.isPresent()) {
            return new TraceQlPlan(sample.get().scans(), scans.size(), sample.get(), NONE);
        }
        JoinStrategy join =
                task.needsWholeTraces() ? BEFORE_SCAN : hasDuplicates ? DUPLICATES : NONE;
        TraceQlPlan plan = new TraceQlPlan(scans, scans.size(), Coverage.Complete.ALL, join);
        // Rollups never sample, so the hints have no effect if no scan is left.
        boolean samples = task.plan().hasSamplingHint();
        return samples && !scans.isEmpty() ? plan.withSampledSpans() : plan;
    }

    /** Plans the scans for the tag names or values that indexes do not list. */
    public TraceQlPlan tags(List<PlannedJob> scans) {
        ScanLimits.Choice choice = ScanLimits.ofTags(scans, tagBytes);
        return new TraceQlPlan(choice.scans(), scans.size(), choice.coverage(), NONE);
    }
}
