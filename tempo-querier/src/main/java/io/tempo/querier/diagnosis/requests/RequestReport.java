package io.tempo.querier.diagnosis.requests;

import java.util.List;

/**
 * The requests of a selection. A request is the root of a trace; if that was never sent, its top
 * span. Background work is left out.
 *
 * @param failedRequests as in {@link io.tempo.querier.diagnosis.errors.ErrorReport}
 * @param requestsWithErrors also those that were refused, or handled their errors
 * @param lacksRoots whether some requests are top spans, so that a query for roots misses them
 * @param estimated those of these three figures, by their names, and {@code cells}, that come in
 *     part from a sample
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
     * The requests that began in one step and took about as long.
     *
     * @param bin they took more than 2^((bin - 1) / 2) nanoseconds, and at most 2^(bin / 2)
     */
    public record Cell(int step, int bin, long requests, long failed) {}
}
