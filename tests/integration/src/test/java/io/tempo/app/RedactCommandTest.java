package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.client.grpc.GrpcClients;

import io.tempo.core.model.TraceId;
import io.tempo.core.tempopb.BackendSchedulerGrpc;
import io.tempo.core.tempopb.SubmitRedactionRequest;
import io.tempo.core.tempopb.SubmitRedactionResponse;
import io.tempo.core.tempopb.TraceQLSelector;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.integration.Load;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** {@code tempo redact} and the API behind it, with a process that has just received spans. */
class RedactCommandTest {

    @TempDir private static Path folder;

    private static TestTempo tempo;

    @BeforeAll
    static void start() throws Exception {
        tempo = TestTempo.start(folder);
    }

    @AfterAll
    static void stop() {
        tempo.close();
    }

    private static Outcome redact(String... arguments) {
        List<String> all = new ArrayList<>(List.of("redact"));
        all.addAll(Arrays.asList(arguments));
        all.addAll(List.of("--url", "http://localhost:" + tempo.httpPort()));
        return Outcome.of(all.toArray(String[]::new));
    }

    @Test
    @FullSuite
    void tracesThatWereJustReceivedAreGone() throws Exception {
        try (TempoClient client = tempo.client()) {
            Load load = new Load(3);
            load.send(client);
            load.send(client);
            Iterator<TraceId> sent = load.acknowledged().keySet().iterator();
            String first = sent.next().toHex();
            String second = sent.next().toHex();
            String third = sent.next().toHex();
            int before = load.acknowledged().size();

            Outcome outcome = redact(first, second, "--yes", "--wait");

            assertThat(outcome.code()).as(outcome.err()).isZero();
            assertThat(outcome.out()).contains("2 traces").contains("no query finds them");
            assertThat(tempo.get("/api/traces/" + first).statusCode()).isEqualTo(404);
            assertThat(tempo.get("/api/v2/traces/" + second).body()).doesNotContain("spanId");
            assertThat(tempo.get("/api/traces/" + third).statusCode()).isEqualTo(200);
            assertThat(client.search("{}").path("traces")).hasSize(before - 2);

            Eventually.passes(
                    "the live-store has deleted its own copies",
                    () -> {
                        try (Stream<Path> files = Files.walk(folder.resolve("live"))) {
                            assertThat(files.map(Path::toString))
                                    .noneMatch(f -> f.endsWith(".parquet") || f.endsWith(".wal"));
                        } catch (UncheckedIOException e) {
                            throw new AssertionError("a folder was deleted during the walk", e);
                        }
                    });

            String query = "// a comment\r\n{ trace:id = \"" + third + "\" }\r\n";
            Path file = Files.writeString(folder.resolve("query"), query);
            outcome = redact("--query-file", file.toString(), "--dry-run");
            assertThat(outcome.out().lines())
                    .singleElement()
                    .asString()
                    .endsWith("dry run, nothing was removed (1 found)");
            assertThat(tempo.get("/api/traces/" + third).statusCode()).isEqualTo(200);
            assertThat(redact().out().lines()).hasSize(2);

            outcome = redact("{ resource.service.nam != nil }", "--yes", "--wait");
            assertThat(outcome.code()).isOne();
            assertThat(outcome.out()).contains("nothing was removed").doesNotContain("gone");
            assertThat(outcome.err()).contains("Did you mean", "resource.service.name");
            assertThat(redact(first, "--dry-run").code()).as("a count may be 0").isZero();

            SubmitRedactionResponse submitted =
                    submit(request -> request.addTraceIds(ByteString.fromHex(third)));
            assertThat(submitted.getJobsCreated()).isPositive();
            Eventually.passes(
                    "the redaction of tempo-cli is carried out",
                    () ->
                            assertThat(
                                            tempo.get("/api/redactions/" + submitted.getBatchId())
                                                    .body())
                                    .contains("\"deleting\""));
            assertThat(tempo.get("/api/traces/" + third).statusCode()).isEqualTo(404);
        }
    }

    private static SubmitRedactionResponse submit(
            UnaryOperator<SubmitRedactionRequest.Builder> request) {
        return GrpcClients.newClient(
                        "gproto+http://localhost:" + tempo.grpcPort() + "/",
                        BackendSchedulerGrpc.BackendSchedulerBlockingStub.class)
                .submitRedaction(request.apply(SubmitRedactionRequest.newBuilder()).build());
    }

    @Test
    void aWrongGrpcRequestIsRefused() {
        ByteString id = ByteString.fromHex("01");
        assertThatThrownBy(() -> submit(request -> request))
                .hasMessageContainingAll("INVALID_ARGUMENT", "either trace ids or a query");
        assertThatThrownBy(() -> submit(request -> request.addTraceIds(id).setModeValue(7)))
                .hasMessageContainingAll("INVALID_ARGUMENT", "mode");
        assertThatThrownBy(() -> submit(r -> r.addTraceIds(ByteString.copyFrom(new byte[17]))))
                .hasMessageContainingAll("INVALID_ARGUMENT", "trace_ids");
        assertThatThrownBy(
                        () -> submit(r -> r.setQuery(TraceQLSelector.newBuilder().setQuery("{"))))
                .hasMessageContainingAll("INVALID_ARGUMENT", "the query");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "xyz; trace IDs can only contain hex characters",
                "{ span.a = }; the query",
                "{ } | rate(); computes metrics",
            })
    void whatIsWrongIsSaid(String traces, String message) {
        Outcome outcome = redact(traces, "--yes");

        assertThat(outcome.code()).isEqualTo(1);
        assertThat(outcome.err()).contains("400").contains(message).doesNotContain("\tat ");
    }

    @Test
    void anEmptyVariableIsAnInvalidCommandLine() {
        assertThat(redact("--yes", "--wait").code()).isEqualTo(2);
        assertThat(redact("--yes", "").code()).isEqualTo(2);
    }

    @Test
    void nothingGoesWithoutAWord() {
        Outcome outcome = redact("1234");

        assertThat(outcome.code()).isEqualTo(2);
        assertThat(outcome.err()).contains("--yes").contains("--dry-run");
    }
}
