package io.tempo.querier;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.AttributeColumns;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.model.TraceId;

import java.time.Duration;
import java.util.List;

/**
 * Keeps the spans of a large trace between its pages. A trace is one row of a block and can only be
 * decoded whole, so without this cache the cost of a download grows with the square of its size.
 * The garbage collector drops entries before the heap runs out. Thread-safe.
 */
final class DecodedTraces {

    /** Enough for a client to take one page. */
    private static final Duration IDLE = Duration.ofSeconds(15);

    /** Bytes of all columns for one row. */
    private static final long SPAN_BYTES = 90;

    private static final long ATTRIBUTE_BYTES = 13;
    private static final long EVENT_OR_LINK_BYTES = 20;

    private record Key(BlockMeta block, TraceId trace) {}

    private final Cache<Key, SpanColumns> spans;

    DecodedTraces(long maxBytes) {
        spans =
                Caffeine.newBuilder()
                        .maximumWeight(maxBytes)
                        .<Key, SpanColumns>weigher(
                                (key, columns) -> Math.clamp(bytes(columns), 0, Integer.MAX_VALUE))
                        .softValues()
                        .expireAfterAccess(IDLE)
                        .scheduler(Scheduler.systemScheduler())
                        .build();
    }

    /** The spans that a block has of a trace; null if they are not cached. */
    SpanColumns get(BlockMeta block, TraceId trace) {
        return spans.getIfPresent(new Key(block, trace));
    }

    void put(BlockMeta block, TraceId trace, SpanColumns columns) {
        spans.put(new Key(block, trace), columns);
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
