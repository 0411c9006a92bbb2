package io.tempo.distributor.forward;

import java.util.List;
import java.util.stream.Stream;

/**
 * The outcome of forwarding a request.
 *
 * @param failed whether an endpoint did not accept it, or a part of it
 * @param rejectedSpans the spans that endpoints rejected in accepted requests, summed over all
 *     endpoints
 * @param problems the reasons for both
 */
record ForwardResult(boolean failed, long rejectedSpans, List<String> problems) {

    static final ForwardResult COMPLETE = new ForwardResult(false, 0, List.of());

    static ForwardResult failure(String reason) {
        return new ForwardResult(true, 0, List.of(reason));
    }

    static ForwardResult rejection(long spans, String reason) {
        return new ForwardResult(false, spans, List.of(reason));
    }

    ForwardResult and(ForwardResult other) {
        return new ForwardResult(
                failed || other.failed,
                rejectedSpans + other.rejectedSpans,
                Stream.concat(problems.stream(), other.problems.stream()).distinct().toList());
    }
}
