package io.tempo.querier;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.AttributeColumns;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.memory.MemoryPool;
import io.tempo.core.model.TraceId;
import io.tempo.querier.job.TracePaginator;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Caches the decoded spans of a large trace while a client downloads it page by page. A trace is
 * one row of a block and can only be decoded whole, so without this cache every page would decode
 * the whole trace again. Thread-safe.
 */
final class DecodedTraceCache {

    /** Long enough for a client to download one page of a trace. */
    private static final Duration IDLE = Duration.ofSeconds(15);

    /** Bytes of all columns for one row, and of its place in the order of the pages. */
    private static final long SPAN_BYTES = 98;

    private static final long ATTRIBUTE_BYTES = 13;
    private static final long EVENT_OR_LINK_BYTES = 20;

    private record Key(BlockMeta block, TraceId trace) {}

    /**
     * The range of the start times of some spans.
     *
     * @param first unix nanoseconds, unsigned
     * @param last the latest start, inclusive
     */
    record Starts(long first, long last) {}

    private final Cache<Key, TracePaginator> spans;

    /** Outlasts the spans, so that a page decodes only the blocks that it needs. */
    private final Cache<Key, Starts> starts =
            Caffeine.newBuilder()
                    .maximumSize(10_000)
                    .expireAfterAccess(Duration.ofMinutes(5))
                    .build();

    DecodedTraceCache(MemoryPool pool) {
        long maxBytes = pool.capacity() / 2;
        spans =
                Caffeine.newBuilder()
                        .maximumWeight(maxBytes)
                        .<Key, TracePaginator>weigher((key, pages) ->
                                Math.clamp(bytes(pages.columns()), 0, Integer.MAX_VALUE))
                        .expireAfterAccess(IDLE)
                        .scheduler(Scheduler.systemScheduler())
                        .build();
        pool.addCache(
                maxBytes,
                spans.policy().eviction().orElseThrow()::setMaximum,
                () -> spans.estimatedSize() > 0);
    }

    /** The spans that a block has of a trace; null if they are not cached. */
    TracePaginator get(BlockMeta block, TraceId trace) {
        return spans.getIfPresent(new Key(block, trace));
    }

    void put(BlockMeta block, TraceId trace, TracePaginator pages) {
        SpanColumns columns = pages.columns();
        long first = -1;
        long last = 0;
        for (int s = 0; s < columns.spanCount; s++) {
            long start = columns.spanStartNanos[s];
            first = Long.compareUnsigned(start, first) < 0 ? start : first;
            last = Long.compareUnsigned(start, last) > 0 ? start : last;
        }
        Key key = new Key(block, trace);
        starts.put(key, new Starts(first, last));
        spans.put(key, pages);
    }

    /** When the spans that a block has of a trace start, if they were cached recently. */
    Optional<Starts> starts(BlockMeta block, TraceId trace) {
        return Optional.ofNullable(starts.getIfPresent(new Key(block, trace)));
    }

    /** Evicts the spans that a download has already sent. */
    void release(BlockMeta block, TraceId trace) {
        spans.invalidate(new Key(block, trace));
    }

    private static long bytes(SpanColumns c) {
        long bytes =
                c.strings.bytes().length
                        + (long) Long.BYTES * c.elements.length
                        + SPAN_BYTES * c.spanId.length
                        + EVENT_OR_LINK_BYTES * (c.eventName.length + c.linkSpanId.length);
        for (AttributeColumns attributes :
                List.of(
                        c.resourceAttributes,
                        c.spanAttributes,
                        c.eventAttributes,
                        c.linkAttributes)) {
            bytes += ATTRIBUTE_BYTES * attributes.key().length;
        }
        return bytes;
    }
}
