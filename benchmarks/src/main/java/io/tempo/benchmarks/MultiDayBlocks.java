package io.tempo.benchmarks;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.resource.v1.Resource;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.load.LoadShape;
import io.tempo.core.otlp.OtlpException;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * Blocks of the load generator's spans, spread evenly over days. Each block has its own stretch of
 * time, as after compaction. One span in a hundred is of a trace with an {@code order.id}.
 *
 * @param endSeconds where the last block ends; unix time
 * @param spans of all blocks together
 */
record MultiDayBlocks(long endSeconds, int days, int blocks, long spans) {

    static final String TENANT = "single-tenant";

    /** The tenant for spans and queries that only warm a server up. */
    static final String WARM_UP_TENANT = "warm-up";

    private static final String ORDER_CLUSTER = "eu-west";

    private static final int TRACES_PER_REQUEST = 5;
    private static final int SPANS_PER_REQUEST =
            TRACES_PER_REQUEST * LoadShape.DEFAULT_SPANS_PER_TRACE;
    private static final int REQUESTS_PER_ORDER = 10;
    private static final int SPANS_PER_ORDER = 10;

    /** Days that end with the last full hour. */
    static MultiDayBlocks untilNow(int days, int blocks, long spans) {
        long end = Instant.now().truncatedTo(ChronoUnit.HOURS).getEpochSecond();
        return new MultiDayBlocks(end, days, blocks, spans);
    }

    long startSeconds() {
        return endSeconds - TimeUnit.DAYS.toSeconds(days);
    }

    /** The spans of a block; the oldest has the number 0. */
    SpanColumns columns(int block) throws OtlpException {
        LoadShape shape = shape();
        SpanColumnsCollector columns = new SpanColumnsCollector();
        for (int i = 0; i < requestsPerBlock(); i++) {
            long number = (long) block * requestsPerBlock() + i;
            columns.append(shape.request(number, startNanos(number)));
            if (number % REQUESTS_PER_ORDER == 0) {
                columns.append(order(number));
            }
        }
        return columns.columns();
    }

    /** Writes a block into the folder of a bucket. */
    static BlockMeta write(Path folder, BlockSpec spec, SpanColumns columns) throws IOException {
        Path target =
                Files.createDirectories(
                        folder.resolve(spec.tenantId()).resolve(spec.blockId().toString()));
        return BlockWriter.write(
                columns,
                spec,
                name -> new BufferedOutputStream(Files.newOutputStream(target.resolve(name))));
    }

    private static LoadShape shape() {
        return new LoadShape(1, TRACES_PER_REQUEST, LoadShape.DEFAULT_SPANS_PER_TRACE);
    }

    private int requestsPerBlock() {
        return (int) Math.max(1, spans / blocks / SPANS_PER_REQUEST);
    }

    private long startNanos(long request) {
        long between = TimeUnit.DAYS.toNanos(days) / ((long) blocks * requestsPerBlock());
        return TimeUnit.SECONDS.toNanos(startSeconds()) + request * between;
    }

    private byte[] order(long request) {
        byte[] traceId = new byte[16];
        new Random(request).nextBytes(traceId);
        ScopeSpans.Builder scope = ScopeSpans.newBuilder();
        for (int s = 1; s <= SPANS_PER_ORDER; s++) {
            scope.addSpansBuilder()
                    .setTraceId(ByteString.copyFrom(traceId))
                    .setSpanId(spanId(s))
                    .setParentSpanId(s == 1 ? ByteString.EMPTY : spanId(1))
                    .setName(s == 1 ? "place order" : "reserve item")
                    .setStartTimeUnixNano(startNanos(request) + 1_000L * s)
                    .setEndTimeUnixNano(startNanos(request) + 1_000_000L / s)
                    .addAttributes(attribute("order.id", orderId(request)));
        }
        Resource.Builder resource =
                Resource.newBuilder()
                        .addAttributes(attribute("service.name", "orders"))
                        .addAttributes(attribute("k8s.cluster.name", ORDER_CLUSTER));
        return TracesData.newBuilder()
                .addResourceSpans(
                        ResourceSpans.newBuilder().setResource(resource).addScopeSpans(scope))
                .build()
                .toByteArray();
    }

    static ByteString spanId(long number) {
        return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(number).flip());
    }

    private static String orderId(long request) {
        return "order-" + request / REQUESTS_PER_ORDER;
    }

    static KeyValue attribute(String key, String value) {
        return KeyValue.newBuilder()
                .setKey(key)
                .setValue(AnyValue.newBuilder().setStringValue(value))
                .build();
    }
}
