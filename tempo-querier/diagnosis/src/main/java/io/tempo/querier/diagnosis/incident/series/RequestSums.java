package io.tempo.querier.diagnosis.incident.series;

/**
 * Totals over some of the requests in a time series, such as the series of one route's calls to a
 * database.
 *
 * @param requests the estimated number of real requests, which includes those that sampling dropped
 * @param stored the number of these requests that are stored
 * @param calls how often the requests called the database or other dependency, scaled up like
 *     {@code requests}
 * @param millis the time that the requests spent in that dependency, scaled up like {@code
 *     requests}. If the series measures whole requests, it is their total duration
 */
public record RequestSums(double requests, double stored, double calls, double millis) {

    public static final RequestSums NONE = new RequestSums(0, 0, 0, 0);

    public RequestSums plus(RequestSums other) {
        return new RequestSums(
                requests + other.requests,
                stored + other.stored,
                calls + other.calls,
                millis + other.millis);
    }

    public RequestSums minus(RequestSums other) {
        // Differences of weighted sums have rounding errors, so return an exact zero if no request
        // is left.
        return stored == other.stored
                ? NONE
                : new RequestSums(
                        requests - other.requests,
                        stored - other.stored,
                        calls - other.calls,
                        millis - other.millis);
    }

    public double meanMillis() {
        return requests == 0 ? 0 : millis / requests;
    }

    public double meanCalls() {
        return requests == 0 ? 0 : calls / requests;
    }

    /** The share of the requests that are stored; 1 without requests. */
    public double storedShare() {
        return requests > 0 && stored > 0 ? stored / requests : 1;
    }

    /** The time of the stored requests alone. */
    public double storedMillis() {
        return millis * storedShare();
    }
}
