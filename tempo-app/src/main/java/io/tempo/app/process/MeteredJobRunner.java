package io.tempo.app.process;

import io.micrometer.core.instrument.Counter;
import io.tempo.core.server.RequestDurations;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.PluginTask;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.TagValuesTask;
import io.tempo.querier.job.Task;

import java.util.concurrent.CancellationException;

/**
 * Counts and times a querier's jobs, under the request metrics that Tempo has for them.
 * Thread-safe.
 */
final class MeteredJobRunner implements JobRunner {

    private final JobRunner runner;
    private final RequestDurations durations;
    private final Counter executed;

    MeteredJobRunner(JobRunner runner, Shell shell) {
        this.runner = runner;
        this.durations = shell.requests();
        this.executed = shell.metrics().counter("tempo_querier_worker_request_executed_total");
    }

    @Override
    public JobResult run(Job job, JobControl control) {
        long began = System.nanoTime();
        String status = "500";
        try {
            JobResult result = runner.run(job, control);
            status = "200";
            return result;
        } catch (CancellationException e) {
            status = "499";
            throw e;
        } finally {
            executed.increment();
            durations.record("GET", route(job.task()), status, System.nanoTime() - began);
        }
    }

    private static String route(Task<?> task) {
        return switch (task) {
            case SearchTask _, Task.OfParts<?> _ -> "querier_api_search";
            case SeriesTask _, PluginTask<?> _ -> "querier_api_metrics_query_range";
            case TagNamesTask _ -> "querier_api_v2_search_tags";
            case TagValuesTask _ -> "querier_api_v2_search_tag_tagname_values";
            case IndexTask<?> _ -> "querier_index";
            case Task.OfTraces<?> _ -> "querier_api_traces_traceid";
        };
    }
}
