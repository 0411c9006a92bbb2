package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.core.otlp.KeyValues;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.diagnosis.requests.RequestReport;

import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The diagnosis says the same of a trace whether it is whole or split. */
class SplitVerdictsTest {

    private static final DiagnosisFilter ALL = DiagnosisFilter.of("", 1000, 1100);
    private static final String BLOCK = "block";

    static Stream<Named<Call>> traces() {
        Call consumer = of(SpanKind.SPAN_KIND_CONSUMER, "mail");
        Call producer =
                of(
                        SpanKind.SPAN_KIND_PRODUCER,
                        "web",
                        consumer.failing("busy").with("messaging.message.id", "m"),
                        inBlock(1, consumer.with("messaging.message.id", "m")));
        Call route =
                server("shop", 1, inBlock(2, server("stock", 1).failing("locked")))
                        .named("GET /cart")
                        .failing("500");
        return Stream.of(
                Named.of("a message that succeeds later", server("web", 1, producer).ok()),
                Named.of(
                        "two callees that fail",
                        server("web", 1, failingCall("cart"), failingCall("stock")).failing("500")),
                Named.of(
                        "a route behind a proxy",
                        server("proxy", 1, inBlock(1, route)).named("GET").failing("500")),
                Named.of(
                        "a sidecar",
                        server("web", 1, inBlock(1, client("sidecar", 1).failing("reset")))),
                Named.of(
                        "a producer and a consumer that fail",
                        server(
                                        "web",
                                        1,
                                        of(
                                                        SpanKind.SPAN_KIND_PRODUCER,
                                                        "web",
                                                        inBlock(1, consumer.failing("full")))
                                                .failing("no ack"))
                                .failing("500")));
    }

    private static Call failingCall(String service) {
        // The calls run at the same time, so neither is a retry of the other.
        return client("web", 1, inBlock(1, server(service, 1).failing(service + " is down")))
                .named("GET " + service)
                .with("server.address", service)
                .failing("500")
                .with(span -> span.setEndTimeUnixNano(span.getEndTimeUnixNano() + 2_000_000));
    }

    private static Call of(SpanKind kind, String service, Call... children) {
        return new Call(service, "message", kind, 1, "", List.of(children), _ -> {});
    }

    private static Call inBlock(int number, Call call) {
        return call.with(BLOCK, Integer.toString(number));
    }

    private static long blockOf(ResourceSpans spans) {
        Span span = spans.getScopeSpans(0).getSpans(0);
        return Objects.hashCode(KeyValues.text(span.getAttributesList(), BLOCK));
    }

    @ParameterizedTest
    @MethodSource("traces")
    void errorsAndCallsAreThoseOfTheWholeTrace(Call root) throws Exception {
        SpanSource source = new SpanSource().add(1000, 20, root);
        List<Object> whole = pages(source);

        assertThat(pages(source.inBlocks(SplitVerdictsTest::blockOf))).isEqualTo(whole);
    }

    private static List<Object> pages(SpanSource source) throws Exception {
        ErrorReport errors = source.ask(traces -> ErrorReportBuilder.report(traces, ALL, 10));
        return List.of(
                errors.failedRequests(),
                errors.groups().stream()
                        .map(one ->
                                List.of(
                                        one.message(),
                                        one.failed(),
                                        one.handled(),
                                        one.undecided(),
                                        one.estimated(),
                                        one.roots()))
                        .toList(),
                source.map(ALL).edges().stream()
                        .map(one -> List.of(one.from(), one.to(), one.calls(), one.failed()))
                        .toList());
    }

    @Test
    void aTraceThatTwoBlocksHaveIsMarked() throws Exception {
        Call same =
                server("web", 1)
                        .with(span ->
                                span.setTraceId(ByteString.copyFromUtf8("sixteen bytes id"))
                                        .setSpanId(ByteString.copyFromUtf8("one span")));
        SpanSource source =
                new SpanSource()
                        .add(1000, 1, inBlock(1, same))
                        .add(1000, 1, inBlock(2, same))
                        .inBlocks(SplitVerdictsTest::blockOf);

        RequestReport requests = source.ask(traces -> RequestCounter.count(traces, ALL, 10));

        assertThat(requests.estimated()).contains("requests");
        assertThat(requests.warnings()).singleElement().asString().contains("sent twice");
    }
}
