package io.tempo.querier.facts.job;

import com.google.protobuf.ByteString;

import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.facts.SummedFacts;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.jobs.IndexMessage;
import io.tempo.core.jobs.JobDone;
import io.tempo.core.jobs.JobMessage;
import io.tempo.core.jobs.SumsAnswer;
import io.tempo.querier.facts.FactQueryCodec;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.FactResultCodec;
import io.tempo.querier.facts.JoinCodec;
import io.tempo.querier.facts.JoinResult;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PluginTask;
import io.tempo.querier.remote.CodecPlugin;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The plugin that converts the tasks and answers of the diagnosis to and from protobuf messages.
 */
public final class FactJobCodec implements CodecPlugin {

    @Override
    public void encode(PluginTask<?> task, JobMessage.Builder message) {
        switch (task) {
            case PluginTask.Scan<?> scan -> message.setRowsQuery(((FactTask) scan).message());
            case PluginTask.Join<?> join ->
                    message.setJoinQuery(JoinCodec.encode(((JoinTask) join).query()));
        }
        message.setQueryAgeNanos(System.nanoTime() - task.queryStartNanos());
    }

    @Override
    public PluginTask<?> decodeTask(JobMessage message) {
        // The time in transit makes this later than the true start, which only asks for more spans.
        long queryStartNanos = System.nanoTime() - message.getQueryAgeNanos();
        try {
            return message.hasRowsQuery()
                    ? new FactTask(FactQueryCodec.decode(message.getRowsQuery()), queryStartNanos)
                    : new JoinTask(JoinCodec.decode(message.getJoinQuery()), queryStartNanos);
        } catch (IOException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    @Override
    public IndexMessage.Builder encode(IndexTask.OfPlugin<?> task, IndexMessage.Builder message) {
        SumTask sum = (SumTask) task;
        return encode(sum.query(), message.setWanted(sum.wanted()));
    }

    @Override
    public SumTask decodeTask(IndexMessage message, List<IndexEntry> files) {
        SumsQuery<?> query =
                switch (message.getQueryCase()) {
                    case COUNTS -> decode(message.getCounts());
                    case ROUTES -> decode(message.getRoutes());
                    case TIMES -> new SumsQuery.Times();
                    case ERRORS -> new SumsQuery.Errors();
                    default ->
                            throw new IllegalArgumentException(
                                    "expected a query for sums, got " + message.getQueryCase());
                };
        return new SumTask(query, files, message.getWanted());
    }

    @Override
    public void encode(Answer.OfPlugin answer, Job job, JobDone.Builder message) {
        switch (answer) {
            case FactTask.Result(FactResult rows) ->
                    message.setRowsResult(
                            FactResultCodec.encode(((FactTask) job.task()).query(), rows));
            case JoinTask.Result(JoinResult result) ->
                    message.setJoinResult(JoinCodec.encode(result));
            case SumTask.Result sums -> message.setSums(encode(sums));
            default -> throw new IllegalArgumentException("unknown answer: " + answer.getClass());
        }
    }

    @Override
    public Answer.OfPlugin decodeAnswer(JobDone message, Job job) {
        return switch (message.getAnswerCase()) {
            case ROWS_RESULT -> rows(message);
            case JOIN_RESULT -> joined(message);
            case SUMS -> decode(message.getSums(), job);
            default ->
                    throw new IllegalArgumentException(
                            "unknown answer: " + message.getAnswerCase());
        };
    }

    private static FactTask.Result rows(JobDone done) {
        try {
            return new FactTask.Result(FactResultCodec.decode(done.getRowsResult()));
        } catch (IOException e) {
            throw new IllegalArgumentException("rows that cannot be read: " + e.getMessage(), e);
        }
    }

    private static JoinTask.Result joined(JobDone done) {
        try {
            return new JoinTask.Result(JoinCodec.decode(done.getJoinResult()));
        } catch (IOException e) {
            throw new IllegalArgumentException("a join that cannot be read: " + e.getMessage(), e);
        }
    }

    private static IndexMessage.Builder encode(SumsQuery<?> query, IndexMessage.Builder message) {
        return switch (query) {
            case SumsQuery.Counts counts ->
                    message.setCounts(
                            IndexMessage.Counts.newBuilder()
                                    .setStored(encode(counts.stored()))
                                    .setPlan(encode(counts.spec()))
                                    .setFromSecond(counts.fromSecond())
                                    .setToSecond(counts.toSecond()));
            case SumsQuery.Routes routes ->
                    message.setRoutes(
                            IndexMessage.Routes.newBuilder()
                                    .setStepSeconds(routes.stepSeconds())
                                    .setFromSecond(routes.fromSecond())
                                    .setToSecond(routes.toSecond())
                                    .setMaxCells(routes.maxCells()));
            case SumsQuery.Times _ -> message.setTimes(IndexMessage.Times.getDefaultInstance());
            case SumsQuery.Errors _ -> message.setErrors(IndexMessage.Errors.getDefaultInstance());
        };
    }

    private static IndexMessage.Plan.Builder encode(CountSpec spec) {
        return IndexMessage.Plan.newBuilder()
                .setStartSecond(spec.startSecond())
                .setEndSecond(spec.endSecond())
                .setStepSeconds(spec.stepSeconds())
                .addAllKinds(spec.kinds().stream().map(Enum::name).sorted().toList());
    }

    private static SumsQuery<?> decode(IndexMessage.Counts counts) {
        return new SumsQuery.Counts(
                decode(counts.getStored()),
                decode(counts.getPlan()),
                counts.getFromSecond(),
                counts.getToSecond());
    }

    private static SumsQuery<?> decode(IndexMessage.Routes routes) {
        return new SumsQuery.Routes(
                routes.getStepSeconds(),
                routes.getFromSecond(),
                routes.getToSecond(),
                routes.getMaxCells());
    }

    private static CountSpec decode(IndexMessage.Plan message) {
        return new CountSpec(
                message.getStartSecond(),
                message.getEndSecond(),
                message.getStepSeconds(),
                message.getKindsList().stream()
                        .map(CountKey.Kind::valueOf)
                        .collect(Collectors.toSet()));
    }

    private static SumsAnswer encode(SumTask.Result answer) {
        SumsAnswer.Builder message =
                SumsAnswer.newBuilder()
                        .setBlocks(ByteString.copyFrom(answer.blocks().toByteArray()));
        answer.terms()
                .forEach(term ->
                        message.addTerms(ByteString.copyFrom(answer.section().encode(term))));
        return message.build();
    }

    /**
     * Decodes the result of a job.
     *
     * @throws IllegalArgumentException if it is damaged or does not fit the job
     */
    private static SumTask.Result decode(SumsAnswer message, Job job) {
        BitSet blocks = BitSet.valueOf(message.getBlocks().asReadOnlyByteBuffer());
        if (!(job.task() instanceof SumTask task)
                || blocks.length() > ((JobScope.Places) job.scope()).blocks().size()) {
            throw new IllegalArgumentException(
                    "the summed counts of an index job do not match the job's blocks");
        }
        SummedFacts<?> section = task.query().section();
        List<Cacheable> terms = new ArrayList<>();
        try {
            for (ByteString term : message.getTermsList()) {
                terms.add(section.decode(term.toByteArray()));
            }
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    "the summed counts of an index job cannot be decoded: " + e.getMessage(), e);
        }
        return new SumTask.Result(section, terms, blocks);
    }
}
