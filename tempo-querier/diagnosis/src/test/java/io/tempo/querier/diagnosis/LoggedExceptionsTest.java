package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.proto.trace.v1.Status.StatusCode;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.incident.IncidentReport;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.facts.plan.TestBudgets;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** The diagnosis gives logged exceptions to their spans, wherever each of them is stored. */
class LoggedExceptionsTest {

    private static final DiagnosisFilter ALL = DiagnosisFilter.of("", 1000, 1100);
    private static final int REQUESTS = 12;

    static Stream<Arguments> traces() {
        Call query = client("web", 1, logged("Sql", "violates a check")).failing("error");
        return Stream.of(
                Arguments.of(failed("web", logged("Range", "no carrier")), "Range failed"),
                Arguments.of(failed("web", warned("Cache", "is cold")), "Cache failed"),
                Arguments.of(server("web", 1, logged("State", "no points")).ok(), "State handled"),
                Arguments.of(failed("web", inner(inner(logged("Type", "null")))), "Type failed"),
                Arguments.of(
                        failed("web", logged("Cause", "first"), logged("Wrapper", "last")),
                        "Wrapper failed"),
                Arguments.of(
                        failed("web", logged("Own", "thrown")).with(s -> add(s, "Own", "thrown")),
                        "Own failed"),
                Arguments.of(
                        server("web", 1, inner(logged("Same", "twice")), logged("Same", "twice"))
                                .ok(),
                        "Same handled"),
                Arguments.of(
                        server("web", 1, query, logged("Dao", "insert violates a check")).ok(),
                        "Sql handled"),
                Arguments.of(
                        failed(
                                "edge",
                                client("edge", 1, failed("web", logged("Range", "no carrier")))
                                        .with("http.status_code", "500"),
                                new Call(
                                        "edge",
                                        "error handler",
                                        SpanKind.SPAN_KIND_INTERNAL,
                                        1,
                                        "",
                                        List.of(logged("Error", "upstream answered 500")),
                                        _ -> {})),
                        "Range failed"));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("traces")
    void anExceptionCountsOnce(Call root, String expected) throws Exception {
        Random random = new Random(1);
        for (ToLongFunction<ResourceSpans> blocks :
                List.<ToLongFunction<ResourceSpans>>of(
                        _ -> 0, LoggedExceptionsTest::apart, _ -> random.nextInt(3))) {
            SpanSource source = new SpanSource().add(1000, REQUESTS, root).inBlocks(blocks);

            ErrorReport.Group group = onlyGroup(source, expected);

            assertThat(group.estimated()).isFalse();
            assertThat(source.count(group.query())).as(group.query()).isEqualTo(REQUESTS);
            assertThat(source.count("{ trace:outcome = \"" + expected.split(" ", 2)[1] + "\" }"))
                    .isEqualTo(REQUESTS);
            assertThat(source.ask(traces -> RequestCounter.count(traces, ALL, 10)).requests())
                    .isEqualTo(REQUESTS);
        }
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("traces")
    void tooManySplitTracesAreGuessedAndMarked(Call root, String expected) throws Exception {
        SpanSource source =
                new SpanSource()
                        .add(1000, REQUESTS, root)
                        .inBlocks(LoggedExceptionsTest::apart)
                        .within(TestBudgets.of(1_000_000, 100, 0));

        assertThat(onlyGroup(source, expected).estimated()).isTrue();
    }

    @Test
    void aLaterWarningDoesNotReplaceAnError() throws Exception {
        anExceptionCountsOnce(
                failed("web", logged("Stock", "none left"), warned("Cache", "is cold")),
                "Stock failed");
    }

    @Test
    void aWarningDoesNotReplaceTheMessageOfTheStatus() throws Exception {
        Call root = server("web", 1, warned("Cache", "is cold")).failing("no stock is left");
        for (ToLongFunction<ResourceSpans> blocks :
                List.<ToLongFunction<ResourceSpans>>of(_ -> 0, LoggedExceptionsTest::apart)) {
            SpanSource source = new SpanSource().add(1000, REQUESTS, root).inBlocks(blocks);

            assertThat(source.ask(traces -> ErrorReportBuilder.report(traces, ALL, 10)).groups())
                    .extracting(ErrorReport.Group::message)
                    .containsExactly("no stock is left");
        }
    }

    @Test
    void anEarlierExceptionDoesNotExplainAFailedCall() throws Exception {
        Call call = client("web", 1).with("server.address", "bank").with("http.status_code", "503");
        for (Call root :
                List.of(
                        failed("web", warned("Cache", "is cold"), call),
                        failed("web", call, warned("Cache", "is cold")),
                        failed("web", inner(logged("Cache", "is cold")), call))) {
            for (ToLongFunction<ResourceSpans> blocks :
                    List.<ToLongFunction<ResourceSpans>>of(_ -> 0, LoggedExceptionsTest::apart)) {
                SpanSource source = new SpanSource().add(1000, REQUESTS, root).inBlocks(blocks);

                assertThat(
                                source.ask(traces -> ErrorReportBuilder.report(traces, ALL, 10))
                                        .groups())
                        .extracting(ErrorReport.Group::message)
                        .containsExactly("HTTP 503 from bank");
            }
        }
    }

    private static ErrorReport.Group onlyGroup(SpanSource source, String expected)
            throws Exception {
        List<ErrorReport.Group> groups =
                source.ask(traces -> ErrorReportBuilder.report(traces, ALL, 10)).groups();
        assertThat(groups).hasSize(1);
        ErrorReport.Group group = groups.getFirst();
        assertThat(group.exceptionType()).isEqualTo(expected.split(" ", 2)[0]);
        assertThat(expected.endsWith("failed") ? group.failed() : group.handled())
                .isEqualTo(REQUESTS);
        return group;
    }

    @Test
    void anExceptionIsNoCallAndWithoutItsSpanNoRequest() throws Exception {
        Call lost =
                logged("Lost", "alone")
                        .with(span -> span.setParentSpanId(ByteString.copyFromUtf8("not sent")));
        for (ToLongFunction<ResourceSpans> blocks :
                List.<ToLongFunction<ResourceSpans>>of(_ -> 0, LoggedExceptionsTest::apart)) {
            SpanSource source =
                    new SpanSource()
                            .add(1000, 3, server("other", 1, logged("State", "no points")).ok())
                            .add(1000, 5, lost)
                            .inBlocks(blocks);

            assertThat(source.ask(traces -> RequestCounter.count(traces, ALL, 10)).requests())
                    .isEqualTo(3);
            assertThat(source.ask(traces -> ErrorReportBuilder.report(traces, ALL, 10)).groups())
                    .extracting(ErrorReport.Group::exceptionType)
                    .containsExactly("State");
            assertThat(source.map(ALL).edges()).isEmpty();
            assertThat(source.map(ALL).nodes()).hasSize(1);
            assertThat(source.ask(traces -> SpanSource.changes(traces, ALL, ALL, false)).toString())
                    .doesNotContain(LogRecordSpans.SPAN_NAME);
        }
    }

    @Test
    void anIncidentIsTheSameWithAndWithoutRecords() throws Exception {
        Set<String> ids = new HashSet<>();
        for (int withoutRecord : List.of(20, 1, 0)) {
            for (ToLongFunction<ResourceSpans> blocks :
                    List.<ToLongFunction<ResourceSpans>>of(_ -> 0, LoggedExceptionsTest::apart)) {
                SpanSource source = new SpanSource().inBlocks(blocks);
                for (int minute = 0; minute < 25; minute++) {
                    long second = 1200 + 60L * minute;
                    boolean isOutage = minute >= 15 && minute < 20;
                    source.add(second, isOutage ? 20 : 40, server("web", 1));
                    if (isOutage) {
                        source.add(second, withoutRecord, failed("web"))
                                .add(
                                        second,
                                        20 - withoutRecord,
                                        failed("web", logged("Range", "no size")));
                    }
                }
                List<IncidentReport.Incident> incidents =
                        source.ask(traces ->
                                        IncidentFinder.find(
                                                traces,
                                                DiagnosisFilter.of("", 1200, 2699),
                                                Set.of()))
                                .incidents();

                assertThat(incidents).as("%d without a record", withoutRecord).hasSize(1);
                assertThat(incidents.getFirst().impact().requests()).isEqualTo(100);
                assertThat(incidents.getFirst().cause().message())
                        .isEqualTo(withoutRecord == 20 ? "HTTP 500" : "no size");
                ids.add(incidents.getFirst().id());
            }
        }
        assertThat(ids).hasSize(1);
    }

    @Test
    void aWrapperIsGroupedByItsCause() throws Exception {
        SpanSource source = new SpanSource();
        for (String cause : List.of("the disk (7) is full", "the key is there already")) {
            String stack = "DbUpdateException: not saved\n ---> PostgresException: " + cause;
            Consumer<Span.Builder> withStack =
                    span ->
                            span.getEventsBuilder(0)
                                    .addAttributesBuilder()
                                    .setKey("exception.stacktrace")
                                    .getValueBuilder()
                                    .setStringValue(stack);
            Call thrown = failed("web").with(span -> add(span, "DbUpdateException", "not saved"));
            source.add(1000, 3, thrown.with(withStack))
                    .add(
                            1000,
                            3,
                            failed(
                                    "shop",
                                    logged("DbUpdateException", "not saved").with(withStack)));
        }

        List<ErrorReport.Group> groups =
                source.ask(traces -> ErrorReportBuilder.report(traces, ALL, 10)).groups();

        assertThat(groups).hasSize(4);
        for (ErrorReport.Group group : groups) {
            assertThat(group.exceptionType()).isEqualTo("PostgresException");
            assertThat(group.message()).startsWith("the ");
            assertThat(source.count(group.query())).as(group.query()).isEqualTo(3);
            assertThat(
                            source.ask(traces ->
                                            ErrorReportBuilder.impact(traces, ALL, 10, group.id()))
                                    .orElseThrow()
                                    .stackTraces())
                    .singleElement()
                    .satisfies(one -> assertThat(one.text()).endsWith(group.message()));
        }
    }

    private static long apart(ResourceSpans spans) {
        String name = spans.getScopeSpans(0).getSpans(0).getName();
        return name.equals(LogRecordSpans.SPAN_NAME) ? 1 : 0;
    }

    private static Call failed(String service, Call... children) {
        return server(service, 1, children)
                .with("http.status_code", "500")
                .with(span -> span.getStatusBuilder().setCode(StatusCode.STATUS_CODE_ERROR));
    }

    private static Call inner(Call child) {
        return new Call(
                "web", "handler", SpanKind.SPAN_KIND_INTERNAL, 1, "", List.of(child), _ -> {});
    }

    private static Call warned(String type, String message) {
        return logged(type, message)
                .with(span ->
                        span.getEventsBuilder(0)
                                .addAttributesBuilder()
                                .setKey(LogRecordSpans.SEVERITY)
                                .getValueBuilder()
                                .setIntValue(13));
    }

    private static Call logged(String type, String message) {
        return new Call(
                "web",
                LogRecordSpans.SPAN_NAME,
                SpanKind.SPAN_KIND_INTERNAL,
                0.001,
                "",
                List.of(),
                span -> {
                    span.getStatusBuilder().setCode(StatusCode.STATUS_CODE_OK);
                    add(span, type, message);
                });
    }

    private static void add(Span.Builder span, String type, String message) {
        Span.Event.Builder event = span.addEventsBuilder().setName("exception");
        event.addAttributesBuilder()
                .setKey("exception.type")
                .getValueBuilder()
                .setStringValue(type);
        event.addAttributesBuilder()
                .setKey("exception.message")
                .getValueBuilder()
                .setStringValue(message);
    }
}
