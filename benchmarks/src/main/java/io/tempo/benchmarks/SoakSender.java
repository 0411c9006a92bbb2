package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.load.LoadRequest;
import io.tempo.core.load.RequestSource;
import io.tempo.core.load.TrafficPattern;

import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Sends one shape of traffic at a steady rate to tenants of its own, and queries them in between.
 * One thread does both, so every count can be compared exactly with the acknowledged spans.
 */
final class SoakSender {

    private static final long QUERY_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final TrafficPattern shape;
    private final double spansPerSecond;
    private final int tenants;
    private final BenchmarkApiClient api;
    private final long startSeconds = Instant.now().getEpochSecond() - 900;
    private final Map<String, Long> acknowledged = new HashMap<>();
    private long spans;
    private long refusals;
    private long checks;

    SoakSender(TrafficPattern shape, double spansPerSecond, int tenants, BenchmarkApiClient api) {
        this.shape = shape;
        this.spansPerSecond = spansPerSecond;
        this.tenants = tenants;
        this.api = api;
    }

    /**
     * Sends and queries between two values of {@link System#nanoTime}.
     *
     * @throws IOException if a request fails or a count is wrong
     */
    void run(long beginNanos, long endNanos) throws IOException, InterruptedException {
        RequestSource source = shape.requests(1);
        long nextQuery =
                beginNanos
                        + QUERY_INTERVAL_NANOS
                                * (shape.ordinal() + 1)
                                / TrafficPattern.values().length;
        for (long number = 0; System.nanoTime() < endNanos; number++) {
            String tenant = shape.tenant(shape.toString(), number, tenants);
            LoadRequest request = new LoadRequest(source, number, tenant, shape.isCompressed());
            refusals += api.push(request);
            acknowledged.merge(tenant, (long) request.spans(), Long::sum);
            spans += request.spans();
            long due = beginNanos + (long) (spans / spansPerSecond * 1e9);
            TimeUnit.NANOSECONDS.sleep(Math.min(due, endNanos) - System.nanoTime());
            if (System.nanoTime() >= nextQuery) {
                nextQuery = System.nanoTime() + QUERY_INTERVAL_NANOS;
                if (shape == TrafficPattern.BULK) {
                    // Its spans start up to two seconds after they are sent; counts end at now.
                    TimeUnit.SECONDS.sleep(2);
                }
                query(tenant);
                checkCount(tenant);
            }
        }
    }

    /** A user's session: list tags, search, open a trace, draw a graph. */
    private void query(String tenant) throws IOException, InterruptedException {
        long end = Instant.now().getEpochSecond() + 60;
        long start = Math.max(startSeconds, end - 600);
        // Some shapes of traffic have more names than the list may hold.
        String tags = "/api/v2/search/tags?start=" + start + "&end=" + end;
        api.query(tenant, tags, BenchmarkApiClient.TIMEOUT, BenchmarkApiClient.Accepted.LIMITED);
        api.query(
                tenant, "/api/search", "{ name =~ \".*orders.*\" && status = error }", start, end);
        JsonNode found = api.query(tenant, "/api/search", "{ duration > 1ms }", start, end);
        if (found.path("traces").isEmpty()) {
            throw new IOException("a search of " + tenant + " found no trace");
        }
        api.trace(tenant, found.at("/traces/0/traceID").asText());
        String rate = "{} | rate() by (resource.service.name)";
        api.query(tenant, "/api/metrics/query_range", rate, start, end);
    }

    /** Checks the counts of all its tenants. */
    void checkCounts() throws IOException, InterruptedException {
        for (String tenant : acknowledged.keySet()) {
            checkCount(tenant);
        }
    }

    private void checkCount(String tenant) throws IOException, InterruptedException {
        long counted = api.count(tenant, startSeconds, Instant.now().getEpochSecond() + 60);
        long expected = acknowledged.get(tenant);
        if (counted != expected) {
            throw new IOException(
                    "%s has %,d spans, but %,d were acknowledged"
                            .formatted(tenant, counted, expected));
        }
        checks++;
    }

    @Override
    public String toString() {
        return "%-8s %,10d spans, %,5d tenants, %,6d exact counts, %,d retries"
                .formatted(shape, spans, acknowledged.size(), checks, refusals);
    }
}
