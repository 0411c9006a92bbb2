package io.tempo.querier.diagnosis.requests;

import java.util.List;

/**
 * The requests that a filter selects, counted by start time and duration. A request is the root
 * span of a trace, or its topmost span if the root was never sent. Background work is left out.
 *
 * @param failedRequests as in {@link io.tempo.querier.diagnosis.errors.ErrorReport}
 * @param requestsWithErrors the failed requests plus those with other errors, such as refused or
 *     handled ones
 * @param lacksRoots whether some requests have no root span, so that a query for roots misses them
 * @param estimated the names of the fields whose values are estimates. It can name the three counts
 *     of requests, and {@code cells}
 */
public record RequestReport(
        long requests,
        long failedRequests,
        long requestsWithErrors,
        boolean lacksRoots,
        List<String> estimated,
        long startUnixMs,
        long stepMs,
        List<Cell> cells,
        List<String> warnings) {

    /**
     * The requests that began in one time step and have a similar duration.
     *
     * @param bin the requests took more than 2^((bin - 1) / 2) nanoseconds, and at most 2^(bin / 2)
     */
    public record Cell(int step, int bin, long requests, long failed) {}
}
