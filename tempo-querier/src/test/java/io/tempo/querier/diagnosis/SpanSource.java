package io.tempo.querier.diagnosis;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.proto.trace.v1.Status;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.SearchExecutor;
import io.tempo.core.search.SearchRequest;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.core.traceql.metrics.MetricsPlan;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.PartialSeries;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.frontend.MetricsAnswer;
import io.tempo.querier.frontend.QueryWork;
import io.tempo.querier.frontend.SampleAnswer;
import io.tempo.querier.frontend.SampleExtent;
import io.tempo.querier.frontend.SearchAnswer;
import io.tempo.querier.job.JobWork;
import io.tempo.querier.job.TraceColumns;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Traces that a test describes, searched by the real engine. */
final class SpanSource implements TraceSource {

    /** In seconds. */
    static final long PRESENT = 100_000;

    private static final long SECOND = 1_000_000_000;

    private final TracesData.Builder spans = TracesData.newBuilder();
    private long ids;
    private SpanTable table;

    /**
     * A span whose children run one after the other, after its self time. A service may be written
     * as namespace/name.
     */
    record Call(
            String service,
            String name,
            SpanKind kind,
            double selfMillis,
            String error,
            List<Call> children,
            Consumer<Span.Builder> change) {

        static Call server(String service, double selfMillis, Call... children) {
            return new Call(
                    service,
                    "serve",
                    SpanKind.SPAN_KIND_SERVER,
                    selfMillis,
                    "",
                    List.of(children),
                    _ -> {});
        }

        static Call client(String service, double selfMillis, Call... server) {
            return new Call(
                    service,
                    "GET",
                    SpanKind.SPAN_KIND_CLIENT,
                    selfMillis,
                    "",
                    List.of(server),
                    _ -> {});
        }

        Call named(String other) {
            return new Call(service, other, kind, selfMillis, error, children, change);
        }

        Call failing(String message) {
            return new Call(service, name, kind, selfMillis, message, children, change);
        }

        /** With a change of the finished span, which does not move other spans. */
        Call with(Consumer<Span.Builder> more) {
            return new Call(service, name, kind, selfMillis, error, children, change.andThen(more));
        }

        Call with(String key, String value) {
            return with(
                    span ->
                            span.addAttributesBuilder()
                                    .setKey(key)
                                    .getValueBuilder()
                                    .setStringValue(value));
        }

        Call ok() {
            return with("http.status_code", "200");
        }

        /** As one of eight that a sampler has kept. */
        Call sampled() {
            return with(span -> span.setTraceState("ot=th:e"));
        }
    }

    /** Adds traces that are spread evenly over the minute from a second on. */
    SpanSource add(long second, int count, Call root) {
        table = null;
        for (int i = 0; i < count; i++) {
            add(
                    root,
                    id(0).concat(id(++ids)),
                    ByteString.EMPTY,
                    second * SECOND + i * 60L * SECOND / count);
        }
        return this;
    }

    private long add(Call call, ByteString trace, ByteString parent, long start) {
        ByteString id = id(++ids);
        long end = start + (long) (call.selfMillis() * 1e6);
        for (Call child : call.children()) {
            end = add(child, trace, id, end);
        }
        ResourceSpans.Builder resource = spans.addResourceSpansBuilder();
        KeyValue.Builder service = resource.getResourceBuilder().addAttributesBuilder();
        int slash = call.service().indexOf('/');
        service.setKey("service.name")
                .getValueBuilder()
                .setStringValue(call.service().substring(slash + 1));
        if (slash > 0) {
            resource.getResourceBuilder()
                    .addAttributesBuilder()
                    .setKey("service.namespace")
                    .getValueBuilder()
                    .setStringValue(call.service().substring(0, slash));
        }
        Span.Builder span = resource.addScopeSpansBuilder().addSpansBuilder();
        span.setTraceId(trace).setSpanId(id).setParentSpanId(parent);
        span.setName(call.name()).setKind(call.kind());
        span.setStartTimeUnixNano(start).setEndTimeUnixNano(end);
        if (!call.error().isEmpty()) {
            span.getStatusBuilder()
                    .setCode(Status.StatusCode.STATUS_CODE_ERROR)
                    .setMessage(call.error());
        }
        call.change().accept(span);
        return end;
    }

    private static ByteString id(long number) {
        return ByteString.copyFrom(Longs.toByteArray(number));
    }

    synchronized SearchAnswer search(Search search) {
        Selection selection = search.selection();
        TopTraces top = new TopTraces(TraceOrder.RANDOM, search.traces(), () -> 0, Long.MAX_VALUE);
        SearchExecutor.of(TraceQl.parseAndValidate(selection.query()))
                .evaluate(
                        table(),
                        new SearchRequest(
                                selection.startSeconds() * SECOND,
                                selection.endSeconds() * SECOND,
                                search.spans(),
                                () -> false),
                        top,
                        new SearchStats());
        QueryWork work = new QueryWork(1, 1, 0, 0, JobWork.NONE);
        return new SearchAnswer(top.results(), work, 0, Optional.empty());
    }

    @Override
    public SampleAnswer sample(Search search, SampleExtent extent) {
        return SampleAnswer.of(search(search).traces(), 1, List.of());
    }

    @Override
    public synchronized MetricsAnswer metrics(String query, TimeAxis axis, int maxSeries) {
        MetricsPlan plan =
                MetricsPlan.of(
                        TraceQl.parseAndValidate(query),
                        new MetricsRequest(axis, axis.intervals() == 1, 0, 1 << 30));
        PartialSeries series = plan.evaluate(table(), new SearchStats(), () -> false);
        return new MetricsAnswer(
                axis,
                plan.finish(series),
                0,
                false,
                List.of(),
                new QueryWork(1, 1, 0, 0, JobWork.NONE));
    }

    @Override
    public Instant now() {
        return Instant.ofEpochSecond(PRESENT);
    }

    @Override
    public synchronized TracesData trace(TraceId id, Selection range) {
        ByteString wanted = ByteString.copyFrom(id.toBytes());
        return TracesData.newBuilder()
                .addAllResourceSpans(
                        spans.getResourceSpansList().stream()
                                .filter(
                                        one ->
                                                one.getScopeSpans(0)
                                                        .getSpans(0)
                                                        .getTraceId()
                                                        .equals(wanted))
                                .toList())
                .build();
    }

    private SpanTable table() {
        if (table == null) {
            table = new SpanTable(TraceColumns.of(spans.build()));
        }
        return table;
    }
}
