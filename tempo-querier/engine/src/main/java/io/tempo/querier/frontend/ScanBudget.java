package io.tempo.querier.frontend;

import io.tempo.core.block.BlockMeta;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Scope;

import java.util.ArrayList;
import java.util.List;

/**
 * Limits how much of the stored blocks a query scans. Recent data is always read.
 *
 * @param maxBytes the total size of the row groups, of which a job reads only a few columns
 */
record ScanBudget(long maxBytes) {

    /** About 90 minutes at 80,000 spans a second, and fewer than 200 jobs of the default size. */
    static final ScanBudget OF_TAGS = new ScanBudget(16L << 30);

    /** All jobs if they fit. Otherwise the first and others at even distances, in their order. */
    List<PlannedJob> choose(List<PlannedJob> jobs) {
        long total = jobs.stream().mapToLong(ScanBudget::storedBytes).sum();
        if (total <= maxBytes) {
            return jobs;
        }
        double share = (double) maxBytes / total;
        List<PlannedJob> chosen = new ArrayList<>();
        double credit = 0;
        for (PlannedJob job : jobs) {
            long bytes = storedBytes(job);
            if (bytes == 0 || credit >= 0) {
                chosen.add(job);
                credit -= bytes;
            }
            credit += share * bytes;
        }
        return chosen;
    }

    private static long storedBytes(PlannedJob planned) {
        return switch (planned.job().scope()) {
            case Scope.StoredBlock(BlockMeta meta, int from, int to, var _) ->
                    meta.size() / Math.max(1, meta.totalRecords()) * (to - from);
            case Scope.Places places -> places.blocks().stream().mapToLong(BlockMeta::size).sum();
            default -> 0;
        };
    }
}
