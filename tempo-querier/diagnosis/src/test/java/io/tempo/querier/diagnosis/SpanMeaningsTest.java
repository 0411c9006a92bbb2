package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.errors.ErrorReport.Group;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.map.ServiceMap;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

/** What the spans of everyday instrumentations mean, each with cases that must not match. */
class SpanMeaningsTest {
    private static final DiagnosisFilter ALL = DiagnosisFilter.of("", 1000, 1100);
    private static final String STATUS = "http.response.status_code";

    private final SpanSource source = new SpanSource();

    @ParameterizedTest
    @ValueSource(strings = {"scanned", "indexed", "split"})
    void aRequestCountsOnceAndFailsIfEitherServerSpanDoes(String storage) throws Exception {
        Call inner = server("items", 1).named("inner");
        source.add(1000, 6, server("items", 1, inner).ok());
        source.add(1000, 3, server("items", 1, inner.failing("no stock")).ok());
        source.add(1000, 2, server("items", 1, inner.failing("no stock")).failing("500"));
        source.add(
                1000, 5, server("front", 1, client("front", 1, server("front", 1).named("inner"))));
        Call process = span("mails", SpanKind.SPAN_KIND_CONSUMER).named("inner");
        source.add(
                1000,
                4,
                span("mails", SpanKind.SPAN_KIND_CONSUMER, process, process)
                        .with("messaging.operation", "receive"));
        source.add(
                1000,
                1,
                span("polls", SpanKind.SPAN_KIND_CONSUMER).with("messaging.operation", "receive"));
        source.add(
                1000,
                1,
                span(
                        "batch",
                        SpanKind.SPAN_KIND_CONSUMER,
                        span("batch", SpanKind.SPAN_KIND_CONSUMER)));
        if (!storage.equals("scanned")) {
            source.inBlocks(one ->
                    storage.equals("split")
                                    && one.getScopeSpans(0).getSpans(0).getName().equals("inner")
                            ? 1
                            : 0);
        }

        assertThat(source.map(ALL).nodes())
                .extracting(
                        ServiceMap.Node::name, ServiceMap.Node::requests, ServiceMap.Node::failed)
                .containsExactlyInAnyOrder(
                        tuple("items", 11L, 5L),
                        tuple("front", 10L, 0L),
                        tuple("mails", 8L, 0L),
                        tuple("polls", 1L, 0L),
                        tuple("batch", 2L, 0L));
        assertThat(source.count("{ span:requestOutcome = `failed` }")).isEqualTo(5);
        assertThat(source.count("{ trace:outcome = `failed` }")).isEqualTo(5);
        assertThat(source.count("{ kind = server && name = `inner` }")).isEqualTo(16);
        assertThat(groups())
                .extracting(Group::message, Group::failed)
                .containsExactly(tuple("no stock", 5L));
    }

    @ParameterizedTest
    @ValueSource(strings = {"INTERNAL", "SERVER"})
    void theMapCountsARequestOnceWhereverItsSpansAreSplit(String between) throws Exception {
        Call inner = server("items", 1).named("2");
        for (Call last : List.of(inner, inner.failing("no stock"))) {
            Call middle = span("items", SpanKind.valueOf("SPAN_KIND_" + between), inner, last);
            Call outer = server("items", 1, middle.named("1")).named("0");
            source.add(1000, 3, outer.ok()).add(1000, 1, outer.with(STATUS, "404"));
        }

        for (String blocks : List.of("000", "001", "011", "010", "012")) {
            source.inBlocks(one ->
                    blocks.charAt(Integer.parseInt(one.getScopeSpans(0).getSpans(0).getName())));

            assertThat(source.map(ALL).nodes())
                    .as(blocks)
                    .extracting(ServiceMap.Node::requests, ServiceMap.Node::failed)
                    .containsExactly(tuple(8L, 3L));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anInnerErrorThatIsAnsweredWith404FailsNoRequest(boolean isSplit) throws Exception {
        Call inner = server("users", 1).named("inner").failing("no such user");
        source.add(1000, 3, server("users", 1, inner).with(STATUS, "404"));
        source.inBlocks(one ->
                isSplit && one.getScopeSpans(0).getSpans(0).getName().equals("inner") ? 1 : 0);

        assertThat(source.map(ALL).nodes())
                .extracting(ServiceMap.Node::requests, ServiceMap.Node::failed)
                .containsExactly(tuple(3L, 0L));
        assertThat(source.count("{ span:requestOutcome = `refused` }")).isEqualTo(3);
        assertThat(source.count("{ trace:outcome = `refused` }")).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({
        "CLIENT, redis: nil, db.system, redis, refused",
        "CLIENT, sql: no rows in result set, db.system, mysql, refused",
        "CLIENT, redis: nil pointer, db.system, redis, failed",
        "CLIENT, migration: sql: no rows in result set, db.system, mysql, failed",
        "CLIENT, record not found, http.status_code, 500, failed",
        "SERVER, sql: no rows in result set, a, b, failed",
        "CLIENT, Not Modified, http.status_code, 304, ok",
        "CLIENT, Request failed with status code 304, http.status_code, 304, ok",
        "SERVER, java.lang.NullPointerException, http.status_code, 304, failed",
        "CLIENT, no file 13045, http.status_code, 304, failed",
        "CLIENT, the body is cut off, http.status_code, 200, failed",
        "CLIENT, too many redirects, http.status_code, 302, failed",
        "SERVER, Broken pipe, error.type, org.apache.catalina.connector.ClientAbortException,"
                + " cancelled",
        "SERVER, Broken pipe, error.type, java.net.SocketException, failed",
        "SERVER, Broken pipe, error.type, shop.NoClientAbortException, failed",
        "SERVER, Invalid params, rpc.jsonrpc.error_code, -32602, refused",
        "SERVER, Method not found, rpc.response.status_code, -32601, refused",
        "SERVER, Internal error, rpc.jsonrpc.error_code, -32603, failed",
        "SERVER, Server error, error.type, -32000, failed"
    })
    void onlyOrdinaryAnswersSoftenTheStatusError(
            String kind, String message, String key, String value, String outcome) {
        source.add(
                1000,
                1,
                span("a", SpanKind.valueOf("SPAN_KIND_" + kind)).failing(message).with(key, value));

        assertThat(source.count("{ span:outcome = `" + outcome + "` }")).isOne();
    }

    @ParameterizedTest
    @CsvSource({
        "NotModified, UnknownError, ok",
        "304, UnknownError, ok",
        "S3Exception, 'null (Service: S3, Status Code: 304)', ok",
        "java.lang.NullPointerException, '', failed"
    })
    void theStatus304ExcusesOnlyItsOwnException(String type, String message, String outcome) {
        Call read =
                client("flags", 1)
                        .failing("-")
                        .with(span -> span.getStatusBuilder().clearMessage());
        source.add(1000, 1, thrown(read.with(STATUS, "304"), type, message));

        assertThat(source.count("{ span:outcome = `" + outcome + "` }")).isOne();
    }

    @ParameterizedTest
    @CsvSource({
        "304, 304, ok",
        "304, NotModified, ok",
        "304, ECONNRESET, failed",
        "200, 304, failed"
    })
    void theErrorTypeCanNameTheStatus304(String status, String type, String outcome) {
        Call read = client("flags", 1).failing("UnknownError");
        source.add(1000, 1, read.with(STATUS, status).with("error.type", type));

        assertThat(source.count("{ span:outcome = `" + outcome + "` }")).isOne();
    }

    @Test
    void theStatus304ExcusesNoOtherExceptionWithoutAType() {
        Call read =
                client("flags", 1)
                        .failing("-")
                        .with(span -> span.getStatusBuilder().clearMessage());
        Call thrown = thrown(read.with(STATUS, "304"), "", "connection reset");
        source.add(1000, 1, thrown.with(span -> span.getEventsBuilder(0).removeAttributes(0)));

        assertThat(source.count("{ event.exception.message != nil && span:outcome = `failed` }"))
                .isOne();
    }

    @Test
    void aClientThatHangsUpHidesNoOtherFailure() {
        Call download = server("media", 1).failing("Broken pipe");
        String abort =
                "org.springframework.web.context.request.async.AsyncRequestNotUsableException";
        source.add(1000, 1, thrown(download.ok(), abort, "").named("left"));
        source.add(1000, 1, thrown(thrown(download.ok(), "IllegalStateException", ""), abort, ""));
        source.add(1000, 1, thrown(download.with(STATUS, "503"), abort, ""));

        assertThat(source.count("{ name = `left` && trace:outcome = `cancelled` }")).isOne();
        assertThat(source.count("{ trace:outcome = `failed` }")).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({
        "redis: nil, the template has no field, the template has no field",
        "redis: nil, Internal Server Error, redis: nil",
        "connection refused, the template has no field, connection refused"
    })
    void aRequestsOwnMessageOutranksOnlyAMissingValue(
            String ofCache, String ofRequest, String cause) throws Exception {
        source.add(
                1000,
                1,
                server("carts", 1, client("carts", 1).failing(ofCache))
                        .failing(ofRequest)
                        .with(STATUS, "500"));

        assertThat(causes()).containsExactly(cause);
    }

    @Test
    void aMissingValueFailsNoJob() {
        source.add(
                1000,
                2,
                span("jobs", SpanKind.SPAN_KIND_INTERNAL, client("jobs", 1).failing("redis: nil")));
        source.add(
                1000,
                1,
                span(
                        "jobs",
                        SpanKind.SPAN_KIND_INTERNAL,
                        client("jobs", 1).failing("redis is down")));

        assertThat(source.count("{ trace:outcome = `failed` }")).isOne();
    }

    @ParameterizedTest
    @CsvSource({
        "SERVER, tools/call, mcp.method.name, tools/call, tools/call refund",
        "SERVER, eth_call, rpc.system, jsonrpc, eth_call",
        "SERVER, Pay, rpc.system, grpc, POST /rpc",
        "INTERNAL, tools/call, mcp.method.name, tools/call, POST /rpc"
    })
    void aToolOrMethodThatIsServedNamesItsRequest(
            String kind, String name, String key, String value, String request) throws Exception {
        Call method =
                span("desk", SpanKind.valueOf("SPAN_KIND_" + kind))
                        .named(name)
                        .with(key, value)
                        .with("gen_ai.tool.name", "refund");
        source.add(
                1000,
                2,
                server("desk", 1, method.failing("the bank is down")).named("POST /rpc").ok());

        assertThat(groups().getFirst().roots())
                .extracting(root -> root.operation())
                .containsExactly(request);
    }

    @Test
    void doublesCountOnlyWithoutAFraction() throws Exception {
        source.add(1000, 2, number(server("edge", 1), STATUS, 503));
        source.add(1000, 1, number(server("edge", 1), STATUS, 503.5));
        source.add(
                1000,
                1,
                server(
                        "edge",
                        1,
                        number(
                                client("edge", 1).with("server.address", "ldap"),
                                "server.port",
                                8080)));

        assertThat(groups())
                .extracting(Group::code, Group::failed)
                .containsExactly(tuple("503", 2L));
        assertThat(source.count(groups().getFirst().query())).isEqualTo(2);
        assertThat(source.count("{ span:callTarget = `external:ldap:8080` }")).isOne();
    }

    @ParameterizedTest
    @CsvSource({
        "server.service.name, stock, stock",
        "messaging.system.name, azure.servicebus, servicebus",
        "messaging.system.name, gcp.pubsub, gcp_pubsub",
        "messaging.system, gcp_pubsub, gcp_pubsub"
    })
    void aDependencyKeepsItsNameUnderNewConventions(String key, String value, String name) {
        source.add(1000, 1, server("web", 1, client("web", 1).with(key, value)));

        assertThat(source.count("{ span:callTarget = `external:" + name + "` }")).isOne();
    }

    @ParameterizedTest
    @CsvSource({
        "context_length_exceeded, context_length_exceeded: HTTP 400 from llm",
        "_OTHER, HTTP 400 from llm",
        "400, HTTP 400 from llm"
    })
    void aStatusCodeTakesTheReasonAboveIt(String type, String cause) throws Exception {
        Call post = client("bot", 1).with("server.address", "llm").with(STATUS, "400");
        source.add(
                1000,
                1,
                server("bot", 1, client("bot", 1, post).with("error.type", type))
                        .with(STATUS, "500"));

        assertThat(causes()).containsExactly(cause);
    }

    @Test
    void anErrorHandlerThatRecordsAnErrorAgainIsNotItsCause() throws Exception {
        Call call = client("web", 1, server("bot", 1).failing("too long")).with(STATUS, "500");
        Call handler =
                thrown(span("web", SpanKind.SPAN_KIND_INTERNAL, call), "Error", "upstream 500");
        source.add(
                1000,
                1,
                server(
                                "web",
                                1,
                                handler,
                                thrown(
                                        span("web", SpanKind.SPAN_KIND_INTERNAL),
                                        "Error",
                                        "upstream 500"))
                        .with(STATUS, "502"));

        assertThat(groups()).extracting(Group::message).containsExactly("too long");
    }

    @Test
    void aLogRecordThatWasSavedAsAnEventOnlyExplainsAFailure() throws Exception {
        Call logging =
                thrown(
                                span("web", SpanKind.SPAN_KIND_INTERNAL).named("handler"),
                                "RangeError",
                                "too many")
                        .with(span ->
                                span.getEventsBuilder(0)
                                        .addAttributesBuilder()
                                        .setKey("log.severity_number")
                                        .getValueBuilder()
                                        .setIntValue(17));
        source.add(1000, 1, server("web", 1, logging).with(STATUS, "500"));

        assertThat(source.count("{ name = `handler` && span:outcome = `ok` }")).isOne();
        assertThat(groups())
                .extracting(Group::operation, Group::message)
                .containsExactly(tuple("serve", "too many"));
        assertThat(source.count(groups().getFirst().query())).isOne();
    }

    private static Call span(String service, SpanKind kind, Call... children) {
        return new Call(service, "work", kind, 1, "", List.of(children), _ -> {});
    }

    private static Call number(Call call, String key, double value) {
        return call.with(span ->
                span.addAttributesBuilder().setKey(key).getValueBuilder().setDoubleValue(value));
    }

    private static Call thrown(Call call, String type, String message) {
        return call.with(span -> {
            var event =
                    span.addEventsBuilder()
                            .setName("exception")
                            .setTimeUnixNano(span.getEndTimeUnixNano());
            event.addAttributesBuilder()
                    .setKey("exception.type")
                    .getValueBuilder()
                    .setStringValue(type);
            event.addAttributesBuilder()
                    .setKey("exception.message")
                    .getValueBuilder()
                    .setStringValue(message);
        });
    }

    private List<Group> groups() throws Exception {
        return source.ask(session -> ErrorReportBuilder.report(session, ALL, 10)).groups();
    }

    private List<String> causes() throws Exception {
        return groups().stream().filter(group -> group.failed() > 0).map(Group::message).toList();
    }
}
