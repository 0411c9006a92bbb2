package io.tempo.querier.job;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.index.search.Condition;
import io.tempo.core.jobs.SpanPlace;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.TraceCombiner;

import java.util.List;

/**
 * The question that a job answers. Immutable; shared by all jobs of a query.
 *
 * @param <A> the type of its answer
 */
public sealed interface Task<A extends Answer> {

    /** The type of the answer to this task. */
    Class<A> answerType();

    /**
     * The answer in the result of a job with this task.
     *
     * @throws ClassCastException if it is the result of another kind of task
     */
    default A answerOf(JobResult result) {
        return answerType().cast(result.answer());
    }

    /** A question that is answered by looking at whole tables. */
    sealed interface OfTables<A extends Answer> extends Task<A>
            permits SearchTask, SeriesTask, TagNamesTask, TagValuesTask {

        /** First nanosecond of the window; unix time. */
        long startNanos();

        /** Last nanosecond of the window; unix time. */
        long endNanos();

        /** Whether indexes and cached results may be used; false with {@code index=false}. */
        boolean usesIndex();

        /** What a row group must have to change the answer. */
        Condition condition();

        /** What is asked, apart from the window: equal for tasks that ask the same. */
        Object key();

        /** Begins an answer. */
        TableVisitor<A> begin(JobControl control);
    }

    /** A question about traces by their ids. */
    sealed interface OfTraces<A extends Answer> extends Task<A> {}

    /** Finds out which places have spans of traces. */
    record FindTraces(List<TraceId> ids) implements OfTraces<Answer.Places> {

        public FindTraces {
            ids = List.copyOf(ids);
        }

        @Override
        public Class<Answer.Places> answerType() {
            return Answer.Places.class;
        }
    }

    /**
     * Reads spans of a trace, the oldest first. What an answer has no room for is asked for again,
     * from there on.
     *
     * @param filter which spans are wanted
     * @param begin the {@link TraceCombiner#end} of what came before; {@link
     *     TraceCombiner#BEGINNING} if that is nothing
     * @param maxBytes how large the spans may be together, encoded; one always comes
     */
    record ReadTrace(TraceId id, SpanFilter filter, Span begin, long maxBytes)
            implements OfTraces<Answer.Spans> {

        @Override
        public Class<Answer.Spans> answerType() {
            return Answer.Spans.class;
        }
    }

    /**
     * Reads the outline of a trace, the oldest spans first, in as many answers as it takes.
     *
     * @param filter which spans are wanted
     * @param begin {@code next} of the answer before; the default instance if there was none
     * @param maxBytes how large the answer may be, encoded; one span always comes
     */
    record ReadOutline(TraceId id, SpanFilter filter, SpanPlace begin, long maxBytes)
            implements OfTraces<Answer.Outline> {

        @Override
        public Class<Answer.Outline> answerType() {
            return Answer.Outline.class;
        }
    }
}
