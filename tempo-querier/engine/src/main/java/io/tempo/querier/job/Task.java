package io.tempo.querier.job;

import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.index.flat.FlatQuery;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.jobs.SpanPlace;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.otlp.TraceCombiner;
import io.tempo.core.traceql.Pipeline;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The computation that a job performs, such as a search. Immutable; shared by all jobs of a query.
 *
 * @param <A> the type of its answer
 */
public sealed interface Task<A extends Answer>
        permits Task.OfTables, Task.OfTraces, Task.OfParts, PluginTask, IndexTask {

    /** The answer in the result of a job with this task. */
    // A job's result has the answer of its own task.
    @SuppressWarnings("unchecked")
    default A answerOf(JobResult result) {
        return (A) result.answer();
    }

    /** A task that scans whole tables. */
    sealed interface OfTables<A extends Answer> extends Task<A>
            permits SearchTask, SeriesTask, TagNamesTask, TagValuesTask {

        /** First nanosecond of the window; unix time. */
        long startNanos();

        /** Last nanosecond of the window; unix time. */
        long endNanos();

        /** Returns the time window, and whether traces or span starts must lie in it. */
        default IndexSearch.Window window() {
            IndexSearch.Overlap overlap =
                    this instanceof SeriesTask ? IndexSearch.Overlap.SPAN_STARTS : IndexSearch.Overlap.TRACES;
            return new IndexSearch.Window(startNanos(), endNanos(), overlap);
        }

        /** Whether indexes and cached results may be used; false with {@code index=false}. */
        boolean usesIndex();

        /** Whether results may be cached: only if {@link #key} has all that they depend on. */
        default boolean isCacheable() {
            return usesIndex();
        }

        /** Returns the index condition that a row group must meet to affect the answer. */
        IndexPredicate condition();

        /** Whether what it finds of a span depends on the other spans of its trace. */
        default boolean needsWholeTraces() {
            return false;
        }

        /** Returns the query's {@link io.tempo.core.traceql.SpanRelations#fragmentFilters}. */
        default List<Pipeline> fragmentFilters() {
            return List.of();
        }

        /** Whether its evaluation can fail on some spans, which an index must then not hide. */
        default boolean canFail() {
            return false;
        }

        /** Present if the flat tables of indexes may answer in place of the blocks. */
        default Optional<FlatQuery> flatQuery() {
            return Optional.empty();
        }

        /** Returns the cache key, which is equal for tasks that differ only in their window. */
        TaskKey key();

        /**
         * Creates the visitor that builds one job's answer.
         *
         * @param skipped gives the traces that are left out of the current table. Tags leave out
         *     none
         */
        TableVisitor<A> begin(JobControl control, Supplier<TraceIds> skipped);
    }

    /** A task that looks up traces by their IDs. */
    sealed interface OfTraces<A extends Answer> extends Task<A> {}

    /** Finds out which sources have spans of traces. */
    record FindTraces(List<TraceId> ids) implements OfTraces<Answer.Places> {

        public FindTraces {
            ids = List.copyOf(ids);
        }
    }

    /**
     * Reads spans of a trace, the oldest first. Spans that do not fit into the answer are requested
     * by a further task.
     *
     * @param filter which spans are wanted
     * @param begin the {@link TraceCombiner#end} of what came before; {@link
     *     TraceCombiner#BEGINNING} if that is nothing
     * @param maxBytes the limit on the spans' encoded size; at least one span is always returned
     */
    record ReadTrace(TraceId id, SpanFilter filter, Span begin, long maxBytes)
            implements OfTraces<Answer.Spans> {}

    /**
     * Reads all spans of several traces, so that each Parquet page is decompressed once. Each
     * resource of the answer has spans of one trace. If the spans are too many, the answer has
     * none, and a {@code next}.
     *
     * @param maxBytes the limit on the spans' encoded size
     */
    record ReadTraces(TraceIds ids, long maxBytes) implements OfTraces<Answer.Spans> {}

    /**
     * Reads the outline of a trace, the oldest spans first, in as many answers as it takes.
     *
     * @param filter which spans are wanted
     * @param begin {@code next} of the answer before; the default instance if there was none
     * @param maxBytes the limit on the answer's encoded size; at least one span is always returned
     */
    record ReadOutline(TraceId id, SpanFilter filter, SpanPlace begin, long maxBytes)
            implements OfTraces<Answer.Outline> {}

    /** A step in finding or joining split traces. */
    sealed interface OfParts<A extends Answer> extends Task<A> {

        /** The answer without data. */
        default Answer nothing() {
            return switch (this) {
                case ReadRecent _ -> new Answer.Spans(TracesData.getDefaultInstance(), Optional.empty(), false);
                case FindSplit _, ListRecent _ -> Answer.Ids.NONE;
            };
        }
    }

    /** A step in finding or joining split traces that only a live-store can run. */
    sealed interface OfRecent<A extends Answer> extends OfParts<A> {}

    /**
     * Finds the split traces among {@link JobScope.Shares}.
     *
     * @param targets only traces with a fragment in one of so many first sources are wanted
     * @param maxParts the answer is cut, and says so, at this many fragments
     * @param range only traces with such a hash are wanted
     */
    record FindSplit(int targets, int maxParts, HashRange range) implements OfParts<Answer.Ids> {

        /** Asks each source only for the traces of its share. */
        public static FindSplit lookupIn(HashRange range) {
            return new FindSplit(0, 0, range);
        }

        /** Whether it is a {@link #lookupIn lookup}. */
        public boolean isLookup() {
            return targets == 0;
        }

        /** Why an answer is partial that has reached a limit of fragments. */
        public static String tooMany(long maxParts) {
            return "split traces have over %d parts, more than fit in memory, and were judged part by part: ask for a shorter time range"
                    .formatted(maxParts);
        }
    }

    /**
     * Asks a live-store for the times of its spans, and perhaps for more.
     *
     * @param idsIn if present, the ids of its traces in this range
     * @param withRanges whether to measure the hash ranges of its traces
     */
    record ListRecent(Optional<HashRange> idsIn, boolean withRanges) implements OfRecent<Answer.Ids> {
        public static final ListRecent TIMES = new ListRecent(Optional.empty(), false);
        public static final ListRecent RANGES = new ListRecent(Optional.empty(), true);
    }

    /**
     * Asks a live-store for all its spans of some traces. If these are too many, the answer has
     * none, and a {@code next}.
     */
    record ReadRecent(TraceIds ids) implements OfRecent<Answer.Spans> {}
}
