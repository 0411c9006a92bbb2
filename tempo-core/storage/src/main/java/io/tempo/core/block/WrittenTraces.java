package io.tempo.core.block;

import io.tempo.core.columns.TraceSummaries;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TraceId;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The traces written to a block so far, for its index, bloom filter and meta. Takes 16 bytes of
 * memory for each trace: the size of the bloom filter is known only at the end. Not thread-safe.
 */
final class WrittenTraces {

    private static final int IDS_PER_CHUNK = 8192;

    /** Two numbers for each trace: high, low. All chunks but the last are full. */
    private final List<long[]> ids = new ArrayList<>();

    private int inLastChunk = IDS_PER_CHUNK;
    private final List<TraceId> lastIds = new ArrayList<>();
    private long startNanos;
    private long latestStartNanos;
    private long endNanos;

    /** Records a row group: some traces, by their positions in the layout. */
    void addRowGroup(SortedTraces traces, int from, int to) {
        TraceSummaries summaries = traces.summaries();
        for (int t = from; t < to; t++) {
            int trace = traces.layout.traces[t];
            addId(traces.columns.traceIdHigh[trace], traces.columns.traceIdLow[trace]);
            addTime(summaries.startNanos[t], summaries.endNanos[t]);
        }
        lastIds.add(traces.id(to - 1));
    }

    /**
     * Records a row group of a merged block, whose time range comes from its inputs.
     *
     * @param traceIds two numbers for each trace: high, low
     */
    void addRowGroup(long[] traceIds, int count) {
        for (int i = 0; i < count; i++) {
            addId(traceIds[2 * i], traceIds[2 * i + 1]);
        }
        lastIds.add(new TraceId(traceIds[2 * count - 2], traceIds[2 * count - 1]));
    }

    private void addId(long high, long low) {
        if (inLastChunk == IDS_PER_CHUNK) {
            // Most blocks have few traces.
            ids.add(new long[ids.isEmpty() ? 128 : 2 * IDS_PER_CHUNK]);
            inLastChunk = 0;
        }
        long[] chunk = ids.getLast();
        if (2 * inLastChunk == chunk.length) {
            chunk = Arrays.copyOf(chunk, 2 * chunk.length);
            ids.set(ids.size() - 1, chunk);
        }
        chunk[2 * inLastChunk] = high;
        chunk[2 * inLastChunk + 1] = low;
        inLastChunk++;
    }

    private void addTime(long start, long end) {
        startNanos = TraceSummaries.earlierStart(startNanos, start);
        latestStartNanos = Math.max(latestStartNanos, start < 0 ? Long.MAX_VALUE : start);
        if (Long.compareUnsigned(end, endNanos) > 0) {
            endNanos = end;
        }
    }

    long count() {
        return ids.isEmpty() ? 0 : (ids.size() - 1L) * IDS_PER_CHUNK + inLastChunk;
    }

    /** Earliest start of a trace in unix nanoseconds; those that start at 0 do not count. */
    long startNanos() {
        return startNanos;
    }

    /** Latest start of a trace in unix nanoseconds, at most {@link Long#MAX_VALUE}. */
    long latestStartNanos() {
        return latestStartNanos;
    }

    /** Latest end of a trace in unix nanoseconds. */
    long endNanos() {
        return endNanos;
    }

    HashRange hashRange(String tenant) {
        HashRange.Builder range = new HashRange.Builder(tenant);
        for (int c = 0; c < ids.size(); c++) {
            long[] chunk = ids.get(c);
            int n = c == ids.size() - 1 ? inLastChunk : IDS_PER_CHUNK;
            for (int i = 0; i < n; i++) {
                range.add(chunk[2 * i], chunk[2 * i + 1]);
            }
        }
        return range.build();
    }

    BlockIndex index() {
        return new BlockIndex(lastIds);
    }

    ShardedBloomBuilder bloom(BlockSpec spec) {
        ShardedBloomBuilder bloom =
                ShardedBloomBuilder.folded(
                        count(), spec.bloomFalsePositive(), spec.bloomShardBytes());
        for (int c = 0; c < ids.size(); c++) {
            long[] chunk = ids.get(c);
            int n = c == ids.size() - 1 ? inLastChunk : IDS_PER_CHUNK;
            for (int i = 0; i < n; i++) {
                bloom.add(new TraceId(chunk[2 * i], chunk[2 * i + 1]));
            }
        }
        return bloom;
    }
}
