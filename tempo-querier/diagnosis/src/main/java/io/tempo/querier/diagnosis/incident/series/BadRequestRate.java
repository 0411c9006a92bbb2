package io.tempo.querier.diagnosis.incident.series;

/**
 * The fraction of the requests in some time steps that failed or were slow.
 *
 * @param bad the requests that had an error or were slow
 */
public record BadRequestRate(RequestSums all, RequestSums bad) {

    public static BadRequestRate of(Signal.Limits limits, int from, int to) {
        return new BadRequestRate(limits.all(from, to), limits.bad(from, to));
    }

    /** Returns the share from 0 to 1; 0 without requests. */
    public double value() {
        return all.requests() == 0 ? 0 : Math.min(1, bad.requests() / all.requests());
    }

    /** Returns the error rate like {@link #value}, but counts each attempt of a retried request. */
    public double errorRate() {
        return all.requests() == 0 ? 0 : Math.min(1, bad.calls() / all.requests());
    }
}
