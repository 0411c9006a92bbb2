package io.tempo.querier.diagnosis.incident;

/**
 * The sums of some requests. All but {@code stored} include those that sampling has dropped.
 *
 * @param millis the time that they spent in their series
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
        // Differences of weighted sums are not exact.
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
