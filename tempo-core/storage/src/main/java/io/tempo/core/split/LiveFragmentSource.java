package io.tempo.core.split;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads trace fragments from spans in memory. It holds the spans only while it reads them, so that
 * ingest can evict them.
 */
record LiveFragmentSource(LivePart part) implements FragmentSource {
    @Override
    public Bounds times() {
        return new Bounds(part.startNanos(), part.endNanos());
    }

    @Override
    public TraceIds ids(int run) throws IOException {
        RecentPart now = part.readable();
        if (now instanceof LivePart live) {
            return JoinedTable.idsOf(live.table());
        }
        FragmentSource block = FragmentSource.of(now);
        List<TraceIds> runs = new ArrayList<>();
        while (runs.size() < block.runs()) {
            runs.add(block.ids(runs.size()));
        }
        return TraceIds.union(runs);
    }

    @Override
    public Fetched fetch(TraceIds ids, ReadThrottle gate) {
        return () -> fragments(ids, gate);
    }

    @Override
    public Optional<List<TraceTable>> fragments(TraceIds ids, ReadThrottle gate)
            throws IOException {
        RecentPart now = part.readable();
        if (!(now instanceof LivePart live)) {
            return FragmentSource.of(now).fragments(ids, gate);
        }
        return Optional.of(live.table(ids).stream().toList());
    }
}
