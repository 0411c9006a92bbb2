package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.Checkout;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Traces;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** {@code tempo query changes --fail-on}, on versions of a shop with one planted change each. */
class ChangeGateTest {

    /** The fewest requests of a version with which the gate decides. */
    private static final int FEWEST = 20;

    @TempDir private Path folder;

    /**
     * A version of the shop.
     *
     * @param queryMillis how long each query takes, about
     * @param queries of each request
     * @param failsEvery every so many requests fail in their first query; 0 for none
     */
    private record Version(
            String name, int requests, int queryMillis, int queries, int failsEvery) {

        static final Version MAIN = new Version("main", 40, 20, 1, 0);

        /** Its requests end now, as those of tests that have just run. */
        byte[] spans() {
            Random random = new Random(name.hashCode());
            ResourceSpans.Builder resource = ResourceSpans.newBuilder();
            resource.getResourceBuilder()
                    .addAttributes(Traces.attribute("service.name", "shop"))
                    .addAttributes(Traces.attribute("service.version", name));
            ScopeSpans.Builder spans = resource.addScopeSpansBuilder();
            long first = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis() - 1000);
            for (int request = 0; request < requests; request++) {
                ByteString trace =
                        ByteString.copyFrom(
                                new TraceId(random.nextLong(), random.nextLong()).toBytes());
                boolean fails = failsEvery > 0 && request % failsEvery == 0;
                long start = first + request;
                long now = start;
                for (int query = 0; query < queries; query++) {
                    long end = now + queryMillis * (900_000L + random.nextInt(200_000));
                    spans.addSpans(
                            span(trace, 2 + query, "SELECT prices", now, end, fails && query == 0)
                                    .setParentSpanId(Traces.spanId(1))
                                    .setKind(Span.SpanKind.SPAN_KIND_CLIENT));
                    now = end;
                }
                spans.addSpans(
                        span(trace, 1, "GET /cart", start, now + 1_000_000, fails)
                                .setKind(Span.SpanKind.SPAN_KIND_SERVER));
            }
            return TracesData.newBuilder().addResourceSpans(resource).build().toByteArray();
        }

        private static Span.Builder span(
                ByteString trace, long id, String name, long start, long end, boolean fails) {
            return Span.newBuilder()
                    .setTraceId(trace)
                    .setSpanId(Traces.spanId(id))
                    .setName(name)
                    .setStartTimeUnixNano(start)
                    .setEndTimeUnixNano(end)
                    .setStatus(
                            Status.newBuilder()
                                    .setCode(
                                            fails
                                                    ? Status.StatusCode.STATUS_CODE_ERROR
                                                    : Status.StatusCode.STATUS_CODE_UNSET));
        }
    }

    private static Outcome gate(TestTempo tempo, String version, String... options) {
        List<String> arguments =
                new ArrayList<>(
                        List.of(
                                "query",
                                "changes",
                                "{ resource.service.version = `%s` }".formatted(version),
                                "--baseline={ resource.service.version = `main` }",
                                "--url=http://localhost:" + tempo.httpPort()));
        arguments.addAll(List.of(options));
        return Outcome.of(arguments.toArray(String[]::new));
    }

    @Test
    void eachKindFailsOnlyItsOwnGate() throws Exception {
        Map<Version, String> regressions =
                Map.of(
                        new Version("same", 40, 20, 1, 0), "",
                        new Version("faster", 40, 5, 1, 0), "",
                        new Version("slower", FEWEST, 60, 1, 0), "slower",
                        new Version("failing", 40, 20, 1, 2), "errors",
                        new Version("chatty", 40, 20, 5, 0), "calls slower",
                        new Version("split", 40, 4, 5, 0), "calls",
                        new Version("both", 40, 60, 1, 2), "slower errors");
        try (TestTempo tempo = TestTempo.start(folder)) {
            tempo.send(TempoClient.OTLP, Version.MAIN.spans());
            for (Version version : regressions.keySet()) {
                tempo.send(TempoClient.OTLP, version.spans());
            }
            tempo.send(TempoClient.OTLP, new Version("few", FEWEST - 1, 20, 1, 0).spans());

            regressions.forEach((version, kinds) -> {
                for (String kind : List.of("slower", "errors", "calls")) {
                    Outcome outcome = gate(tempo, version.name(), "--fail-on=" + kind);
                    assertThat(outcome.code())
                            .as("%s, %s: %s", version, kind, outcome)
                            .isEqualTo(kinds.contains(kind) ? 5 : 0);
                }
            });
            assertThat(
                            gate(
                                            tempo,
                                            "slower",
                                            "--fail-on=slower,errors",
                                            "--threshold=150",
                                            "--json")
                                    .code())
                    .isEqualTo(5);
            assertThat(gate(tempo, "slower", "--fail-on=slower", "--threshold=250").code())
                    .isZero();
            assertThat(gate(tempo, "chatty", "--fail-on=slower", "--threshold=500").code())
                    .isZero();
            assertThat(gate(tempo, "slower").code()).isZero();
            assertThat(gate(tempo, "few", "--fail-on=slower").err())
                    .contains("at least 20 requests");
            assertThat(gate(tempo, "typo", "--fail-on=slower").code()).isEqualTo(4);
            assertThat(gate(tempo, "same", "--fail-on=latency").code()).isEqualTo(2);
            assertThat(gate(tempo, "same", "--threshold=5").code()).isEqualTo(2);
        }
    }

    @Test
    void aVersionThatLacksMostRequestsOfTheBaselineDoesNotPass() throws Exception {
        TracesData.Builder otherRoute =
                TracesData.parseFrom(new Version("main", 100, 20, 1, 0).spans()).toBuilder();
        for (Span.Builder span :
                otherRoute
                        .getResourceSpansBuilder(0)
                        .getScopeSpansBuilder(0)
                        .getSpansBuilderList()) {
            span.setName(span.getName().replace("/cart", "/pay"))
                    .setTraceId(
                            span.getTraceId()
                                    .substring(8)
                                    .concat(span.getTraceId().substring(0, 8)));
        }
        try (TestTempo tempo = TestTempo.start(folder)) {
            tempo.send(TempoClient.OTLP, Version.MAIN.spans());
            tempo.send(TempoClient.OTLP, otherRoute.build().toByteArray());
            tempo.send(TempoClient.OTLP, new Version("aborted", 40, 20, 1, 0).spans());

            Outcome outcome = gate(tempo, "aborted", "--fail-on=slower,errors,calls");

            assertThat(outcome.code()).as("%s", outcome).isEqualTo(4);
        }
    }

    @Test
    @FullSuite
    @EnabledOnOs(OS.LINUX)
    void theRecipeOfTheManualFailsASlowerVersion() throws Exception {
        String manual = Files.readString(Checkout.find("docs/cli.md").orElseThrow());
        int api = FixedPorts.next();
        int otlp = FixedPorts.next();
        String recipe =
                manual.split("### A gate for releases", -1)[1]
                        .split("```sh\n|```", -1)[1]
                        .replace(":3200", ":" + api)
                        .replace(":4318", ":" + otlp);
        Files.writeString(
                folder.resolve("java.options"),
                "-Xmx512m -XX:TieredStopAtLevel=1 -cp \"%s\" io.tempo.app.Main"
                        .formatted(ChildJvm.ownClassPath()));
        script(
                "tempo",
                """
                [ $# -gt 0 ] || set -- -server.http-listen-port=%d -server.grpc-listen-port=0 \\
                  -distributor.receivers.otlp.http.endpoint=localhost:%d -distributor.receivers.otlp.grpc.endpoint=localhost:0
                exec "%s/bin/java" @java.options "$@"
                """
                        .formatted(api, otlp, System.getProperty("java.home")));
        script("git", "cp $3.otlp checked-out.otlp");
        script(
                "run-tests",
                "curl -sf -H 'Content-Type: application/x-protobuf' --data-binary @checked-out.otlp"
                        + " $OTEL_EXPORTER_OTLP_ENDPOINT/v1/traces");
        Files.write(folder.resolve("main.otlp"), Version.MAIN.spans());
        Files.write(
                folder.resolve("candidate.otlp"), new Version("candidate", 40, 60, 1, 0).spans());
        // The server's folder is deleted afterwards, so it must have ended.
        ProcessBuilder shell =
                new ProcessBuilder("sh", "-c", recipe.replace("kill $!", "kill $!; wait"))
                        .directory(folder.toFile())
                        .redirectErrorStream(true);
        shell.environment().merge("PATH", folder.toString(), (path, own) -> own + ":" + path);
        shell.environment().put("TEMPO_URL", "http://localhost:" + api);

        Process process = shell.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(process.waitFor()).as(output).isEqualTo(5);
        assertThat(output).contains("the gate fails: shop SELECT prices");
    }

    private void script(String name, String body) throws IOException {
        Files.setPosixFilePermissions(
                Files.writeString(folder.resolve(name), "#!/bin/sh\n" + body + "\n"),
                PosixFilePermissions.fromString("rwx------"));
    }
}
