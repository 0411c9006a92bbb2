package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.testing.Traces;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.SearchStats;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** The cause that a search names for a failed trace. */
class CauseTest {

    @Test
    void isTheDeepestErrorWithItsLastException() throws Exception {
        Span.Builder deepest = failed(5, 3, 20, "status text");
        deepest.addEvents(exception("IOError", "retried"))
                .addEvents(exception("a.Deadlock", "gave up"));
        assertThat(
                        causeOf(
                                failed(1, 0, 0, "root"),
                                failed(2, 1, 1, "earlier, but not as deep"),
                                span(3, 1, 10),
                                failed(4, 3, 30, "as deep, but later"),
                                deepest))
                .hasValue(
                        TraceCause.newBuilder()
                                .setSpanID("0000000000000005")
                                .setServiceName("shop")
                                .setName("span 5")
                                .setExceptionType("a.Deadlock")
                                .setMessage("gave up")
                                .build());
    }

    @Test
    void fallsBackToTheStatusCodeAndCountsAMissingParent() throws Exception {
        Span.Builder orphan = failed(2, 9, 5, "").addAttributes(text("http.status_code", "503"));
        assertThat(causeOf(failed(1, 0, 0, "root"), orphan).map(TraceCause::getMessage))
                .hasValue("HTTP 503");
    }

    @Test
    void isAbsentWithoutErrors() throws Exception {
        assertThat(causeOf(span(1, 0, 0), span(2, 1, 1))).isEmpty();
    }

    @Test
    void theHintJoinsThoseOfTheQuery() {
        assertThat(DetailsHint.addedTo("{ } // all")).isEqualTo("{ } // all\nwith (details=true)");
        assertThat(DetailsHint.addedTo("{\n name = `😀` } with (order=`duration`)"))
                .isEqualTo("{\n name = `😀` } with (details=true, order=`duration`)");
        assertThat(DetailsHint.addedTo("{ name = ")).isEqualTo("{ name = ");
    }

    /** Searches recent spans and a block, which must agree. The query matches only the root. */
    private static Optional<TraceCause> causeOf(Span.Builder... spans) throws Exception {
        ResourceSpans.Builder resource = ResourceSpans.newBuilder();
        resource.getResourceBuilder().addAttributes(text("service.name", "shop"));
        List.of(spans).forEach(resource.addScopeSpansBuilder()::addSpans);
        SpanColumns columns =
                Traces.columns(
                        TracesData.newBuilder().addResourceSpans(resource).build().toByteArray());
        String query = "{ name = `span 1` }";
        TraceTable stored = TableSource.written(columns, BlockVersion.VPARQUET5).table(0);
        TraceMatch match = search(DetailsHint.addedTo(query), new SpanTable(columns));
        assertThat(search(DetailsHint.addedTo(query), stored).cause()).isEqualTo(match.cause());
        assertThat(TraceMatch.fromProto(match.toProto(false)).cause()).isEqualTo(match.cause());
        assertThat(search(query, stored).cause()).isEmpty();
        return match.cause();
    }

    private static TraceMatch search(String query, TraceTable table) {
        TopTraces result = new TopTraces(1);
        SearchExecutor.of(TraceQl.parseAndValidate(query))
                .evaluate(table, SearchRequest.EVERYTHING, result, new SearchStats());
        return result.results().getFirst();
    }

    private static Span.Builder span(long id, long parent, long start) {
        return Span.newBuilder()
                .setTraceId(id(1).concat(id(1)))
                .setSpanId(id(id))
                .setParentSpanId(parent == 0 ? ByteString.EMPTY : id(parent))
                .setName("span " + id)
                .setStartTimeUnixNano(1000 + start)
                .setEndTimeUnixNano(2000);
    }

    private static Span.Builder failed(long id, long parent, long start, String message) {
        return span(id, parent, start)
                .setStatus(
                        Status.newBuilder()
                                .setCode(Status.StatusCode.STATUS_CODE_ERROR)
                                .setMessage(message));
    }

    private static Span.Event.Builder exception(String type, String message) {
        return Span.Event.newBuilder()
                .setName("exception")
                .addAttributes(text("exception.type", type))
                .addAttributes(text("exception.message", message));
    }

    private static KeyValue text(String key, String value) {
        return KeyValue.newBuilder()
                .setKey(key)
                .setValue(AnyValue.newBuilder().setStringValue(value))
                .build();
    }

    private static ByteString id(long id) {
        return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(id).array());
    }
}
