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

    /** The sample of traces in {@link TraceOrder#RANDOM} order. */
    public static SampleAnswer of(
            List<TraceMatch> traces, double dataShare, List<String> unreadable) {
        return new SampleAnswer(
                traces.stream()
                        .map(trace -> new Drawn(trace, TraceOrder.shareUpTo(trace.traceId())))
                        .toList(),
                dataShare,
                unreadable);
    }
}
