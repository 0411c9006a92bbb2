package io.tempo.querier.index;

import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.rollup.RollupPart;
import io.tempo.core.index.rollup.RollupQuery;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.memory.MemoryRefusedException;
import io.tempo.core.memory.MemoryReservation;
import io.tempo.core.memory.QueryAccount;
import io.tempo.core.traceql.metrics.PartialSeries;
import io.tempo.core.traceql.metrics.SeriesLimitException;
import io.tempo.querier.index.IndexedBlocks.Block;
import io.tempo.querier.job.BlockScanDecision;

import java.io.IOException;
import java.util.BitSet;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Answers metrics queries from rollups, the precomputed counts in the blocks' indexes. A block
 * whose rollup has answered need not be scanned.
 *
 * <p>A day file of large blocks also has summed rollups, which each add up the rollups of several
 * blocks. These have only hourly histograms, so a chart of quantiles with other steps reads several
 * times more data. A query with exemplars uses summed rollups only if its range is at least about
 * six hours.
 */
final class RollupAnswers {

    private static final String TOO_COARSE = "the rollup lacks the resolution or a field";

    /** Files that are asked together and that the query does not hold take at most this heap. */
    private static final int MAX_OPEN_BYTES = 8 << 20;

    private RollupAnswers() {}

    /** Adds to {@code all} what rollups can answer exactly, and notes that in the selection. */
    static void add(
            RollupQuery query,
            IndexFileSelection selection,
            List<IndexedBlocks> files,
            PartialSeries all)
            throws InterruptedException {
        Set<IndexedBlocks.Source> withoutSections = ConcurrentHashMap.newKeySet();
        for (int from = 0; from < files.size(); ) {
            int to = from;
            long bytes = 0;
            while (to < files.size() && bytes < MAX_OPEN_BYTES) {
                bytes += files.get(to++).openBytes();
            }
            try (MemoryReservation open = selection.account().reserve(MemoryCategory.RESULT)) {
                open.force(bytes);
                addTogether(query, selection, files.subList(from, to), all, withoutSections);
            }
            from = to;
        }
        List<IndexedBlocks> own =
                selection.useOwnIndexes(
                        files.stream()
                                .filter(f ->
                                        selection.hasFailed(f)
                                                || withoutSections.contains(f.source()))
                                .toList());
        if (!own.isEmpty()) {
            add(query, selection, own, all);
        }
    }

    /** Notes in {@code withoutSections} the files that have less than their blocks' indexes. */
    private static void addTogether(
            RollupQuery query,
            IndexFileSelection selection,
            List<IndexedBlocks> files,
            PartialSeries all,
            Set<IndexedBlocks.Source> withoutSections)
            throws InterruptedException {
        List<Optional<List<Work>>> planned =
                selection.read(
                        files,
                        (blocks, file) -> {
                            if (!RollupPart.isWholeIn(file)) {
                                withoutSections.add(blocks.source());
                            }
                            return plan(query, blocks, file);
                        });
        // Batch by batch, so that a long query shows progress and is not given up as hanging.
        List<Work> work = planned.stream().flatMap(Optional::stream).flatMap(List::stream).toList();
        Sum sum = new Sum(all);
        List<Optional<Boolean>> outcomes;
        try {
            outcomes =
                    selection.read(
                            work,
                            Work::blocks,
                            Work::file,
                            (each, _) -> read(each, sum, selection.account()));
        } finally {
            sum.close();
        }
        for (int f = 0; f < files.size(); f++) {
            String reason = planned.get(f).isPresent() ? TOO_COARSE : BlockScanDecision.UNUSABLE;
            files.get(f).blocks().forEach(block -> selection.scanned(block.meta(), reason));
        }
        for (int w = 0; w < work.size(); w++) {
            for (Block block : work.get(w).blocks.blocks()) {
                if (sum.has(block)) {
                    selection.answered(block.meta(), "rollup");
                } else if (outcomes.get(w).isEmpty()) {
                    selection.scanned(block.meta(), BlockScanDecision.UNUSABLE);
                }
            }
        }
    }

    /** A batch, and the blocks of its file. */
    private record Work(IndexedBlocks blocks, IndexFile file, RollupQuery.Batch batch) {}

    private static List<Work> plan(RollupQuery query, IndexedBlocks blocks, IndexFile file)
            throws IOException {
        BitSet members = new BitSet();
        blocks.blocks().forEach(block -> members.set(block.member()));
        return query.plan(file, members).stream().map(b -> new Work(blocks, file, b)).toList();
    }

    private static boolean read(Work work, Sum sum, QueryAccount query) throws IOException {
        try (MemoryReservation pages = query.reserve(MemoryCategory.LOOKUP)) {
            pages.awaitSet(
                    MemoryCategory.LOOKUP,
                    Math.max(1, work.batch.memoryBytes()),
                    () -> {},
                    () -> !sum.isOpen());
            if (sum.isOpen()) {
                sum.add(work.blocks, work.batch.read());
            }
        } catch (SeriesLimitException | MemoryRefusedException e) {
            sum.fail(e);
        } catch (CancellationException e) {
            // The query no longer waits for this batch.
        }
        return true;
    }

    /**
     * The series so far, and the blocks in them. Reads may fail midway or outlast the wait for
     * them; a block is still counted exactly once, here or by a scan.
     */
    private static final class Sum {
        private final PartialSeries all;
        private final Set<Block> blocks = Collections.newSetFromMap(new IdentityHashMap<>());
        private boolean open = true;
        private RuntimeException failure;

        Sum(PartialSeries all) {
            this.all = all;
        }

        synchronized boolean isOpen() {
            return open;
        }

        synchronized void add(IndexedBlocks file, RollupQuery.Answer answer) {
            if (open) {
                try {
                    all.add(answer.series());
                } catch (RuntimeException e) {
                    fail(e);
                }
                file.blocks().stream()
                        .filter(block -> answer.members().get(block.member()))
                        .forEach(blocks::add);
            }
        }

        synchronized void fail(RuntimeException cause) {
            open = false;
            failure = cause;
        }

        /**
         * Stops accepting counts, and throws the exception that has made the series unusable, if
         * any.
         */
        synchronized void close() {
            open = false;
            if (failure != null) {
                throw failure;
            }
        }

        synchronized boolean has(Block block) {
            return blocks.contains(block);
        }
    }
}
