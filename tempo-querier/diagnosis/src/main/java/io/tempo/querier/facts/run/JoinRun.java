package io.tempo.querier.facts.run;

import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.querier.JobResources;
import io.tempo.querier.ReadErrors;
import io.tempo.querier.facts.JoinQuery;
import io.tempo.querier.facts.JoinResult;
import io.tempo.querier.facts.job.FactTask;
import io.tempo.querier.facts.job.JoinTask;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobTooLargeException;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SourceSlice;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;

/** Runs one job of a {@link JoinQuery}, and reads its sources one after the other. */
final class JoinRun {

    private JoinRun() {}

    /**
     * Runs the job.
     *
     * @param reader runs a job on the facts of one source, with the same resources
     */
    static <R extends JoinResult> JobResult of(
            JoinQuery<R> query,
            long queryStartNanos,
            List<SourceSlice> sources,
            JobResources resources,
            Function<Job, JobResult> reader) {
        long began = System.nanoTime();
        FactTask task = new FactTask(query.ofSources(), queryStartNanos);
        JoinQuery.Reducer<R> reducer = query.begin();
        ReadErrors errors = new ReadErrors();
        JobWorkStats work = JobWorkStats.NONE;
        List<UUID> sections = new ArrayList<>();
        for (int i = 0; i < sources.size(); i++) {
            SourceSlice source = sources.get(i);
            for (JobResult result :
                    read(new Job.PluginScan(source.tenant(), task, source.source()), reader)) {
                resources.keep(
                        reducer.add(
                                i,
                                FactSource.saltOf(source.tenant()),
                                task.answerOf(result).rows()));
                errors.add(result.work());
                work = work.plus(result.work());
                result.sections().ifPresent(sections::addAll);
            }
        }
        resources.begin(MemoryCategory.SCAN, 0);
        Answer answer = new JoinTask.Result(reducer.finish());
        resources.end();
        SearchStats stats = new SearchStats();
        stats.add(work.traces(), work.spans(), work.bytes());
        return new JobResult(
                        answer, errors.work(stats, work.rowGroups(), began).plusSteps(work.steps()))
                .withSections(sections);
    }

    private static List<JobResult> read(Job job, Function<Job, JobResult> reader) {
        try {
            return List.of(reader.apply(job));
        } catch (JobTooLargeException | AnswerTooLargeException e) {
            if (!job.isSplittable()) {
                throw e;
            }
            return PlannedJob.ofAnyTime(job, "").split(1).stream()
                    .map(PlannedJob::job)
                    .map(reader)
                    .toList();
        }
    }
}
