package io.tempo.benchmarks;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.OtlpColumnAppender;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/** The CPU time of commands and of rare requests on large inputs, together with the server's. */
@Command(
        name = "commands",
        description = "Measures export, analyse, large traces, pins and stored overrides.")
final class CommandBenchmark implements Callable<Void> {

    private static final String SMALL = "small";
    private static final String LARGE = "large";
    private static final int SPANS_PER_TRACE = 10;
    private static final int SPANS_PER_PUSH = 5000;
    private static final int MEASURED_REQUESTS = 100;
    private static final double TICKS_PER_SECOND = 100;

    @Parameters(
            paramLabel = "JAR",
            description = "tempo.jar, which runs as the server and as the commands")
    private Path jar;

    @Option(names = "--spans", description = "the spans to export, and those of the largest trace")
    private int spans = 100_000;

    @Option(names = "--entries", description = "the pins, and the tenants with stored overrides")
    private int entries = 1000;

    private final long startNanos = TimeUnit.SECONDS.toNanos(Instant.now().getEpochSecond() - 60);
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private Path folder;
    private BenchmarkApiClient api;
    private MeasuredServer server;

    @Override
    public Void call() throws Exception {
        folder = Files.createTempDirectory("tempo-commands");
        try (ServerSetup setup = ServerSetup.withStoredOverrides(java("-Xmx512m"), folder)) {
            api = setup.api();
            // Stopping writes the blocks, which an export from storage needs.
            try (MeasuredServer first = setup.start()) {
                push(SMALL, spans / SPANS_PER_TRACE, 1, SPANS_PER_TRACE);
                push(LARGE, 1, 1, spans);
                push(LARGE, 10, 2, spans / 10);
                first.stop();
            }
            try (MeasuredServer second = setup.start()) {
                server = second;
                server.awaitIdle();
                System.out.printf("%-52s%9s%9s%n", "CPU seconds", "command", "server");
                measureCommands();
                measureRequests();
            }
        } finally {
            ServerSetup.delete(folder);
        }
        return null;
    }

    private void measureCommands() throws Exception {
        String url = "--url=" + api.address("");
        String storage = "--storage.trace.local.path=" + folder.resolve("data/blocks");
        String all = "%d traces, %d spans".formatted(spans / SPANS_PER_TRACE, spans);
        String output = "--output=" + folder.resolve("exported");
        String traces = "--tenant=" + SMALL;
        command("query search, first", "GET /", "query", "search", url, traces);
        command("query search, again", "GET /", "query", "search", url, traces);
        command("export from the server", all, "export", url, traces, output);
        command("export from storage", all, "export", storage, traces, output);
        command(
                "export from storage as CSV",
                all,
                "export",
                storage,
                traces,
                output,
                "--format=csv");
        command("analyse from the server", "span.http.route", "analyse", url, traces);
        command(
                "query trace of %d spans in 256 MiB".formatted(spans),
                spans + " spans",
                "query",
                "trace",
                "1",
                url,
                "--tenant=" + LARGE);
        command(
                "query diff of it in 256 MiB",
                spans + " spans",
                "query",
                "diff",
                "1",
                "2",
                url,
                "--tenant=" + LARGE);
    }

    private void measureRequests() throws Exception {
        for (String run : List.of("first", "again")) {
            measure(
                    "lookup of ten traces, " + run,
                    () -> {
                        for (int id = 2; id <= 11; id++) {
                            lookUp(id, spans / 10);
                        }
                    });
            measure("lookup of one trace with as many spans, " + run, () -> lookUp(1, spans));
        }
        measureGrowth("pins", id -> post(SMALL, "/api/pins/" + Integer.toHexString(id), ""));
        measureGrowth(
                "writes of overrides",
                id ->
                        post(
                                        "tenant-" + id,
                                        "/api/overrides",
                                        "{\"metrics_generator\": {\"collection_interval\":"
                                                + " \"30s\"}}")
                                .header("If-Match", "0"));
    }

    /** Measures the second hundred of some requests, after a warm-up, and the last hundred. */
    private void measureGrowth(String name, IntFunction<HttpRequest.Builder> request)
            throws Exception {
        for (int first = 1; first <= entries; first += MEASURED_REQUESTS) {
            int from = first;
            Work hundred =
                    () -> {
                        for (int id = from; id < from + MEASURED_REQUESTS; id++) {
                            send(request.apply(id));
                        }
                    };
            if (first == 1 + MEASURED_REQUESTS || first + MEASURED_REQUESTS > entries) {
                measure(
                        "%s %d to %d".formatted(name, first, first + MEASURED_REQUESTS - 1),
                        hundred);
            } else {
                hundred.run();
            }
        }
    }

    @FunctionalInterface
    private interface Work {
        void run() throws IOException, InterruptedException;
    }

    private void measure(String name, Work work) throws IOException, InterruptedException {
        double ofServer = server.cpuSeconds();
        double ofCommands = endedChildrenSeconds();
        work.run();
        System.out.printf(
                "%-52s%9.2f%9.2f%n",
                name, endedChildrenSeconds() - ofCommands, server.cpuSeconds() - ofServer);
    }

    /** The fields cutime and cstime of proc(5). */
    private static double endedChildrenSeconds() throws IOException {
        String stat = Files.readString(Path.of("/proc/self/stat"));
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return (Long.parseLong(fields[13]) + Long.parseLong(fields[14])) / TICKS_PER_SECOND;
    }

    private void command(String name, String expected, String... arguments)
            throws IOException, InterruptedException {
        // The container image gives these commands 256 MiB.
        List<String> line =
                new ArrayList<>(java(arguments[0].equals("query") ? "-Xmx256m" : "-Xmx1g"));
        line.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(line).redirectErrorStream(true);
        builder.environment().put("XDG_CACHE_HOME", folder.resolve("cache").toString());
        measure(
                name,
                () -> {
                    Process process = builder.start();
                    String output =
                            new String(
                                    process.getInputStream().readAllBytes(),
                                    StandardCharsets.UTF_8);
                    if (process.waitFor() != 0 || !output.contains(expected)) {
                        throw new IOException(
                                "%s did not succeed with '%s': %s"
                                        .formatted(name, expected, output));
                    }
                });
    }

    private List<String> java(String heap) {
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                heap,
                "-jar",
                jar.toAbsolutePath().toString());
    }

    private void lookUp(int id, int expectedSpans) throws IOException, InterruptedException {
        byte[] trace =
                send(
                        request(LARGE, "/api/traces/" + Integer.toHexString(id))
                                .header("Accept", "application/protobuf"));
        int found = OtlpColumnAppender.columnsOf(trace).spanCount;
        if (found != expectedSpans) {
            throw new IOException(
                    "trace %x has %d spans; expected %d".formatted(id, found, expectedSpans));
        }
    }

    private HttpRequest.Builder request(String tenant, String path) {
        return HttpRequest.newBuilder(api.address(path))
                .timeout(BenchmarkApiClient.TIMEOUT)
                .header("X-Scope-OrgID", tenant);
    }

    private HttpRequest.Builder post(String tenant, String path, String body) {
        return request(tenant, path).POST(HttpRequest.BodyPublishers.ofString(body));
    }

    private byte[] send(HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<byte[]> response =
                http.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
        if (response.statusCode() != 200) {
            throw new IOException(
                    "%s got %d: %s"
                            .formatted(
                                    response.uri(),
                                    response.statusCode(),
                                    new String(response.body(), StandardCharsets.UTF_8)));
        }
        return response.body();
    }

    /** Sends traces with consecutive IDs, in which each span has up to four children. */
    private void push(String tenant, int traces, int firstId, int spansPerTrace)
            throws IOException, InterruptedException {
        SplittableRandom random = new SplittableRandom(1);
        ScopeSpans.Builder batch = ScopeSpans.newBuilder();
        for (long i = 0, count = (long) traces * spansPerTrace; i < count; i++) {
            long id = 1 + i % spansPerTrace;
            long start = startNanos + 1000 * i;
            Span.Builder span =
                    Span.newBuilder()
                            .setTraceId(
                                    ByteString.copyFrom(
                                            new TraceId(0, firstId + i / spansPerTrace).toBytes()))
                            .setSpanId(ByteString.copyFrom(Longs.toByteArray(id)))
                            .setName(id == 1 ? "GET /" : "step " + random.nextInt(20))
                            .setKindValue(id == 1 ? 2 : 1)
                            .setStartTimeUnixNano(start)
                            .setEndTimeUnixNano(start + random.nextInt(1_000_000))
                            .addAttributes(attribute("http.route", "/items/" + random.nextInt(50)))
                            .addAttributes(
                                    attribute("request.id", Long.toHexString(random.nextLong())))
                            .addAttributes(
                                    attribute(
                                            "message",
                                            "the item was read from the catalogue of region "
                                                    + random.nextInt(9)));
            batch.addSpans(
                    id == 1
                            ? span
                            : span.setParentSpanId(
                                    ByteString.copyFrom(Longs.toByteArray((id + 2) / 4))));
            if (batch.getSpansCount() == SPANS_PER_PUSH || i == count - 1) {
                ResourceSpans.Builder resource = ResourceSpans.newBuilder().addScopeSpans(batch);
                resource.getResourceBuilder().addAttributes(attribute("service.name", "shop"));
                api.push(
                        tenant,
                        TracesData.newBuilder().addResourceSpans(resource).build().toByteArray(),
                        false);
                batch.clear();
            }
        }
    }

    private static KeyValue attribute(String key, String value) {
        return KeyValue.newBuilder()
                .setKey(key)
                .setValue(AnyValue.newBuilder().setStringValue(value))
                .build();
    }
}
