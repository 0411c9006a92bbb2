package io.tempo.querier;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.otlp.EncodedSizes;
import io.tempo.core.otlp.TraceEncoder;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.recent.LivePart;
import io.tempo.core.split.JoinedTable;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.Task;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Collects the answer to {@link Task.ReadTraces} from one source after another. Not thread-safe.
 */
final class TraceBatch {

    /** The minimum encoded size of a span with its IDs and times. */
    private static final int MIN_SPAN_BYTES = 50;

    private final TraceIds ids;
    private final long maxBytes;
    private final TracesData.Builder spans = TracesData.newBuilder();
    private long bytes;

    TraceBatch(TraceIds ids, long maxBytes) {
        this.ids = ids;
        this.maxBytes = maxBytes;
    }

    void read(LivePart live) throws IOException {
        for (int i = 0; i < ids.size() && fits(); i++) {
            Optional.ofNullable(live.find(ids.get(i))).ifPresent(this::add);
        }
    }

    void read(BlockStore store, BlockMeta block, ReadThrottle throttle) throws IOException {
        List<TraceId> candidates = new ArrayList<>();
        for (int i = 0; i < ids.size() && fits(); i++) {
            if (store.mayContain(block, ids.get(i))) {
                candidates.add(ids.get(i));
            }
        }
        if (candidates.isEmpty()) {
            return;
        }
        BlockReader reader = store.open(block);
        for (TraceTable rowGroup : reader.tables(TraceIds.of(candidates), throttle)) {
            long atLeast = (long) MIN_SPAN_BYTES * rowGroup.spanCount();
            if (bytes + atLeast > maxBytes) {
                bytes += atLeast;
                return;
            }
            reader.findTraces(JoinedTable.idsOf(rowGroup), throttle).forEach(this::add);
        }
    }

    private void add(SpanColumns columns) {
        TraceLayout layout = TraceLayout.of(columns);
        EncodedSizes sizes = new EncodedSizes(columns);
        for (int trace = 0; trace < layout.traceCount && fits(); trace++) {
            int from = layout.traceSpanStart[trace];
            int to = layout.traceSpanStart[trace + 1];
            // Counted first, so that a trace that does not fit is never turned into objects.
            long spanBytes = Arrays.stream(layout.spans, from, to).mapToLong(sizes::span).sum();
            bytes += spanBytes;
            if (fits()) {
                TracesData fragment = TraceEncoder.toTrace(columns, layout.spans, from, to - from);
                bytes += fragment.getSerializedSize() - spanBytes;
                spans.mergeFrom(fragment);
            }
        }
    }

    private boolean fits() {
        return bytes <= maxBytes;
    }

    /** The encoded size of the spans that it holds, or a little more. */
    long bytes() {
        return Math.min(bytes, maxBytes);
    }

    Answer.Spans answer() {
        return fits()
                ? new Answer.Spans(spans.build(), Optional.empty(), false)
                : Answer.Spans.TOO_MANY;
    }
}
