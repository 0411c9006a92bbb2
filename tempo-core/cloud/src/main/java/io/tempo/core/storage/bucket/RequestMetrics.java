package io.tempo.core.storage.bucket;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Metrics of the requests to a bucket, under Tempo's names. Thread-safe. */
public final class RequestMetrics {

    private static final Duration[] BUCKETS = {
        Duration.ofMillis(5),
        Duration.ofMillis(20),
        Duration.ofMillis(80),
        Duration.ofMillis(320),
        Duration.ofMillis(1280),
        Duration.ofMillis(5120)
    };

    private final MeterRegistry registry;
    private final Map<Outcome, Timer> timers = new ConcurrentHashMap<>();

    private record Outcome(String method, int status) {}

    public RequestMetrics(MeterRegistry registry) {
        this.registry = registry;
    }

    /** Reads that were asked again because their answers took long. */
    Counter hedged() {
        return registry.counter("tempodb_backend_hedged_roundtrips");
    }

    /** Requests that were given up, or not sent, because the bucket is unreachable or busy. */
    Counter failures() {
        return registry.counter("tempodb_backend_request_failures");
    }

    /**
     * Records an HTTP request whose response headers have just arrived; each retry is one.
     *
     * @param beganNanos {@link System#nanoTime} when it was sent
     */
    public void answered(String method, int status, long beganNanos) {
        timers.computeIfAbsent(new Outcome(method, status), this::timer)
                .record(Duration.ofNanos(System.nanoTime() - beganNanos));
    }

    private Timer timer(Outcome outcome) {
        return Timer.builder("tempodb_backend_request_duration_seconds")
                .tag("operation", outcome.method)
                .tag("status_code", Integer.toString(outcome.status))
                .serviceLevelObjectives(BUCKETS)
                .register(registry);
    }
}
