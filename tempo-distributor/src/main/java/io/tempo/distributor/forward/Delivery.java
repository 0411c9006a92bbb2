package io.tempo.distributor.forward;

import java.util.List;
import java.util.stream.Stream;

/**
 * The outcome of forwarding a request.
 *
 * @param failed whether an endpoint did not accept it, or a part of it
 * @param rejectedSpans of the requests that were accepted, over all endpoints
 * @param problems the reasons for both
 */
record Delivery(boolean failed, long rejectedSpans, List<String> problems) {

    static final Delivery COMPLETE = new Delivery(false, 0, List.of());

    static Delivery failure(String reason) {
        return new Delivery(true, 0, List.of(reason));
    }

    static Delivery rejection(long spans, String reason) {
        return new Delivery(false, spans, List.of(reason));
    }

    Delivery and(Delivery other) {
        return new Delivery(
                failed || other.failed,
                rejectedSpans + other.rejectedSpans,
                Stream.concat(problems.stream(), other.problems.stream()).distinct().toList());
    }
}
