package io.tempo.querier.job;

import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.Bounds;
import io.tempo.core.jobs.SpanPlace;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TraceIds;
import io.tempo.core.otlp.TraceCombiner;
import io.tempo.core.search.TagValues;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TypedValue;
import io.tempo.core.traceql.metrics.PartialSeries;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The data that a query job returns, such as matching traces or series. */
public sealed interface Answer {

    /** Heap bytes that this takes, roughly. */
    long memoryBytes();

    private static long bytesOf(Stream<String> tags) {
        return tags.mapToLong(tag -> TagValues.ENTRY_BYTES + tag.length()).sum();
    }

    /**
     * The traces that match, the first in the order of the search. One that was found in several
     * fragments is there twice, as {@link io.tempo.core.search.TopTraces#parts} says.
     *
     * @param moment when a partition of the span log was looked at; see {@link
     *     io.tempo.core.recent.RecentView#moment}. 0 for other sources
     * @param failing for each of some tests that a fragment of every match passes, the split traces
     *     whose fragment in the job's source is known to fail it
     */
    record Traces(List<TraceMatch> traces, long moment, List<TraceIds> failing) implements Answer {

        @Override
        public long memoryBytes() {
            long bytes = failing.stream().mapToLong(TraceIds::memoryBytes).sum();
            for (TraceMatch trace : traces) {
                bytes += trace.memoryBytes();
            }
            return bytes;
        }
    }

    /** The attribute names that a tag query has found. */
    record Names(Map<AttributeScope, List<String>> names) implements Answer {
        @Override
        public long memoryBytes() {
            return bytesOf(names.values().stream().flatMap(List::stream));
        }
    }

    /** The values that a tag query has found. */
    record Values(List<TypedValue> values) implements Answer {
        @Override
        public long memoryBytes() {
            return bytesOf(values.stream().map(TypedValue::value));
        }
    }

    /** The partial series of a metrics query. */
    record Series(PartialSeries series) implements Answer {

        @Override
        public long memoryBytes() {
            return series.memoryBytes();
        }
    }

    /** The answer to a task that a {@link QueryPlugin} defines. */
    non-sealed interface OfPlugin extends Answer {}

    /**
     * The result of an index job: which of its blocks and row groups still need a scan.
     *
     * @param choices one for each block, in the order of the job's scope
     * @param dayFiles how many day files were read
     * @param found the series or tags that the indexes have
     */
    record Selection(List<BlockScanDecision> choices, int dayFiles, Optional<Answer> found)
            implements Answer {

        @Override
        public long memoryBytes() {
            return (long) BlockScanDecision.BYTES * choices.size()
                    + found.map(Answer::memoryBytes).orElse(0L);
        }
    }

    /** The locations of traces: one for each trace and each source that has spans of it. */
    record Places(List<TraceLocation> places) implements Answer {

        /** The approximate heap size of one location. */
        private static final long BYTES = 128;

        @Override
        public long memoryBytes() {
            return BYTES * places.size();
        }
    }

    /**
     * Spans of a trace without their attributes, the oldest that a source has.
     *
     * @param next the position of the first span that did not fit; empty if all did
     */
    record Outline(TraceOutline spans, Optional<SpanPlace> next) implements Answer {

        @Override
        public long memoryBytes() {
            return spans.memoryBytes();
        }
    }

    /**
     * Spans of a trace, the oldest that all the sources asked have together.
     *
     * @param next the position of the first span that did not fit; empty if all did
     * @param isFiltered whether there are others, which were not wanted
     */
    record Spans(TracesData spans, Optional<Span> next, boolean isFiltered) implements Answer {

        /** The answer to a task that wants all spans or none, if they do not fit. */
        public static final Spans TOO_MANY =
                new Spans(
                        TracesData.getDefaultInstance(),
                        Optional.of(TraceCombiner.BEGINNING),
                        false);

        /** The approximate heap bytes of a decoded trace for each byte of its encoded form. */
        private static final long FACTOR = 4;

        /** Memory that a decoded trace takes, roughly. */
        public static long memoryBytes(long encodedBytes) {
            return FACTOR * encodedBytes;
        }

        @Override
        public long memoryBytes() {
            return memoryBytes(spans.getSerializedSize());
        }
    }

    /**
     * The trace IDs that a job has listed.
     *
     * @param bySource the IDs in each source that was asked; empty if none has answered
     * @param times the time range of a live-store's spans, in Unix nanoseconds; empty if it has
     *     none
     * @param ranges hash ranges that cover a live-store's traces; empty if they were not measured
     */
    record Ids(List<TraceIds> bySource, Optional<Bounds> times, List<HashRange> ranges)
            implements Answer {

        public static final Ids NONE = new Ids(List.of());

        /** Creates an answer with only IDs. */
        public Ids(List<TraceIds> bySource) {
            this(bySource, Optional.empty(), List.of());
        }

        @Override
        public long memoryBytes() {
            return bySource.stream().mapToLong(TraceIds::memoryBytes).sum();
        }
    }
}
