package io.tempo.querier.plan;

import io.tempo.querier.job.PlannedJob;

import java.util.List;

/** A sample of the scans of a metrics query, with the factors that scale its values up. */
public interface WeightedScans extends Coverage {

    /** Returns the scans to run, in their order. */
    List<PlannedJob> scans();

    /** Returns whether the series of a scan are to be multiplied by the {@link #factors}. */
    boolean isScaled(PlannedJob scan);

    /** Returns the factor for each interval of the series from stored blocks. */
    double[] factors();

    @Override
    default String label() {
        return "weighted sample";
    }
}
