package io.tempo.core.split;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.model.TraceIds;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A block or a piece of recent data, which may hold a fragment of a trace. Thread-safe. */
public interface FragmentSource extends FragmentReader {
    /**
     * Fragments of a trace are joined if the time ranges of their sources are at most this far
     * apart.
     */
    Duration REACH = Duration.ofHours(1);

    /**
     * The number of runs in which this source lists its trace ids. A block has one for each row
     * group.
     */
    default int runs() throws IOException {
        return 1;
    }

    /** The trace ids of one run. All ids of a later run are greater. */
    TraceIds ids(int run) throws IOException;

    /** The trace ids of one run, in abridged form. */
    default TraceIdFingerprints fingerprints(int run) throws IOException {
        return new TraceIdFingerprints(ids(run));
    }

    /** The wanted traces of which this source has a fragment. */
    default TraceIds among(TraceIds wanted) throws IOException {
        List<TraceIds> found = new ArrayList<>();
        for (int run = 0; run < runs(); run++) {
            TraceIds own = ids(run);
            found.add(
                    own.isEmpty()
                            ? own
                            : wanted.between(own.get(0), own.last()).filter(own::contains));
        }
        return TraceIds.union(found);
    }

    static FragmentSource of(BlockStore store, BlockMeta block) {
        return new BlockFragmentSource(store, block);
    }

    static FragmentSource of(RecentPart part) {
        return switch (part) {
            case BlockPart block -> of(block.store(), block.meta());
            case LivePart live -> new LiveFragmentSource(live);
        };
    }

    static Bounds timesOf(BlockMeta block) {
        return new Bounds(block.startNanos(), block.endNanos());
    }

    /** Whether two time ranges, in unix nanoseconds, are within {@link #REACH}. */
    static boolean areNear(Bounds a, Bounds b) {
        return Math.max(0, Math.max(a.min(), b.min())) - REACH.toNanos()
                <= Math.min(a.max(), b.max());
    }

    /**
     * Whether a query compares two sources with these time ranges. This is {@link #areNear}, except
     * for {@linkplain #isStretched stretched} ranges. One span with a wrong clock can stretch a
     * source's range over all others, so only its ends count: the last hour, in which its spans
     * arrived, and its start, which may follow the end of another source.
     */
    static boolean areNeighbours(Bounds a, Bounds b) {
        Bounds aEnd = new Bounds(a.max(), a.max());
        Bounds bEnd = new Bounds(b.max(), b.max());
        return areNear(arrivals(a), arrivals(b))
                || areNear(new Bounds(a.min(), a.min()), bEnd)
                || areNear(new Bounds(b.min(), b.min()), aEnd);
    }

    private static Bounds arrivals(Bounds times) {
        return isStretched(times) ? new Bounds(times.max() - REACH.toNanos(), times.max()) : times;
    }

    /**
     * Whether a time range is longer than six hours, and so far longer than the usual compaction
     * window.
     */
    static boolean isStretched(Bounds times) {
        return (double) times.max() - times.min() > 6.0 * REACH.toNanos();
    }
}
