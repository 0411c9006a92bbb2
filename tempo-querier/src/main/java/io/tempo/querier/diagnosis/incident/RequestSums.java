package io.tempo.querier.diagnosis.incident;

/**
 * The sums over a set of requests. {@code stored} counts the stored requests; the other fields are
 * scaled up for sampling.
 *
 * @param millis the time that the requests spent in their series, such as in one dependency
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
