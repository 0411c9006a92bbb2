package io.tempo.querier.diagnosis;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.proto.trace.v1.Status;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.testing.TestBlocks;
import io.tempo.querier.diagnosis.SpanSource.Question;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.plan.TestBudgets;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.IndexKit;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.TraceColumns;
import io.tempo.querier.remote.Wire;

import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/**
 * Two weeks of a shop in any number of blocks, with a five-minute outage and a five-minute
 * slowdown. One trace in ten has its callee in the next block.
 */
final class LongRangeKit {
    static final long START = 1_767_225_600;
    static final long END = START + 14 * 86_400;
    static final long OUTAGE = START + 9 * 86_400 + 4_321;
    static final int OUTAGE_REQUESTS = 150;
    static final long SLOWDOWN = START + 5 * 86_400 + 30_100;

    /** Neither end is on a whole minute. */
    static final DiagnosisFilter ALL = DiagnosisFilter.of("", START + 1_234, END - 4_321);

    static final DiagnosisFilter GOLD = ALL.withQuery("{ span.plan = `gold` }");

    /** With these limits, the blocks count as large. */
    static final ReadBudget BUSY = TestBudgets.of(1_000, 10_000, 2_000);

    private static final long SECOND = 1_000_000_000;

    final IndexKit index = new IndexKit();

    /** The jobs that queriers have run, without index jobs. */
    final AtomicInteger jobs = new AtomicInteger();

    private final Random random = new Random(7);
    private final TracesData.Builder[] blocks;

    LongRangeKit(int blockCount, int traces) throws IOException {
        this(blockCount, traces, 1_000_000);
    }

    LongRangeKit(int blockCount, int traces, long rowGroupBytes) throws IOException {
        this(blockCount, traces, rowGroupBytes, _ -> LongStream.empty());
    }

    /**
     * Adds single spans of the service {@code phone} to the blocks.
     *
     * @param strays gives their seconds for the second at which a block ends
     */
    LongRangeKit(int blockCount, int traces, long rowGroupBytes, LongFunction<LongStream> strays)
            throws IOException {
        blocks = new TracesData.Builder[blockCount];
        Arrays.setAll(blocks, _ -> TracesData.newBuilder());
        for (int i = 0; i < traces; i++) {
            long second = START + (END - START) * i / traces;
            add(second, random.nextInt(40) == 0 ? "sold out" : "", 2);
        }
        for (int i = 0; i < OUTAGE_REQUESTS; i++) {
            add(OUTAGE + 2L * i, "connection refused", 2);
            add(SLOWDOWN + 2L * i, "", 9_000);
        }
        add(START + 3 * 86_400 + 777, "books differ", 2);
        for (int block = 0; block < blockCount; block++) {
            long end = START + (END - START) * (block + 1) / blockCount;
            for (long second : strays.apply(end).toArray()) {
                ByteString trace = randomId().concat(randomId());
                add(block, "phone", span(trace, "tap", SpanKind.SPAN_KIND_SERVER, second, 1, ""));
            }
        }
        for (TracesData.Builder block : blocks) {
            index.write(
                    TraceColumns.of(block.build()),
                    TestBlocks.withRowGroupBytes(
                            index.spec(BlockVersion.VPARQUET5), rowGroupBytes));
        }
        index.indexAll();
        index.resultCacheBytes = 32 << 20;
        index.wire =
                querier ->
                        (job, control) -> {
                            if (job.task() instanceof IndexTask) {
                                return Wire.to(querier).run(job, control);
                            }
                            jobs.incrementAndGet();
                            return querier.run(job, control);
                        };
    }

    private void add(long second, String error, long millis) {
        double position = (double) (second - START) * blocks.length / (END - START);
        int block = (int) position;
        int ofCallee = Math.min(blocks.length - 1, position - block > 0.9 ? block + 1 : block);
        ByteString trace = randomId().concat(randomId());
        String passedOn = error.isEmpty() ? "" : "500";
        Span.Builder root =
                span(trace, "POST /order", SpanKind.SPAN_KIND_SERVER, second, millis + 2, passedOn);
        root.addAttributes(attribute("plan", random.nextBoolean() ? "gold" : "free"));
        Span.Builder call =
                span(trace, "GET", SpanKind.SPAN_KIND_CLIENT, second, millis + 1, passedOn);
        Span.Builder callee =
                span(trace, "check", SpanKind.SPAN_KIND_SERVER, second, millis, error);
        add(block, "web", root);
        add(block, "web", call.setParentSpanId(root.getSpanId()));
        add(ofCallee, "stock", callee.setParentSpanId(call.getSpanId()));
    }

    private Span.Builder span(
            ByteString trace, String name, SpanKind kind, long second, long millis, String error) {
        Span.Builder span = Span.newBuilder().setTraceId(trace).setSpanId(randomId());
        span.setName(name).setKind(kind).setStartTimeUnixNano(second * SECOND);
        span.setEndTimeUnixNano(second * SECOND + millis * 1_000_000);
        if (!error.isEmpty()) {
            span.getStatusBuilder().setCode(Status.StatusCode.STATUS_CODE_ERROR).setMessage(error);
        }
        return span;
    }

    private void add(int block, String service, Span.Builder span) {
        ResourceSpans.Builder resource = blocks[block].addResourceSpansBuilder();
        resource.getResourceBuilder().addAttributes(attribute("service.name", service));
        resource.addScopeSpansBuilder().addSpans(span);
    }

    private static KeyValue attribute(String key, String value) {
        return KeyValue.newBuilder()
                .setKey(key)
                .setValue(AnyValue.newBuilder().setStringValue(value))
                .build();
    }

    private ByteString randomId() {
        return ByteString.copyFrom(Longs.toByteArray(random.nextLong()));
    }

    /** Asks a server with empty caches, for which the blocks are large. */
    <T> T estimate(Question<T> question) throws InterruptedException {
        try (IndexKit.Server server = index.server()) {
            return ask(server, BUSY, question);
        }
    }

    /** Asks a server with empty caches that reads all blocks. */
    <T> T count(Question<T> question) throws InterruptedException {
        try (IndexKit.Server server = index.server()) {
            return ask(server, ReadBudget.DEFAULT, question);
        }
    }

    /** Asks a server; {@link #jobs} then has the jobs of this request. */
    <T> T ask(IndexKit.Server server, ReadBudget limits, Question<T> question)
            throws InterruptedException {
        jobs.set(0);
        Instant now = Instant.ofEpochSecond(END + 600);
        return server.frontend.withSubqueries(
                FrontendKit.query(),
                queries -> question.of(new DiagnosisSession(queries, now, limits, false)));
    }
}
