package io.tempo.querier.diagnosis;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockMeta;
import io.tempo.querier.diagnosis.SpanSource.Question;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.IndexKit;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.TraceColumns;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Blocks without day files, in which half of the requests fail. One request in twenty has its call
 * in the block that is written next.
 */
public final class BusyHoursKit {
    public static final long START = 1_767_225_600;

    private static final long SECOND = 1_000_000_000;

    public final IndexKit index = new IndexKit();

    /** The jobs on facts that queriers have run for the last request. */
    final List<Job.PluginScan> jobs = new CopyOnWriteArrayList<>();

    private final Random random = new Random(7);
    private final int operations;
    private TracesData.Builder next = TracesData.newBuilder();

    public BusyHoursKit(int operations, long resultCacheBytes) {
        this.operations = operations;
        index.resultCacheBytes = resultCacheBytes;
        index.onJob(job -> {
            if (job instanceof Job.PluginScan facts) {
                jobs.add(facts);
            }
        });
    }

    /** Writes a block whose requests begin in some seconds after {@link #START}. */
    BlockMeta write(long from, int seconds, int traces) throws IOException {
        return write(from, seconds, traces, Duration.ofMillis(20), "1.0");
    }

    /** As the other {@code write}, with another duration and version of each request. */
    public BlockMeta write(long from, int seconds, int traces, Duration latency, String version)
            throws IOException {
        TracesData.Builder block = next;
        next = TracesData.newBuilder();
        for (int i = 0; i < traces; i++) {
            long nanos = (START + from + (long) i * seconds / traces) * SECOND;
            int operation = random.nextInt(operations);
            Span.Builder root = Span.newBuilder().setTraceId(id().concat(id())).setSpanId(id());
            root.setName("GET /" + word(operation % 100)).setKind(Span.SpanKind.SPAN_KIND_SERVER);
            root.setStartTimeUnixNano(nanos).setEndTimeUnixNano(nanos + latency.toNanos());
            if (random.nextBoolean()) {
                root.getStatusBuilder()
                        .setCode(Status.StatusCode.STATUS_CODE_ERROR)
                        .setMessage("timed out");
            }
            Span.Builder call = root.clone().setParentSpanId(root.getSpanId()).setSpanId(id());
            root.addAttributesBuilder()
                    .setKey("app.version")
                    .getValueBuilder()
                    .setStringValue(version);
            add(block, root);
            add(
                    i >= traces - traces / 20 ? next : block,
                    call.setName("load " + word(operation))
                            .setKind(Span.SpanKind.SPAN_KIND_INTERNAL));
        }
        return index.write(TraceColumns.of(block.build()));
    }

    private static void add(TracesData.Builder block, Span.Builder span) {
        ResourceSpans.Builder resource = block.addResourceSpansBuilder();
        resource.getResourceBuilder()
                .addAttributesBuilder()
                .setKey("service.name")
                .getValueBuilder()
                .setStringValue("web");
        resource.addScopeSpansBuilder().addSpans(span);
    }

    /** Numbers in names would be masked. */
    private static String word(int number) {
        return (char) ('g' + number % 20) + (number < 20 ? "" : word(number / 20));
    }

    private ByteString id() {
        return ByteString.copyFrom(Longs.toByteArray(random.nextLong()));
    }

    <T> T ask(IndexKit.Server server, Question<T> question) throws InterruptedException {
        return ask(server, ReadBudget.DEFAULT, question);
    }

    public <T> T ask(IndexKit.Server server, ReadBudget budget, Question<T> question)
            throws InterruptedException {
        jobs.clear();
        Instant now = Instant.ofEpochSecond(START + 86_400);
        return server.frontend.withSubqueries(
                FrontendKit.query(),
                queries -> question.of(new DiagnosisSession(queries, now, budget, false)));
    }

    /** Asks a server with empty caches. */
    <T> T askCold(Question<T> question) throws InterruptedException {
        try (IndexKit.Server server = index.server()) {
            return ask(server, question);
        }
    }
}
