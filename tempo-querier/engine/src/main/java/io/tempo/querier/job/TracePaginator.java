package io.tempo.querier.job;

import com.google.common.base.Suppliers;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.IntSort;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.otlp.EncodedSizes;
import io.tempo.core.otlp.TraceCombiner;
import io.tempo.core.otlp.TraceEncoder;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Cuts a fragment of a trace into pages, the oldest spans first. It works on the columns and sorts
 * them once, so a page costs only its own spans, however large the trace is. {@link TraceCombiner}
 * later cuts a page to its exact size, with resources and scopes. Thread-safe.
 */
public final class TracePaginator {

    private final SpanColumns columns;
    private final SpanFilter filter;
    private final EncodedSizes sizes;

    /** The spans that the filter selects, in their stored order. */
    private final int[] wanted;

    private final boolean isFiltered;
    private final long bytes;

    /** Positions in {@link #wanted}. A fragment that fits into one page is never sorted. */
    private final Supplier<int[]> oldestFirst = Suppliers.memoize(this::sort);

    /**
     * The spans of one page.
     *
     * @param spans in their stored order
     * @param next the position of the first span that was left out for lack of room
     */
    public record Page(TracesData spans, Optional<Span> next) {}

    /**
     * The pages of the spans that a lookup with a filter reads.
     *
     * @param cancelled as in {@link SpanFilter#matches}
     */
    public TracePaginator(SpanColumns columns, SpanFilter filter, BooleanSupplier cancelled) {
        this.columns = columns;
        this.filter = filter;
        TraceLayout layout = TraceLayout.of(columns);
        sizes = new EncodedSizes(columns);
        wanted = filter.toRead(columns, layout, cancelled);
        isFiltered = wanted.length < layout.spanCount;
        bytes = Arrays.stream(wanted).mapToLong(sizes::span).sum();
    }

    /** The whole fragment. */
    public SpanColumns columns() {
        return columns;
    }

    /** The filter that has selected the spans of the pages. */
    public SpanFilter filter() {
        return filter;
    }

    /** Whether the fragment has spans that the filter leaves out. */
    public boolean isFiltered() {
        return isFiltered;
    }

    /** The encoded size of the spans of all pages. */
    public long bytes() {
        return bytes;
    }

    /**
     * The oldest spans from a position on, until they exceed a size.
     *
     * @param begin only its start and id count
     * @param end where other fragments of the trace have filled the answer; later spans are left
     *     out
     * @param maxBytes encoded
     */
    public Page from(Span begin, Optional<Span> end, long maxBytes) {
        if (bytes <= maxBytes && begin.equals(TraceCombiner.BEGINNING) && end.isEmpty()) {
            return new Page(all(), Optional.empty());
        }
        long beginStart = begin.getStartTimeUnixNano();
        long beginId = id(begin);
        // Unsigned, -1 is the largest number.
        long endStart = end.map(Span::getStartTimeUnixNano).orElse(-1L);
        long endId = end.map(TracePaginator::id).orElse(-1L);
        int[] order = oldestFirst.get();
        int first = firstFrom(order, beginStart, beginId);
        int after = first;
        Optional<Span> next = Optional.empty();
        for (long taken = 0; after < order.length; after++) {
            int span = wanted[order[after]];
            if (compare(span, endStart, endId) > 0) {
                break;
            }
            // Spans at one position stay together, since no page could begin between them.
            if (taken > maxBytes && compare(wanted[order[after - 1]], span) < 0) {
                next = Optional.of(position(span));
                break;
            }
            // Spans at the very beginning may have been in the page before.
            taken += compare(span, beginStart, beginId) == 0 ? 0 : sizes.span(span);
        }
        int[] spans = Arrays.stream(order, first, after).sorted().map(i -> wanted[i]).toArray();
        return new Page(TraceEncoder.toTrace(columns, spans, 0, spans.length), next);
    }

    /** The spans of all pages. */
    public TracesData all() {
        return TraceEncoder.toTrace(columns, wanted, 0, wanted.length);
    }

    private int[] sort() {
        int[] order = IntStream.range(0, wanted.length).toArray();
        new IntSort((a, b) -> compare(wanted[a], wanted[b])).sort(order, 0, order.length);
        return order;
    }

    private int firstFrom(int[] order, long startNanos, long id) {
        int low = 0;
        int high = order.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (compare(wanted[order[middle]], startNanos, id) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private int compare(int span, int other) {
        return compare(span, columns.spanStartNanos[other], columns.spanId[other]);
    }

    private static long id(Span span) {
        return ByteBuffer.wrap(Arrays.copyOf(span.getSpanId().toByteArray(), Long.BYTES)).getLong();
    }

    private int compare(int span, long startNanos, long id) {
        int order = Long.compareUnsigned(columns.spanStartNanos[span], startNanos);
        return order != 0 ? order : Long.compareUnsigned(columns.spanId[span], id);
    }

    /** Returns a lower bound for the positions of all spans with this start time and id. */
    private Span position(int span) {
        long id = columns.spanId[span];
        int length = Long.BYTES - Long.numberOfTrailingZeros(id) / Byte.SIZE;
        return Span.newBuilder()
                .setStartTimeUnixNano(columns.spanStartNanos[span])
                .setSpanId(ByteString.copyFrom(ByteBuffer.allocate(8).putLong(id).flip(), length))
                .build();
    }
}
