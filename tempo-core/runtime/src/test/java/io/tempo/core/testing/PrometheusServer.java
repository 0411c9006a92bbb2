package io.tempo.core.testing;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import org.junit.jupiter.api.Assumptions;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * A real Prometheus as a process of its own, which takes remote write, native histograms and
 * exemplars, and scrapes if it is told to. Ready after about a second. It can be stopped, killed
 * and started again on the same port and data.
 *
 * <p>The program {@code prometheus} must be on the path; {@code .ci/install-prometheus} installs
 * Debian's. A test that finds none is skipped.
 */
public final class PrometheusServer implements AutoCloseable {

    private static final String NONE =
            "needs the program 'prometheus' on the PATH; .ci/install-prometheus installs it on"
                    + " Debian";

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path directory;
    private final int port = FixedPorts.next();
    private final HttpClient client = HttpClient.newHttpClient();
    private final Thread hook = new Thread(this::destroy);
    private Process process;

    /**
     * A sample in an answer.
     *
     * @param labels {@code __name__} included, where it has one
     * @param value NaN for a native histogram
     * @param histogram as the HTTP API gives it, with {@code count}, {@code sum} and {@code
     *     buckets}; null for a float
     */
    public record Sample(
            Map<String, String> labels, long timeMillis, double value, JsonNode histogram) {

        /** The value of a label; "" if there is none. */
        public String label(String name) {
            return labels.getOrDefault(name, "");
        }
    }

    /**
     * An exemplar in an answer.
     *
     * @param series labels of its series
     * @param labels its own: the trace id
     */
    public record Exemplar(
            Map<String, String> series,
            Map<String, String> labels,
            double value,
            long timeMillis) {}

    private PrometheusServer(Path directory) {
        this.directory = directory;
    }

    /**
     * Starts one that is only written to, and waits until it is ready.
     *
     * @param directory an empty directory for its data and its log
     */
    public static PrometheusServer start(Path directory) {
        return start(directory, "");
    }

    /**
     * Starts one and waits until it is ready.
     *
     * @param directory an empty directory for its data and its log
     * @param configuration the content of {@code prometheus.yml}
     */
    public static PrometheusServer start(Path directory, String configuration) {
        Assumptions.assumeTrue(isInstalled("prometheus"), NONE);
        try {
            Files.writeString(directory.resolve("prometheus.yml"), configuration);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        PrometheusServer server = new PrometheusServer(directory);
        Runtime.getRuntime().addShutdownHook(server.hook);
        server.start();
        return server;
    }

    /** Whether a program is on the path. */
    public static boolean isInstalled(String program) {
        String path = System.getenv().getOrDefault("PATH", "");
        return Pattern.compile(File.pathSeparator, Pattern.LITERAL)
                .splitAsStream(path)
                .anyMatch(folder ->
                        !folder.isEmpty() && Files.isExecutable(Path.of(folder, program)));
    }

    /** Its address: {@code http://127.0.0.1:12345}. */
    public String url() {
        return "http://127.0.0.1:" + port;
    }

    /** Its remote write URL. */
    public String writeUrl() {
        return url() + "/api/v1/write";
    }

    /** Starts it again after {@link #stop} or {@link #kill}, and waits until it is ready. */
    public void start() {
        if (process != null && process.isAlive()) {
            throw new IllegalStateException("this Prometheus runs already");
        }
        try {
            process =
                    new ProcessBuilder(
                                    "prometheus",
                                    "--config.file=" + directory.resolve("prometheus.yml"),
                                    "--storage.tsdb.path=" + directory.resolve("data"),
                                    "--web.listen-address=127.0.0.1:" + port,
                                    "--web.enable-remote-write-receiver",
                                    "--enable-feature=native-histograms,exemplar-storage")
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile().toFile()))
                            .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Eventually.until(
                "Prometheus is ready",
                () -> {
                    if (!process.isAlive()) {
                        throw new AssertionError(
                                "Prometheus has ended:\n" + Files.readString(logFile()));
                    }
                    return ready();
                });
    }

    private boolean ready() throws InterruptedException {
        try {
            return send("/-/ready").statusCode() == 200;
        } catch (IOException notYet) {
            return false;
        }
    }

    /** Stops it gracefully, and waits for its exit. */
    public void stop() {
        process.destroy();
        awaitEnd();
    }

    /** Ends it as a crash would, and returns when it is gone. */
    public void kill() {
        destroy();
        awaitEnd();
    }

    /** The instant vector, or scalar, that a PromQL query gives now. */
    public List<Sample> query(String promQl) {
        return samples(get("/api/v1/query?query=" + encoded(promQl)));
    }

    /** The instant vector that a PromQL query gives at a time. */
    public List<Sample> query(String promQl, Instant time) {
        return samples(
                get(
                        "/api/v1/query?query=%s&time=%s"
                                .formatted(encoded(promQl), encoded(time.toString()))));
    }

    /** The only value that a PromQL query gives now; fails if there is another number of them. */
    public double value(String promQl) {
        List<Sample> samples = query(promQl);
        if (samples.size() != 1) {
            throw new AssertionError(promQl + " has " + samples.size() + " values: " + samples);
        }
        return samples.getFirst().value();
    }

    /** The samples that a range selector such as {@code up[5m]} has, oldest first. */
    public List<Sample> range(String selector) {
        List<Sample> samples = new ArrayList<>();
        for (JsonNode series : get("/api/v1/query?query=" + encoded(selector)).path("result")) {
            Map<String, String> labels = labels(series.path("metric"));
            series.path("values").forEach(value -> samples.add(sample(labels, value)));
            series.path("histograms").forEach(value -> samples.add(sample(labels, value)));
        }
        return samples;
    }

    /** The exemplars of the last day that a selector's series have. */
    public List<Exemplar> exemplars(String selector) {
        Instant now = Instant.now();
        JsonNode data =
                get(
                        "/api/v1/query_exemplars?query=%s&start=%s&end=%s"
                                .formatted(
                                        encoded(selector),
                                        encoded(now.minus(Duration.ofDays(1)).toString()),
                                        encoded(now.plus(Duration.ofDays(1)).toString())));
        List<Exemplar> exemplars = new ArrayList<>();
        for (JsonNode series : data) {
            for (JsonNode one : series.path("exemplars")) {
                exemplars.add(
                        new Exemplar(
                                labels(series.path("seriesLabels")),
                                labels(one.path("labels")),
                                Double.parseDouble(one.path("value").asText()),
                                Math.round(one.path("timestamp").asDouble() * 1000)));
            }
        }
        return exemplars;
    }

    /**
     * The field {@code data} of an answer of the HTTP API.
     *
     * @param path with its parameters: {@code /api/v1/labels}
     */
    public JsonNode get(String path) {
        try {
            HttpResponse<String> answer = send(path);
            if (answer.statusCode() != 200) {
                throw new AssertionError(path + ": " + answer.statusCode() + " " + answer.body());
            }
            return JSON.readTree(answer.body()).path("data");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted", e);
        }
    }

    private HttpResponse<String> send(String path) throws IOException, InterruptedException {
        return client.send(
                HttpRequest.newBuilder(URI.create(url() + path))
                        .timeout(Duration.ofMinutes(1))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    private static List<Sample> samples(JsonNode data) {
        if (data.path("resultType").asText().equals("scalar")) {
            return List.of(sample(Map.of(), data.path("result")));
        }
        List<Sample> samples = new ArrayList<>();
        for (JsonNode series : data.path("result")) {
            JsonNode value = series.path(series.has("histogram") ? "histogram" : "value");
            samples.add(sample(labels(series.path("metric")), value));
        }
        return List.copyOf(samples);
    }

    /** A pair of a time in seconds and a value, which is a text or an object. */
    private static Sample sample(Map<String, String> labels, JsonNode pair) {
        JsonNode value = pair.path(1);
        return new Sample(
                labels,
                Math.round(pair.path(0).asDouble() * 1000),
                value.isObject() ? Double.NaN : number(value.asText()),
                value.isObject() ? value : null);
    }

    private static double number(String text) {
        return switch (text) {
            case "+Inf" -> Double.POSITIVE_INFINITY;
            case "-Inf" -> Double.NEGATIVE_INFINITY;
            default -> Double.parseDouble(text);
        };
    }

    private static Map<String, String> labels(JsonNode object) {
        Map<String, String> labels = new TreeMap<>();
        object.properties().forEach(label -> labels.put(label.getKey(), label.getValue().asText()));
        return labels;
    }

    private Path logFile() {
        return directory.resolve("prometheus.log");
    }

    private void destroy() {
        if (process != null) {
            process.destroyForcibly();
        }
    }

    private void awaitEnd() {
        try {
            if (!process.waitFor(180, TimeUnit.SECONDS)) {
                throw new AssertionError("Prometheus does not end; see " + logFile());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted", e);
        }
    }

    @Override
    public void close() {
        kill();
        Runtime.getRuntime().removeShutdownHook(hook);
    }
}
