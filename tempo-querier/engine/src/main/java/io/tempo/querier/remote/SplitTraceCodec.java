package io.tempo.querier.remote;

import com.google.protobuf.ByteString;

import io.tempo.core.columns.Bounds;
import io.tempo.core.jobs.IdsAnswer;
import io.tempo.core.jobs.JobMessage;
import io.tempo.core.jobs.SplitMessage;
import io.tempo.core.jobs.Window;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceIds;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PluginTask;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceSubset;

import java.util.Optional;

/** Converts the parts of jobs and results that concern split traces to and from protobuf. */
final class SplitTraceCodec {
    private SplitTraceCodec() {}

    /** Whether a job has anything to do with split traces. */
    static boolean isNeeded(Job job) {
        return job.task() instanceof Task.OfParts
                || job.scope() instanceof JobScope.Shares
                || !job.subset().equals(TraceSubset.ALL);
    }

    static void encode(Job job, JobMessage.Builder message) {
        TraceSubset subset = job.subset();
        SplitMessage.Builder split =
                SplitMessage.newBuilder()
                        .setWithout(bytes(subset.without()))
                        .setJoinsRecent(subset.joinsRecent());
        switch (job.task()) {
            case Task.FindSplit find ->
                    split.setHashRange(find.range().toText())
                            .getFindSplitBuilder()
                            .setTargets(find.targets())
                            .setMaxParts(find.maxParts());
            case Task.ListRecent list ->
                    split.setListRecent(list.idsIn().isPresent())
                            .setHashRange(list.idsIn().map(HashRange::toText).orElse(""))
                            .setWithRanges(list.withRanges());
            case Task.ReadRecent read -> split.setReadRecent(bytes(read.ids()));
            case Task.OfTables<?> _, Task.OfTraces<?> _, PluginTask<?> _, IndexTask<?> _ -> {}
        }
        if (job.scope() instanceof JobScope.Shares all) {
            for (SourceSlice share : all.shares()) {
                JobMessage.Builder source =
                        JobMessage.newBuilder().setTenant(share.tenant().value());
                JobCodec.encode(share.source(), source, message);
                split.addSharesBuilder()
                        .setPlace(source)
                        .setTimes(window(share.times()))
                        .setTraces(bytes(share.traces()));
            }
        }
        message.setSplit(split);
    }

    /** Returns the task that replaces that of the rest of a message, if there is one. */
    static Optional<Task<?>> task(SplitMessage split) {
        HashRange range = HashRange.ofText(split.getHashRange());
        return switch (split.getTaskCase()) {
            case FIND_SPLIT ->
                    Optional.of(
                            new Task.FindSplit(
                                    split.getFindSplit().getTargets(),
                                    split.getFindSplit().getMaxParts(),
                                    range));
            case LIST_RECENT ->
                    Optional.of(
                            new Task.ListRecent(
                                    Optional.of(range).filter(_ -> split.getListRecent()),
                                    split.getWithRanges()));
            case READ_RECENT -> Optional.of(new Task.ReadRecent(ids(split.getReadRecent())));
            case TASK_NOT_SET -> Optional.empty();
        };
    }

    static JobScope.Shares shares(JobMessage job) {
        return new JobScope.Shares(
                job.getSplit().getSharesList().stream().map(share -> decode(share, job)).toList());
    }

    static TraceSubset subset(SplitMessage split) {
        return split.equals(SplitMessage.getDefaultInstance())
                ? TraceSubset.ALL
                : new TraceSubset(ids(split.getWithout()), split.getJoinsRecent());
    }

    private static SourceSlice decode(SplitMessage.Share share, JobMessage job) {
        JobMessage source =
                share.getPlace().toBuilder()
                        .addAllDedicatedColumns(job.getDedicatedColumnsList())
                        .build();
        return new SourceSlice(
                new TenantId(source.getTenant()),
                JobCodec.expect(JobScope.Source.class, JobCodec.scope(source)),
                AnswerCodec.bounds(share.getTimes()),
                ids(share.getTraces()));
    }

    static IdsAnswer encode(Answer.Ids answer) {
        IdsAnswer.Builder message = IdsAnswer.newBuilder();
        answer.bySource().forEach(ids -> message.addByPlace(bytes(ids)));
        answer.times().map(SplitTraceCodec::window).ifPresent(message::setTimes);
        answer.ranges().forEach(range -> message.addHashRanges(range.toText()));
        return message.build();
    }

    static Answer.Ids decode(IdsAnswer message) {
        return new Answer.Ids(
                message.getByPlaceList().stream().map(SplitTraceCodec::ids).toList(),
                message.hasTimes()
                        ? Optional.of(AnswerCodec.bounds(message.getTimes()))
                        : Optional.empty(),
                message.getHashRangesList().stream().map(HashRange::ofText).toList());
    }

    static Window window(Bounds times) {
        return Window.newBuilder().setStartNanos(times.min()).setEndNanos(times.max()).build();
    }

    static ByteString bytes(TraceIds ids) {
        return ByteString.copyFrom(ids.toBytes());
    }

    static TraceIds ids(ByteString bytes) {
        return TraceIds.fromBytes(bytes.asReadOnlyByteBuffer());
    }
}
