package io.tempo.backend.job;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** A gauge with the unix time, in seconds, of the last successful job of each kind. Thread-safe. */
public final class LastSuccessfulJobs {

    private final String name;
    private final MeterRegistry registry;
    private final Map<JobKind, AtomicLong> seconds = new ConcurrentHashMap<>();

    /** Creates the gauge. A kind of job gets its series at its first success. */
    public LastSuccessfulJobs(String name, MeterRegistry registry) {
        this.name = name;
        this.registry = registry;
    }

    /** Notes that a job has succeeded just now. */
    public void record(JobKind kind) {
        seconds.computeIfAbsent(kind, this::register)
                .set(registry.config().clock().wallTime() / 1000);
    }

    private AtomicLong register(JobKind kind) {
        return registry.gauge(name, Tags.of("job_type", kind.label()), new AtomicLong());
    }
}
