package io.tempo.querier.frontend;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceOrder;
import io.tempo.querier.frontend.index.BlockSelection;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SampleRange;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.SearchTask;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Runs a search in {@link TraceOrder#RANDOM} order on only as much data as it needs: on a {@link
 * SampleRange} of the traces of every block, which is widened until enough of them match.
 */
final class SampleRun {
    /** Less data than this is read at once. */
    private static final long SMALL_BYTES = 32 << 20;

    /**
     * Of traces so rare that their range has more data than this, a part of the limit is enough.
     */
    private static final double USUAL_BYTES = 64 << 20;

    private static final int LEAST_PART = 4;

    /** A round aims at this many times the traces that are needed. */
    private static final double MARGIN = 1.2;

    /** With this part of those, another round would cost more than it adds. */
    private static final double ENOUGH = 2.0 / 3;

    private static final int MAX_GROWTH = 64;
    private static final double LEAST_WINDOW_SHARE = 0.1;

    /** Each block gives at least about so many traces at once: that saves rounds. */
    private static final double PAGE_TRACES = 32;

    /** A small sample reads about so many row groups of large blocks, and one of each at least. */
    private static final int ROW_GROUPS = 12;

    /** A block of this size is large. */
    private static final long LARGE_BYTES = 128 << 20;

    private final QuerySession session;
    private final SearchTask task;
    private final SampleExtent extent;

    /** Of all blocks that may have matches. */
    private long bytes;

    SampleRun(QuerySession session, SearchTask task, SampleExtent extent) {
        this.session = session;
        this.task = task;
        this.extent = extent;
    }

    SampleAnswer draw(KnownSplits known) throws InterruptedException {
        BlockSelection selection = session.select(task);
        // Any part of a trace tells whether it has a threshold.
        SplitTraces split = new SplitTraces(session, task, task.probesSampling());
        split.findAll(known);
        List<PlannedJob> scans =
                session.newestFirst(task, selection, 1).stream().flatMap(split::without).toList();
        int wanted = task.limits().traces();
        TopTraces top = new TopTraces(task.order(), wanted, () -> 0, Long.MAX_VALUE);
        bytes = scans.stream().mapToLong(PlannedJob::bytes).sum();
        double share = 0;
        double next = Math.max(extent.minShare(), firstShare(scans));
        while (share < extent.maxShare()
                && top.size() < ENOUGH * wanted / (share < USUAL_BYTES / bytes ? 1 : LEAST_PART)) {
            SampleRange range =
                    new SampleRange(share, Math.min(extent.maxShare(), next > 0.5 ? 1 : next));
            List<PlannedJob> jobs = new ArrayList<>(split.joins(range));
            jobs.addAll(within(range, scans));
            session.run(
                    jobs,
                    new SearchMerger(task, top, session.sources()),
                    session.config().search().concurrentJobs(),
                    _ -> {});
            share = range.to();
            next = Math.min(share * MAX_GROWTH, shareFor(top.size() / share));
        }
        return SampleAnswer.of(top.results(), share, session.work().unreadable());
    }

    /**
     * The scans for a range of lots. Each row group costs some twenty reads however few traces it
     * gives, so those of a large block take turns. The first turn goes to other row groups in each
     * block, so that together they cover all ids.
     */
    private static List<PlannedJob> within(SampleRange range, List<PlannedJob> scans) {
        List<BlockMeta> large =
                scans.stream()
                        .flatMap(scan -> blockOf(scan).stream())
                        .filter(block -> block.size() >= LARGE_BYTES)
                        .toList();
        Map<UUID, Integer> offsets = new HashMap<>();
        large.forEach(
                block ->
                        offsets.putIfAbsent(
                                block.blockId(),
                                (large.getFirst().blockId().hashCode() >>> 8) + offsets.size()));
        List<PlannedJob> jobs = new ArrayList<>();
        for (PlannedJob scan : scans) {
            Optional<BlockMeta> block =
                    blockOf(scan).filter(meta -> offsets.containsKey(meta.blockId()));
            int turns =
                    Math.max(
                            1,
                            Math.min(
                                    large.size() / ROW_GROUPS,
                                    block.map(BlockMeta::totalRecords).orElse(1)));
            int turn =
                    (scan.rowGroup() + block.map(meta -> offsets.get(meta.blockId())).orElse(0))
                            % turns;
            range.ofTurn(turn, turns)
                    .ifPresent(own -> jobs.add(scan.with(scan.job().subset().within(own))));
        }
        return jobs;
    }

    /** The share that is enough if so many traces match in all of the data. */
    private double shareFor(double matches) {
        double forLimit = MARGIN * task.limits().traces() / matches;
        return Math.clamp(USUAL_BYTES / bytes, forLimit / LEAST_PART, forLimit);
    }

    /** The share that is enough if the expected traces match, or else all in the window. */
    private double firstShare(List<PlannedJob> scans) {
        if (bytes <= SMALL_BYTES) {
            return 1;
        }
        double traces = 0;
        double inWindow = 0;
        for (PlannedJob scan : scans) {
            double own = scan.bytes() * blockOf(scan).map(SampleRun::tracesPerByte).orElse(0.0);
            traces += own;
            inWindow += own * windowShare(scan);
        }
        long places = scans.stream().map(PlannedJob::place).distinct().count();
        double expected = extent.expectedTraces() > 0 ? extent.expectedTraces() : inWindow;
        return Math.max(
                shareFor(Math.max(1, expected)), PAGE_TRACES * places / Math.max(1, traces));
    }

    /** The share of a scan's time that is in the window of the search. */
    private double windowShare(PlannedJob scan) {
        double overlap =
                (double) Math.min(scan.endNanos(), task.endNanos())
                        - Math.max(scan.startNanos(), task.startNanos());
        // A few spans with wrong clocks stretch the time of a block.
        return Math.clamp(
                overlap / Math.max(1.0, (double) scan.endNanos() - scan.startNanos()),
                LEAST_WINDOW_SHARE,
                1);
    }

    private static double tracesPerByte(BlockMeta block) {
        return (double) block.totalObjects() / Math.max(1, block.size());
    }

    private static Optional<BlockMeta> blockOf(PlannedJob job) {
        return switch (job.job().scope()) {
            case Scope.StoredBlock stored -> Optional.of(stored.meta());
            case Scope.LocalBlock local -> Optional.of(local.part().meta());
            default -> Optional.empty();
        };
    }
}
