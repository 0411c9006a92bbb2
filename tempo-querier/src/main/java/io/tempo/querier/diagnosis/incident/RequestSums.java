package io.tempo.querier.diagnosis.incident;

/**
 * Totals over a set of requests. {@code stored} is the number of requests that are stored; the
 * other fields are scaled up to include those that sampling dropped.
 *
 * @param calls the calls that the requests made to what is measured, such as one database
 * @param millis the time that the requests spent in what is measured, or their whole duration
 */
record RequestSums(double requests, double stored, double calls, double millis) {

    static final RequestSums NONE = new RequestSums(0, 0, 0, 0);

    RequestSums plus(RequestSums other) {
        return new RequestSums(
                requests + other.requests,
                stored + other.stored,
                calls + other.calls,
                millis + other.millis);
    }

    RequestSums minus(RequestSums other) {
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

    double meanMillis() {
        return requests == 0 ? 0 : millis / requests;
    }

    double meanCalls() {
        return requests == 0 ? 0 : calls / requests;
    }
}
