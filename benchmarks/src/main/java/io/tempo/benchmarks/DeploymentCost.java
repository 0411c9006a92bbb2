package io.tempo.benchmarks;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * The resources that each process of a deployment has used, since its start or in a period.
 *
 * @param jobs that the queries have had
 * @param byProcess by target
 */
record DeploymentCost(double seconds, long jobs, Map<String, Part> byProcess) {

    static final String COLUMNS =
            "%-17s %7s %7s %7s %8s %6s %6s %8s %7s"
                    .formatted(
                            "process", "s", "jobs", "CPU s", "reads", "lists", "writes", "MB",
                            "heap MB");

    /** The usage of one process. */
    record Part(double cpuSeconds, SlowBucket.Counts bucket) {}

    /** The usage so far. */
    static DeploymentCost of(BenchmarkDeployment deployment, SlowBucket bucket)
            throws IOException, InterruptedException {
        Map<String, Part> parts = new LinkedHashMap<>();
        deployment
                .processes()
                .forEach((target, process) ->
                        parts.put(
                                target,
                                new Part(ProcessCost.cpuSeconds(process), bucket.counts(target))));
        BenchmarkApiClient frontend = deployment.api(deployment.frontend());
        long jobs = Math.round(frontend.metric("tempo_query_frontend_jobs_per_query_sum"));
        return new DeploymentCost(0, jobs, parts);
    }

    /** The usage since an earlier moment, for work that took so many seconds. */
    DeploymentCost since(DeploymentCost before, double took) {
        Map<String, Part> parts = new LinkedHashMap<>();
        byProcess.forEach((target, now) -> {
            Part then = before.byProcess.get(target);
            parts.put(
                    target,
                    new Part(now.cpuSeconds - then.cpuSeconds, now.bucket.since(then.bucket)));
        });
        return new DeploymentCost(took, jobs - before.jobs, parts);
    }

    DeploymentCost withSeconds(double took) {
        return new DeploymentCost(took, jobs, byProcess);
    }

    double total(ToDoubleFunction<Part> figure) {
        return byProcess.values().stream().mapToDouble(figure).sum();
    }

    /** The figures of one process, and its heap after a full garbage collection. */
    String row(BenchmarkDeployment deployment, String target)
            throws IOException, InterruptedException {
        ProcessCost.collectGarbage(deployment.processes().get(target));
        Part part = byProcess.get(target);
        boolean isFrontend = target.equals(deployment.frontend());
        return "%-17s %7s %7s %7.2f %8d %6d %6d %8.1f %7.0f"
                .formatted(
                        target,
                        isFrontend ? "%.2f".formatted(seconds) : "",
                        isFrontend ? jobs : "",
                        part.cpuSeconds,
                        part.bucket.reads(),
                        part.bucket.listings(),
                        part.bucket.writes(),
                        (double) part.bucket.bytes() / 1e6,
                        deployment.api(target).metric("go_memstats_heap_inuse_bytes") / 1e6);
    }
}
