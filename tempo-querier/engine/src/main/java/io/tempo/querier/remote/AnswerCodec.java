package io.tempo.querier.remote;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.Bounds;
import io.tempo.core.jobs.JobDone;
import io.tempo.core.jobs.JobFailed;
import io.tempo.core.jobs.JobFailureKind;
import io.tempo.core.jobs.JobWorkMessage;
import io.tempo.core.jobs.NamesAnswer;
import io.tempo.core.jobs.OutlineAnswer;
import io.tempo.core.jobs.PlacesAnswer;
import io.tempo.core.jobs.SpansAnswer;
import io.tempo.core.jobs.TracesAnswer;
import io.tempo.core.jobs.ValuesAnswer;
import io.tempo.core.jobs.Window;
import io.tempo.core.memory.MemoryRefusedException;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TypedValue;
import io.tempo.core.tempopb.SearchTagsV2Scope;
import io.tempo.core.traceql.engine.TraceQlEvaluationException;
import io.tempo.core.traceql.metrics.PartialSeries;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.ExcludedStoredBlocks;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobTooLargeException;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PositionCodec;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.TraceLocation;
import io.tempo.querier.job.TraceOutline;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Results of jobs as messages. */
final class AnswerCodec {

    private AnswerCodec() {}

    /** A result as message, its job's id not set. */
    static JobDone.Builder encode(JobResult result, Job job) {
        return encode(result, Optional.of(job));
    }

    /** Encodes a result without its job, which only the answer of a plugin needs. */
    static JobDone.Builder encode(JobResult result) {
        return encode(result, Optional.empty());
    }

    private static JobDone.Builder encode(JobResult result, Optional<Job> job) {
        JobWorkStats work = result.work();
        JobDone.Builder done =
                JobDone.newBuilder()
                        .setWork(
                                JobWorkMessage.newBuilder()
                                        .setTraces(work.traces())
                                        .setSpans(work.spans())
                                        .setBytes(work.bytes())
                                        .setRowGroups(work.rowGroups())
                                        .putAllSteps(work.steps())
                                        .setNanos(work.nanos())
                                        .addAllUnreadable(work.unreadable())
                                        .addAllGone(
                                                work.gone().stream().map(UUID::toString).toList()));
        result.sections().ifPresent(blocks -> done.setSections(ExcludedStoredBlocks.of(blocks).toBytes()));
        result.starts().map(SplitTraceCodec::window).ifPresent(done::setStarts);
        switch (result.answer()) {
            case Answer.Traces traces -> done.setTraces(traces(traces));
            case Answer.Names names -> done.setNames(names(names));
            case Answer.Values values -> {
                ValuesAnswer.Builder list = ValuesAnswer.newBuilder();
                values.values().forEach(value -> list.addValues(value.toProto()));
                done.setValues(list);
            }
            case Answer.Series series ->
                    done.setSeries(ByteString.copyFrom(series.series().baseBytes()))
                            .setFloatBuckets(ByteString.copyFrom(series.series().floatBucketBytes()));
            case Answer.OfPlugin answer -> CodecPlugin.INSTANCE.get().encode(answer, job.orElseThrow(), done);
            case Answer.Selection selection -> done.setSelection(IndexAnswerCodec.encode(selection));
            case Answer.Ids ids -> done.setIds(SplitTraceCodec.encode(ids));
            case Answer.Places places -> done.setPlaces(places(places));
            case Answer.Spans spans -> done.setSpans(spans(spans));
            case Answer.Outline outline -> {
                OutlineAnswer.Builder part = outline.spans().toMessage().toBuilder();
                outline.next().ifPresent(part::setNext);
                done.setOutline(part);
            }
        }
        return done;
    }

    private static TracesAnswer traces(Answer.Traces traces) {
        TracesAnswer.Builder list = TracesAnswer.newBuilder().setMoment(traces.moment());
        traces.failing().forEach(ids -> list.addFailing(SplitTraceCodec.bytes(ids)));
        for (TraceMatch match : traces.traces()) {
            // The first span set need not travel twice, as it does to clients.
            list.addMatches(
                    TracesAnswer.Match.newBuilder()
                            .setTrace(match.toProto(true).toBuilder().clearSpanSet())
                            .setDurationNanos(match.durationNanos()));
        }
        return list.build();
    }

    private static NamesAnswer names(Answer.Names names) {
        NamesAnswer.Builder list = NamesAnswer.newBuilder();
        names.names()
                .forEach(
                        (scope, keys) ->
                                list.addScopes(
                                        SearchTagsV2Scope.newBuilder()
                                                .setName(JobCodec.name(scope))
                                                .addAllTags(keys)));
        return list.build();
    }

    private static PlacesAnswer places(Answer.Places places) {
        PlacesAnswer.Builder list = PlacesAnswer.newBuilder();
        for (TraceLocation place : places.places()) {
            list.addPlaces(
                    PlacesAnswer.Place.newBuilder()
                            .setTrace(JobCodec.bytes(place.id()))
                            .setBlock(place.block().toString()));
        }
        return list.build();
    }

    private static SpansAnswer spans(Answer.Spans spans) {
        SpansAnswer.Builder message =
                SpansAnswer.newBuilder()
                        .setSpans(spans.spans().toByteString())
                        .setFiltered(spans.isFiltered());
        spans.next().ifPresent(next -> message.setNext(next.toByteString()));
        return message.build();
    }

    /**
     * The result that a message is.
     *
     * @throws IllegalArgumentException if it is none of the job's
     */
    static JobResult decode(JobDone done, Job job) {
        JobWorkMessage work = done.getWork();
        return new JobResult(
                answer(done, job),
                new JobWorkStats(
                        work.getTraces(),
                        work.getSpans(),
                        work.getBytes(),
                        work.getRowGroups(),
                        work.getNanos(),
                        work.getUnreadableList(),
                        work.getGoneList().stream().map(UUID::fromString).toList(),
                        work.getStepsMap()),
                done.hasStarts() ? Optional.of(bounds(done.getStarts())) : Optional.empty(),
                done.hasSections()
                        ? Optional.of(ExcludedStoredBlocks.of(done.getSections()).named())
                        : Optional.empty());
    }

    static Bounds bounds(Window window) {
        return new Bounds(window.getStartNanos(), window.getEndNanos());
    }

    /** Throws the exception that another process has reported, if it ends the query. */
    static void throwIfFinal(JobFailed failure) {
        if (failure.getShortOfMemory()) {
            throw new MemoryRefusedException(failure.getMessage(), true);
        } else if (failure.getKind() == JobFailureKind.NOT_EVALUABLE) {
            throw new TraceQlEvaluationException(failure.getMessage());
        } else if (failure.getKind() == JobFailureKind.TOO_LARGE) {
            throw new AnswerTooLargeException(failure.getMessage());
        }
    }

    /** What a failure of the kind {@code SPLIT} asks for. */
    static JobTooLargeException split(JobFailed failure) {
        return new JobTooLargeException(failure.getMessage(), failure.getPartitionsPerJob());
    }

    private static Answer answer(JobDone done, Job job) {
        return switch (done.getAnswerCase()) {
            case TRACES -> {
                List<TraceMatch> matches = new ArrayList<>();
                for (TracesAnswer.Match match : done.getTraces().getMatchesList()) {
                    matches.add(
                            TraceMatch.fromProto(match.getTrace())
                                    .withDuration(match.getDurationNanos()));
                }
                yield new Answer.Traces(
                        matches,
                        done.getTraces().getMoment(),
                        done.getTraces().getFailingList().stream().map(SplitTraceCodec::ids).toList());
            }
            case NAMES -> {
                Map<AttributeScope, List<String>> names = new EnumMap<>(AttributeScope.class);
                for (SearchTagsV2Scope scope : done.getNames().getScopesList()) {
                    names.put(JobCodec.scope(scope.getName()), scope.getTagsList());
                }
                yield new Answer.Names(names);
            }
            case VALUES ->
                    new Answer.Values(
                            done.getValues().getValuesList().stream()
                                    .map(value -> new TypedValue(value.getType(), value.getValue()))
                                    .toList());
            case SERIES -> {
                if (!(job.task() instanceof SeriesTask task)) {
                    throw new IllegalArgumentException("unexpected series in the result of another task");
                }
                yield new Answer.Series(
                        PartialSeries.fromBytes(task.plan(), done.getSeries().concat(done.getFloatBuckets()).toByteArray()));
            }
            case ROWS_RESULT, JOIN_RESULT, SUMS -> CodecPlugin.INSTANCE.get().decodeAnswer(done, job);
            case SELECTION -> IndexAnswerCodec.decode(done.getSelection(), job);
            case IDS -> SplitTraceCodec.decode(done.getIds());
            case PLACES -> places(done.getPlaces());
            case SPANS -> spans(done.getSpans());
            case OUTLINE -> {
                OutlineAnswer outline = done.getOutline();
                yield new Answer.Outline(
                        TraceOutline.of(outline),
                        outline.hasNext() ? Optional.of(outline.getNext()) : Optional.empty());
            }
            case ANSWER_NOT_SET -> throw new IllegalArgumentException("a result without an answer");
        };
    }

    private static Answer.Places places(PlacesAnswer message) {
        return new Answer.Places(
                message.getPlacesList().stream()
                        .map(
                                place ->
                                        new TraceLocation(
                                                PositionCodec.id(place.getTrace()),
                                                UUID.fromString(place.getBlock())))
                        .toList());
    }

    private static Answer.Spans spans(SpansAnswer message) {
        try {
            return new Answer.Spans(
                    TracesData.parseFrom(message.getSpans()),
                    message.hasNext()
                            ? Optional.of(JobCodec.span(message.getNext()))
                            : Optional.empty(),
                    message.getFiltered());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("spans that cannot be read: " + e.getMessage(), e);
        }
    }
}
