package io.tempo.core.split;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadGate;
import io.tempo.core.recent.LivePart;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Spans in memory. */
record LivePlace(LivePart part) implements Place {
    @Override
    public Bounds times() {
        return new Bounds(part.startNanos(), part.endNanos());
    }

    @Override
    public TraceIds ids(int run) {
        return JoinedTable.idsOf(part.table());
    }

    @Override
    public Optional<List<TraceTable>> parts(TraceIds ids, ReadGate gate) {
        TraceTable all = part.table();
        int[] traces =
                IntStream.range(0, all.traceCount())
                        .filter(trace -> ids.contains(all.traceId(trace)))
                        .toArray();
        return Optional.of(traces.length == 0 ? List.of() : List.of(all.select(traces)));
    }
}
