package io.tempo.querier.plan;

import io.tempo.core.block.BlockMeta;
import io.tempo.querier.job.BlockSize;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;

import java.util.List;

/** Estimates from block metadata how many traces a scan job reads. */
public final class ScanSizes {

    private ScanSizes() {}

    /** Returns the stored blocks that a scan reads; none for recent data or a join. */
    public static List<BlockMeta> blocksOf(PlannedJob scan) {
        return switch (scan.job().scope()) {
            case JobScope.StoredBlock block -> List.of(block.meta());
            case JobScope.Places places -> places.blocks();
            case JobScope.Live _, JobScope.LocalBlock _, JobScope.Partitions _, JobScope.Shares _ ->
                    List.of();
        };
    }

    /** Returns about how many traces a scan of stored blocks has. */
    public static double tracesOf(PlannedJob scan) {
        return blocksOf(scan).stream().mapToDouble(block -> tracesOf(scan, block)).sum();
    }

    /** Returns about how many traces a scan reads of one of its blocks. */
    public static double tracesOf(PlannedJob scan, BlockMeta block) {
        if (scan.job().scope() instanceof JobScope.StoredBlock part) {
            // The last row group is half full on average.
            double groups = Math.max(1, block.totalRecords()) - 0.5;
            double own = Math.min(groups, part.toRowGroup()) - part.fromRowGroup();
            return (double) BlockSize.inTraces(block) * Math.max(0, own) / groups;
        }
        return (double) BlockSize.inTraces(block);
    }
}
