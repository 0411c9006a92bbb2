package io.tempo.metricsgen.processor;

import io.tempo.core.model.TraceId;
import io.tempo.metricsgen.series.SymbolTable;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts unmatched spans by service, and keeps the last one's trace as an example. Only a limited
 * number of services, the first ones seen, are counted separately.
 */
final class UnmatchedSpans {

    private static final int MOST = 200;

    private record Side(int service, boolean client) {}

    private record Seen(long spans, TraceId last) {}

    private final Map<Side, Seen> sides = new LinkedHashMap<>();

    void add(int serviceText, boolean isClient, long idHigh, long idLow) {
        Side side = new Side(serviceText, isClient);
        Seen before = sides.get(side);
        if (before != null || sides.size() < MOST) {
            sides.put(
                    side,
                    new Seen(before == null ? 1 : before.spans() + 1, new TraceId(idHigh, idLow)));
        }
    }

    /** Marks the texts that are in use. */
    void mark(BitSet texts) {
        sides.keySet().forEach(side -> texts.set(side.service()));
    }

    /** The services with most such spans first. */
    List<UnmatchedService> list(SymbolTable texts) {
        List<UnmatchedService> all = new ArrayList<>();
        sides.forEach((side, seen) ->
                all.add(
                        new UnmatchedService(
                                texts.text(side.service()),
                                side.client(),
                                seen.spans(),
                                seen.last())));
        all.sort(Comparator.comparingLong(UnmatchedService::spans).reversed());
        return all;
    }
}
