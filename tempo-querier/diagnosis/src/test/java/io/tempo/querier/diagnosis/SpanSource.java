package io.tempo.querier.diagnosis;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.proto.trace.v1.Status;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.memory.MemoryPool;
import io.tempo.core.testing.TestBlocks;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.diagnosis.changes.ChangeAnalyzer;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.map.ServiceMap;
import io.tempo.querier.diagnosis.map.ServiceMapBuilder;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.IndexKit;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.TraceColumns;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** Traces that a test describes, in blocks behind a query-frontend. */
public final class SpanSource {

    /** In seconds. */
    public static final long PRESENT = 100_000;

    private static final String VERSION = "service.version";
    private static final String ENVIRONMENT = "deployment.environment.name";
    private static final String NAMESPACE = "k8s.namespace.name";
    private static final String PROCESS = "service.instance.id";
    private static final long SECOND = 1_000_000_000;

    private final TracesData.Builder spans = TracesData.newBuilder();
    private long ids;
    private Random randomIds;
    private IndexKit kit;
    private boolean hasSmallRowGroups;
    private long answerBytes = 1 << 30;
    private Consumer<Job> jobListener;
    private ReadBudget limits = ReadBudget.DEFAULT;

    /** The block of each span, by any number; null for one block without an index. */
    private ToLongFunction<ResourceSpans> blockOf;

    /**
     * A span whose children run one after the other, after its self time. A service may be written
     * as namespace/name.
     */
    public record Call(
            String service,
            String name,
            SpanKind kind,
            double selfMillis,
            String error,
            List<Call> children,
            Consumer<Span.Builder> change) {

        public static Call server(String service, double selfMillis, Call... children) {
            return new Call(
                    service,
                    "serve",
                    SpanKind.SPAN_KIND_SERVER,
                    selfMillis,
                    "",
                    List.of(children),
                    _ -> {});
        }

        public static Call client(String service, double selfMillis, Call... server) {
            return new Call(
                    service,
                    "GET",
                    SpanKind.SPAN_KIND_CLIENT,
                    selfMillis,
                    "",
                    List.of(server),
                    _ -> {});
        }

        public Call named(String other) {
            return new Call(service, other, kind, selfMillis, error, children, change);
        }

        public Call failing(String message) {
            return new Call(service, name, kind, selfMillis, message, children, change);
        }

        /** With a change of the finished span, which does not move other spans. */
        public Call with(Consumer<Span.Builder> more) {
            return new Call(service, name, kind, selfMillis, error, children, change.andThen(more));
        }

        public Call with(String key, String value) {
            return with(span ->
                    span.addAttributesBuilder()
                            .setKey(key)
                            .getValueBuilder()
                            .setStringValue(value));
        }

        /** Of a version of its service. */
        public Call inVersion(String version) {
            return with(VERSION, version);
        }

        public Call inEnvironment(String environment) {
            return with(ENVIRONMENT, environment);
        }

        Call inProcess(String id) {
            return with(PROCESS, id);
        }

        public Call ok() {
            return with("http.status_code", "200");
        }

        /** As one of eight that a sampler has kept. */
        public Call sampled() {
            return with(span -> span.setTraceState("ot=th:e"));
        }
    }

    /** Adds traces that are spread evenly over the minute from a second on. */
    public SpanSource add(long second, int count, Call root) {
        kit = null;
        for (int i = 0; i < count; i++) {
            add(
                    root,
                    id(randomIds == null ? 0 : randomIds.nextLong()).concat(id(++ids)),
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
        span.getAttributesList().stream()
                .filter(one ->
                        List.of(VERSION, ENVIRONMENT, NAMESPACE, PROCESS).contains(one.getKey()))
                .forEach(resource.getResourceBuilder()::addAttributes);
        return end;
    }

    private static ByteString id(long number) {
        return ByteString.copyFrom(Longs.toByteArray(number));
    }

    /** Stores the spans in several blocks with indexes. */
    public SpanSource inBlocks(ToLongFunction<ResourceSpans> numbers) {
        blockOf = numbers;
        kit = null;
        return this;
    }

    /** Stores the spans in blocks of several row groups. */
    SpanSource inRowGroups() {
        hasSmallRowGroups = true;
        kit = null;
        return this;
    }

    /** Gives random ids to the traces that are added from now on. */
    SpanSource withRandomIds(Random random) {
        randomIds = random;
        return this;
    }

    /** Makes the diagnosis estimate sooner than it does in a server. */
    public SpanSource within(ReadBudget other) {
        limits = other;
        return this;
    }

    /** Limits the memory of one query. */
    SpanSource withAnswerBytes(long bytes) {
        answerBytes = bytes;
        return this;
    }

    /** As {@link #ask}, in a server with this much memory for all queries. */
    <T> T askWithin(long poolBytes, Question<T> question) throws IOException, InterruptedException {
        Instant now = ask(DiagnosisSession::now);
        MemoryPool pool = new MemoryPool(poolBytes, poolBytes / 8, new SimpleMeterRegistry());
        try (IndexKit.Server server = kit.new Server(pool.queries(), TestQueriers.scheduler())) {
            return server.frontend.withSubqueries(
                    FrontendKit.query(),
                    queries -> question.of(new DiagnosisSession(queries, now, limits, false)));
        }
    }

    /** Passes each job of the following questions to a listener, on any thread. */
    SpanSource onJob(Consumer<Job> listener) {
        jobListener = listener;
        return this;
    }

    SpanColumns columns() {
        return TraceColumns.of(spans.build());
    }

    /** A question to the traces. */
    public interface Question<T> {
        T of(DiagnosisSession session) throws InterruptedException;
    }

    public <T> T ask(Question<T> question) throws IOException, InterruptedException {
        return ask(Instant.ofEpochSecond(PRESENT), question);
    }

    public <T> T ask(Instant now, Question<T> question) throws IOException, InterruptedException {
        if (kit == null) {
            kit = new IndexKit();
            for (List<ResourceSpans> block :
                    spans.getResourceSpansList().stream()
                            .collect(
                                    Collectors.groupingBy(
                                            one -> blockOf == null ? 0 : blockOf.applyAsLong(one)))
                            .values()) {
                BlockSpec spec = kit.spec(BlockVersion.VPARQUET5);
                kit.write(
                        TraceColumns.of(TracesData.newBuilder().addAllResourceSpans(block).build()),
                        hasSmallRowGroups ? TestBlocks.withRowGroupBytes(spec, 100_000) : spec);
            }
            if (blockOf != null) {
                kit.indexAll();
            }
        }

        if (jobListener != null) {
            kit.onJob(jobListener);
        }
        return kit.diagnose(
                answerBytes,
                queries -> question.of(new DiagnosisSession(queries, now, limits, false)));
    }

    /** How many traces a query finds in the first minutes of the tests. */
    public int count(String query) {
        try {
            return ask(session -> session.search(DiagnosisFilter.of(query, 1000, 1100), 99)).size();
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    ServiceMap map(DiagnosisFilter filter) throws IOException, InterruptedException {
        return ask(traces -> {
            ServiceMapBuilder map = new ServiceMapBuilder(traces, filter);
            map.addCalls(traces.now());
            map.addLinks();
            return map.build();
        });
    }

    public static ChangeReport changes(
            DiagnosisSession session,
            DiagnosisFilter current,
            DiagnosisFilter baseline,
            boolean withAttributes)
            throws InterruptedException {
        return ChangeAnalyzer.between(session, current, baseline).report(withAttributes, false);
    }
}
