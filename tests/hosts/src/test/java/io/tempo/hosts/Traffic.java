package io.tempo.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.tempo.core.testing.Traces;
import io.tempo.hosts.Operation.BadResult;
import io.tempo.hosts.Operation.Outcome;

import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Begins one push and one query every second, whether or not earlier ones have ended, and checks
 * each result against the acknowledged spans. Queries take turns: a count, a lookup and a search.
 * Thread-safe.
 */
final class Traffic implements AutoCloseable {

    static final int SPANS_PER_PUSH = 50;
    private static final int TRACES_PER_PUSH = 5;

    /** An unmarked result may lack newer spans: {@code live_store.fail_on_high_lag} allows 5 s. */
    private static final Duration VISIBLE_AFTER = Duration.ofSeconds(7);

    private static final Set<Integer> RETRYABLE = Set.of(429, 502, 503, 504);
    private static final int MAX_ATTEMPTS = 60;
    private static final ObjectMapper JSON = new ObjectMapper();

    private record Push(int number, Instant sent, Instant acknowledged) {}

    private final LoadBalancer balancer;
    private final List<Host> receivers;
    private final List<Host> frontends;
    private final Instant start = Instant.now();
    private final NavigableMap<Integer, Push> acknowledged = new ConcurrentSkipListMap<>();
    private final List<Operation> pushes = new CopyOnWriteArrayList<>();
    private final List<Operation> queries = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    Traffic(LoadBalancer balancer, List<Host> receivers, List<Host> frontends) {
        this.balancer = balancer;
        this.receivers = receivers;
        this.frontends = frontends;
        var _ = timer.scheduleAtFixedRate(this::tick, 0, 1, TimeUnit.SECONDS);
    }

    List<Operation> pushes() {
        return List.copyOf(pushes);
    }

    List<Operation> queries() {
        return List.copyOf(queries);
    }

    private void tick() {
        int number = pushes.size();
        pushes.add(Operation.start(() -> push(number)));
        List<Push> visible = visible(start);
        if (!visible.isEmpty()) {
            Push any = visible.get(ThreadLocalRandom.current().nextInt(visible.size()));
            queries.add(
                    Operation.start(
                            switch (number % 3) {
                                case 0 -> () -> checkCount(Instant.now().minusSeconds(120));
                                case 1 ->
                                        () ->
                                                checkLookup(
                                                        number % 2 == 0 ? any : visible.getLast());
                                default -> () -> checkSearch(visible.getLast());
                            }));
        }
    }

    /** The pushes since a time that every unmarked result must have by now. */
    private List<Push> visible(Instant since) {
        Instant limit = Instant.now().minus(VISIBLE_AFTER);
        return acknowledged.values().stream()
                .filter(push -> !push.sent.isBefore(since) && push.acknowledged.isBefore(limit))
                .toList();
    }

    /** As OpenTelemetry's exporters do: a timeout of 10 s, and the same bytes after a back-off. */
    private void push(int number) throws BadResult, InterruptedException {
        Instant sent = Instant.now();
        byte[] body = request(number, sent);
        String failure = "";
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            try {
                HttpResponse<String> response = balancer.send(receivers, to -> export(to, body));
                if (response.statusCode() == 200 && response.body().length() <= 2) {
                    acknowledged.put(number, new Push(number, sent, Instant.now()));
                    return;
                }
                failure = response.statusCode() + " " + response.body();
                if (!RETRYABLE.contains(response.statusCode())) {
                    break;
                }
            } catch (IOException e) {
                failure = e.getMessage();
            }
            Thread.sleep(Math.min(5000, Math.round(1000 * Math.pow(1.5, attempt))));
        }
        throw new BadResult(Outcome.FAILED, failure);
    }

    private static HttpRequest export(Host receiver, byte[] body) {
        return Http.request(receiver, 4318, "/v1/traces", Duration.ofSeconds(10))
                .header("Content-Type", "application/x-protobuf")
                .POST(HttpRequest.BodyPublishers.ofByteArray(body))
                .build();
    }

    private static byte[] request(int number, Instant now) {
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        ResourceSpans.Builder resource = request.addResourceSpansBuilder();
        resource.getResourceBuilder().addAttributes(Traces.attribute("service.name", "shop"));
        ScopeSpans.Builder scope = resource.addScopeSpansBuilder();
        long nanos = TimeUnit.MILLISECONDS.toNanos(now.toEpochMilli());
        for (int span = 0; span < SPANS_PER_PUSH; span++) {
            scope.addSpansBuilder()
                    .setTraceId(ByteString.fromHex(traceId(number, span % TRACES_PER_PUSH)))
                    .setSpanId(ByteString.fromHex("%08x%08x".formatted(number + 1, span)))
                    .setName("work")
                    .setStartTimeUnixNano(nanos)
                    .setEndTimeUnixNano(nanos + 1_000_000)
                    .addAttributes(Traces.attribute("push", Integer.toString(number)));
        }
        return request.build().toByteArray();
    }

    private static String traceId(int push, int trace) {
        byte[] name = (push + " " + trace).getBytes(UTF_8);
        return UUID.nameUUIDFromBytes(name).toString().replace("-", "");
    }

    /**
     * Counts all spans since a time, and returns how many count twice.
     *
     * @throws BadResult also if spans are missing
     */
    int audit(Instant since) throws BadResult, IOException, InterruptedException {
        return surplus(since).values().stream().mapToInt(Integer::intValue).sum();
    }

    private void checkCount(Instant since) throws BadResult, IOException, InterruptedException {
        Map<Integer, Integer> surplus = surplus(since);
        if (!surplus.isEmpty()) {
            throw new BadResult(Outcome.DOUBLED, "surplus spans by push: " + surplus);
        }
    }

    private Map<Integer, Integer> surplus(Instant since)
            throws BadResult, IOException, InterruptedException {
        List<Push> expected = visible(since);
        Map<Integer, Integer> counts = new HashMap<>();
        String query = encode("{ } | count_over_time() by (span.push)");
        for (JsonNode series : get("/api/metrics/query?q=" + query, since).path("series")) {
            counts.put(
                    series.at("/labels/0/value/stringValue").asInt(),
                    (int) Math.round(series.path("value").asDouble()));
        }
        Map<Integer, Integer> surplus = new HashMap<>();
        for (Push push : expected) {
            int count = counts.getOrDefault(push.number, 0);
            if (count < SPANS_PER_PUSH) {
                throw wrong("a count", push, count, SPANS_PER_PUSH);
            } else if (count > SPANS_PER_PUSH) {
                surplus.put(push.number, count - SPANS_PER_PUSH);
            }
        }
        return surplus;
    }

    private void checkLookup(Push push) throws BadResult, IOException, InterruptedException {
        JsonNode trace = get("/api/v2/traces/" + traceId(push.number, 0) + "?", push.sent);
        int spans = trace.findValues("spanId").size();
        if (spans != SPANS_PER_PUSH / TRACES_PER_PUSH) {
            throw wrong("a lookup", push, spans, SPANS_PER_PUSH / TRACES_PER_PUSH);
        }
    }

    private void checkSearch(Push push) throws BadResult, IOException, InterruptedException {
        String query = encode("{ span.push = \"%d\" }".formatted(push.number));
        int traces =
                get("/api/search?q=" + query, push.sent.minusSeconds(90)).path("traces").size();
        if (traces != TRACES_PER_PUSH) {
            throw wrong("a search", push, traces, TRACES_PER_PUSH);
        }
    }

    private static BadResult wrong(String query, Push push, int found, int expected) {
        return new BadResult(
                found < expected ? Outcome.INCOMPLETE : Outcome.DOUBLED,
                "%s has %d instead of %d for %s".formatted(query, found, expected, push));
    }

    private JsonNode get(String path, Instant since)
            throws BadResult, IOException, InterruptedException {
        String ranged =
                "%s&start=%d&end=%d"
                        .formatted(
                                path, since.getEpochSecond() - 2, Instant.now().getEpochSecond());
        HttpResponse<String> response =
                balancer.send(
                        frontends,
                        to ->
                                Http.request(
                                                to,
                                                TempoImage.HTTP_PORT,
                                                ranged,
                                                Duration.ofSeconds(35))
                                        .build());
        Optional<String> partial = response.headers().firstValue("x-tempo-partial");
        if (response.statusCode() != 200 && response.statusCode() != 404) {
            throw new BadResult(Outcome.FAILED, response.statusCode() + " " + response.body());
        } else if (partial.isPresent()) {
            throw new BadResult(Outcome.PARTIAL, partial.get());
        }
        return JSON.readTree(response.statusCode() == 200 ? response.body() : "{}");
    }

    private static String encode(String query) {
        return URLEncoder.encode(query, UTF_8);
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
