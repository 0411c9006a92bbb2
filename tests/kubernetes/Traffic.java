package kubernetes;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Pushes spans to the release {@code tempo} and queries them, until the file {@code /tmp/stop}
 * exists. Then it counts all spans, and exits with code 1 if the mode has broken a promise. The
 * script {@code run} starts it in a pod, so that it uses the services as applications do.
 *
 * <p>The arguments are the chart's mode, and the seconds after which a query is slow.
 */
final class Traffic {

    private static final int SPANS_PER_REQUEST = 3;

    /** Live-stores read from Kafka, and are ready with a lag of up to 10 seconds. */
    private static final Duration VISIBLE_AFTER = Duration.ofSeconds(15);

    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final Pattern COUNT =
            Pattern.compile("\"intValue\":\"(\\d+)\"}}],\"value\":(\\d+)");

    private enum Problem {
        FAILED,
        PARTIAL,
        SLOW,
        /** A result lacks spans or has them twice, and is not marked as partial. */
        WRONG
    }

    /** An acknowledged request. Its index in {@link #requests} is its number. */
    private record Request(Instant acknowledged, boolean retried) {}

    /** A query about the spans up to a request. */
    private interface Query {
        String path(int request);
    }

    /** Says what is wrong with the response to a {@link Query}. */
    private interface Check {
        Optional<String> mistake(int request, String body);
    }

    private final HttpClient client =
            HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    .connectTimeout(Duration.ofSeconds(10))
                    .build();
    private final Instant began = Instant.now();
    private final List<Request> requests = new CopyOnWriteArrayList<>();
    private final String mode;
    private final Duration slow;

    // Guarded by this.
    private final Map<Problem, Integer> problems = new EnumMap<>(Problem.class);
    private int queries;
    private Duration longest = Duration.ZERO;

    private Traffic(String mode, Duration slow) {
        this.mode = mode;
        this.slow = slow;
    }

    public static void main(String[] arguments) throws Exception {
        System.setProperty("jdk.httpclient.allowRestrictedHeaders", "connection");
        Traffic traffic =
                new Traffic(arguments[0], Duration.ofSeconds(Long.parseLong(arguments[1])));
        traffic.run();
        boolean counted = traffic.countAll();
        System.exit(traffic.reportQueries() && counted ? 0 : 1);
    }

    private void run() throws Exception {
        List<Callable<Void>> loops =
                List.of(
                        this::push,
                        () -> ask("lookup", n -> "/api/v2/traces/" + traceId(n), Traffic::lookedUp),
                        () -> ask("search", this::search, Traffic::found),
                        () ->
                                ask(
                                        "count",
                                        n -> count(recent(n), n),
                                        (n, body) -> miscounted(recent(n), n, body)));
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Void> loop : threads.invokeAll(loops)) {
                loop.get();
            }
        }
    }

    private static boolean isStopped() {
        return Files.exists(Path.of("/tmp/stop"));
    }

    /** Retries with the same bytes, as an exporter does. */
    private Void push() throws InterruptedException {
        while (!isStopped()) {
            int number = requests.size();
            HttpRequest request =
                    request("http://tempo-otlp:4318/v1/traces")
                            .header("Content-Type", "application/json")
                            .POST(HttpRequest.BodyPublishers.ofString(spans(number)))
                            .build();
            Instant deadline = Instant.now().plus(PATIENCE);
            Optional<String> failure = failure(request);
            boolean retried = failure.isPresent();
            failure.ifPresent(reason -> log("request " + number + " is retried: " + reason));
            while (failure.isPresent()) {
                if (Instant.now().isAfter(deadline)) {
                    throw new IllegalStateException("spans are refused: " + failure.get());
                }
                Thread.sleep(500);
                failure = failure(request);
            }
            requests.add(new Request(Instant.now(), retried));
            Thread.sleep(500);
        }
        return null;
    }

    private Optional<String> failure(HttpRequest push) throws InterruptedException {
        try {
            HttpResponse<String> response = client.send(push, HttpResponse.BodyHandlers.ofString());
            return response.statusCode() == 200 ? Optional.empty() : Optional.of(status(response));
        } catch (IOException e) {
            return Optional.of(e.toString());
        }
    }

    private static String spans(int request) {
        List<String> spans = new ArrayList<>();
        for (int span = 1; span <= SPANS_PER_REQUEST; span++) {
            spans.add(
                    """
                    {"traceId": "%s", "spanId": "%016x", "name": "check",
                     "startTimeUnixNano": "%3$d000000", "endTimeUnixNano": "%3$d000001",
                     "attributes": [{"key": "request", "value": {"intValue": "%4$d"}}]}
                    """
                            .formatted(
                                    traceId(request), span, System.currentTimeMillis(), request));
        }
        return "{\"resourceSpans\": [{\"scopeSpans\": [{\"spans\": " + spans + "}]}]}";
    }

    /** Spreads the traces over partitions and replicas. Searches would omit leading zeros. */
    private static String traceId(int request) {
        return "f%015x%016x".formatted(request, (request + 1L) * 0x9e3779b97f4a7c15L);
    }

    private Void ask(String kind, Query query, Check check) throws InterruptedException {
        while (!isStopped()) {
            Thread.sleep(2000);
            int request = requests.size() - 1;
            Instant visible = Instant.now().minus(VISIBLE_AFTER);
            while (request >= 0 && requests.get(request).acknowledged().isAfter(visible)) {
                request--;
            }
            if (request >= 0) {
                askOnce(kind + " of request " + request, request, query, check);
            }
        }
        return null;
    }

    private void askOnce(String name, int request, Query query, Check check)
            throws InterruptedException {
        long start = System.nanoTime();
        try {
            HttpResponse<String> response = get(query.path(request));
            Optional<String> partial = partial(response);
            if (partial.isPresent()) {
                note(Problem.PARTIAL, name, partial.get());
            } else if (response.statusCode() != 200) {
                note(Problem.FAILED, name, status(response));
            } else {
                check.mistake(request, response.body())
                        .ifPresent(mistake -> note(Problem.WRONG, name, mistake));
            }
        } catch (IOException e) {
            note(Problem.FAILED, name, e.toString());
        }
        answered(name, Duration.ofNanos(System.nanoTime() - start));
    }

    private synchronized void answered(String name, Duration time) {
        queries++;
        longest = time.compareTo(longest) > 0 ? time : longest;
        if (time.compareTo(slow) > 0) {
            // The load tells a saturated node from a wait for a dead address.
            double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
            note(Problem.SLOW, name, "%d ms, load average %.1f".formatted(time.toMillis(), load));
        }
    }

    private synchronized void note(Problem problem, String name, String detail) {
        problems.merge(problem, 1, Integer::sum);
        log(problem + " " + name + ": " + detail);
    }

    private static Optional<String> lookedUp(int request, String body) {
        long spans = Pattern.compile("\"spanId\"").matcher(body).results().count();
        return spans == SPANS_PER_REQUEST
                ? Optional.empty()
                : Optional.of(traceId(request) + " has " + spans + " spans");
    }

    private String search(int request) {
        return path("/api/search", "{span.request = " + request + "}");
    }

    private static Optional<String> found(int request, String body) {
        return body.contains(traceId(request)) ? Optional.empty() : Optional.of("not found");
    }

    /** The first request of a count that reaches from recent spans into stored blocks. */
    private static int recent(int last) {
        return Math.max(0, last - 200);
    }

    private String count(int first, int last) {
        return path(
                "/api/metrics/query",
                "{span.request >= %d && span.request <= %d} | count_over_time() by (span.request)"
                        .formatted(first, last));
    }

    private static Map<Integer, Integer> counts(String body) {
        Map<Integer, Integer> counts = new HashMap<>();
        for (Matcher series = COUNT.matcher(body); series.find(); ) {
            counts.put(Integer.valueOf(series.group(1)), Integer.valueOf(series.group(2)));
        }
        return counts;
    }

    private Optional<String> miscounted(int first, int last, String body) {
        Map<Integer, Integer> counts = counts(body);
        List<String> wrong = new ArrayList<>();
        for (int request = first; request <= last; request++) {
            int spans = counts.getOrDefault(request, 0);
            // Replicas of 0.13 can count a retry twice; see "Retried pushes" in docs/peers.md.
            boolean mayRepeat = mode.equals("peers") && requests.get(request).retried();
            if (spans < SPANS_PER_REQUEST || (spans > SPANS_PER_REQUEST && !mayRepeat)) {
                wrong.add("request " + request + " has " + spans + " spans");
            }
        }
        return wrong.stream().findFirst().map(one -> wrong.size() + " miscounted, first: " + one);
    }

    /** Returns whether each acknowledged span is found once. */
    private boolean countAll() throws IOException, InterruptedException {
        Thread.sleep(VISIBLE_AFTER);
        int last = requests.size() - 1;
        HttpResponse<String> response = completeResponse(count(0, last));
        Optional<String> mistake =
                response.statusCode() == 200
                        ? partial(response).or(() -> miscounted(0, last, response.body()))
                        : Optional.of(status(response));
        log(
                "%d spans acknowledged: %s"
                        .formatted(
                                requests.size() * SPANS_PER_REQUEST,
                                mistake.orElse("all are found")));
        Map<Integer, Integer> counts = counts(response.body());
        counts.entrySet()
                .removeIf(count ->
                        count.getValue() <= SPANS_PER_REQUEST
                                || !requests.get(count.getKey()).retried());
        log(
                "%d requests were retried, of which %d count twice"
                        .formatted(
                                requests.stream().filter(Request::retried).count(), counts.size()));
        return mistake.isEmpty();
    }

    /** Retries, since pods that have just started may time out on a busy node. */
    private HttpResponse<String> completeResponse(String path)
            throws IOException, InterruptedException {
        Instant deadline = Instant.now().plus(PATIENCE);
        HttpResponse<String> response = get(path);
        while ((response.statusCode() != 200 || partial(response).isPresent())
                && Instant.now().isBefore(deadline)) {
            Thread.sleep(2000);
            response = get(path);
        }
        return response;
    }

    private static Optional<String> partial(HttpResponse<String> response) {
        return response.headers().firstValue("x-tempo-partial");
    }

    /** Returns whether the queries went as the mode promises. */
    private synchronized boolean reportQueries() {
        log(
                "%d queries: %d failed, %d partial, %d wrong, %d slow; the longest took %d ms"
                        .formatted(
                                queries,
                                problems.getOrDefault(Problem.FAILED, 0),
                                problems.getOrDefault(Problem.PARTIAL, 0),
                                problems.getOrDefault(Problem.WRONG, 0),
                                problems.getOrDefault(Problem.SLOW, 0),
                                longest.toMillis()));
        // A single pod cannot answer while it restarts.
        return queries > 0
                && (mode.equals("single")
                        ? !problems.containsKey(Problem.WRONG)
                        : problems.isEmpty());
    }

    private String path(String route, String query) {
        return "%s?start=%d&end=%d&q=%s"
                .formatted(
                        route,
                        began.getEpochSecond() - 60,
                        Instant.now().getEpochSecond() + 60,
                        URLEncoder.encode(query, StandardCharsets.UTF_8));
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return client.send(
                request("http://tempo:3200" + path).build(), HttpResponse.BodyHandlers.ofString());
    }

    private static HttpRequest.Builder request(String url) {
        // Grafana keeps its connections. Releases up to 0.10 fail requests on these as they stop.
        boolean keepAlive = Files.exists(Path.of("/tmp/upgraded"));
        return HttpRequest.newBuilder(URI.create(url))
                .header("Connection", keepAlive ? "keep-alive" : "close")
                .timeout(Duration.ofMinutes(1));
    }

    private static String status(HttpResponse<String> response) {
        return response.statusCode() + " " + response.body().strip();
    }

    private static void log(String message) {
        System.out.printf("%tT   %s%n", LocalTime.now(ZoneOffset.UTC), message);
    }
}
