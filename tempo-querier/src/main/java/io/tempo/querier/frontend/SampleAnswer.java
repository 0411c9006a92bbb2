package io.tempo.querier.frontend;

import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TraceOrder;

import java.util.List;

/**
 * Matching traces drawn at random. Those with a key below {@code k} are a uniform sample in which
 * each matching trace is with the probability {@code k * dataShare}.
 *
 * @param traces by ascending key; at most the search's limit
 * @param dataShare the share of the stored data that was read; each share includes the smaller ones
 * @param unreadable what could not be read
 */
public record SampleAnswer(List<Drawn> traces, double dataShare, List<String> unreadable) {

    /** A trace and its key from 0 to 1. */
    public record Drawn(TraceMatch trace, double key) {}

    /** The sample that a search in {@link TraceOrder#RANDOM} order has drawn from all data. */
    public static SampleAnswer of(SearchAnswer answer) {
        List<Drawn> drawn =
                answer.traces().stream()
                        .map(trace -> new Drawn(trace, TraceOrder.shareUpTo(trace.traceId())))
                        .toList();
        return new SampleAnswer(drawn, 1, answer.work().unreadable());
    }
}
