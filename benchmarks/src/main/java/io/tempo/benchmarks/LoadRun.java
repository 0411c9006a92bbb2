package io.tempo.benchmarks;

import com.google.protobuf.InvalidProtocolBufferException;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.tempo.core.load.LoadShape;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A run of {@code tempo loadgen} in its own process.
 *
 * @param seed distinguishes its traces from those of other runs
 * @param startSeconds unix seconds; all spans lie between this and {@code endSeconds}
 * @param spans how many the server has accepted
 */
record LoadRun(long seed, long startSeconds, long endSeconds, long spans, double spansPerSecond) {

    private static final Pattern REPORT =
            Pattern.compile("spans (\\d+),.*spans/s (\\d+).*failed requests 0", Pattern.DOTALL);

    /** The spans of a trace may last some seconds. */
    private static final long MARGIN_SECONDS = 10;

    /**
     * Sends about this many spans, as fast as the server accepts them.
     *
     * @param jar {@code tempo.jar}
     * @param otlp {@code http://localhost:4318}
     * @param more further arguments of the load generator
     */
    static LoadRun send(Path jar, URI otlp, long seed, long spans, String... more)
            throws IOException, InterruptedException {
        long start = Instant.now().getEpochSecond();
        ProcessBuilder builder =
                new ProcessBuilder(
                        "java",
                        "-jar",
                        jar.toString(),
                        "loadgen",
                        "--endpoint=" + otlp.getHost() + ":" + otlp.getPort(),
                        "--seed=" + seed,
                        "--spans=" + spans);
        builder.command().addAll(List.of(more));
        Process process = builder.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        Matcher report = REPORT.matcher(output);
        if (process.waitFor() != 0 || !report.find()) {
            throw new IOException("the server did not accept all spans: " + output.strip());
        }
        return new LoadRun(
                seed,
                start,
                Instant.now().getEpochSecond() + MARGIN_SECONDS,
                Long.parseLong(report.group(1)),
                Double.parseDouble(report.group(2)));
    }

    /** The id of one of its traces. */
    byte[] anyTrace(RandomGenerator random) {
        int spansOfARequest =
                LoadShape.DEFAULT_TRACES_PER_REQUEST * LoadShape.DEFAULT_SPANS_PER_TRACE;
        // Requests have a few spans more or fewer: the last ones may not have been sent.
        long requests = Math.max(1, spans / spansOfARequest * 9 / 10);
        byte[] request = new LoadShape(seed).request(random.nextLong(requests), 0);
        try {
            List<byte[]> ids =
                    ExportTraceServiceRequest.parseFrom(request).getResourceSpansList().stream()
                            .flatMap(resource -> resource.getScopeSpansList().stream())
                            .flatMap(scope -> scope.getSpansList().stream())
                            .map(span -> span.getTraceId().toByteArray())
                            .toList();
            return ids.get(random.nextInt(ids.size()));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }
}
