package io.tempo.distributor.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

import io.jaegertracing.agent.thrift.Agent;
import io.jaegertracing.thriftjava.Batch;
import io.jaegertracing.thriftjava.Log;
import io.jaegertracing.thriftjava.Process;
import io.jaegertracing.thriftjava.Span;
import io.jaegertracing.thriftjava.SpanRef;
import io.jaegertracing.thriftjava.SpanRefType;
import io.jaegertracing.thriftjava.Tag;
import io.jaegertracing.thriftjava.TagType;

import org.apache.thrift.TException;
import org.apache.thrift.TSerializer;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.protocol.TCompactProtocol;
import org.apache.thrift.transport.TMemoryBuffer;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/** Jaeger batches in each encoding. Thrift is written by jaeger-client's generated classes. */
public final class JaegerMessages {

    private JaegerMessages() {}

    /** A span of trace 1-2 without a parent. */
    public static Span span(long id, Tag... tags) {
        return new Span(2, 1, id, 0, "work", 1, 1_000, 50).setTags(List.of(tags));
    }

    /** A batch of the service {@code shop}. */
    public static Batch batch(Span... spans) {
        return new Batch(new Process("shop"), List.of(spans));
    }

    static Tag tag(String key, String value) {
        return new Tag(key, TagType.STRING).setVStr(value);
    }

    static Batch random(Random random) {
        List<Span> spans = new ArrayList<>();
        for (int i = 1 + random.nextInt(4); i > 0; i--) {
            SpanRef reference =
                    new SpanRef(
                            SpanRefType.findByValue(random.nextInt(2)), 2, random.nextInt(3), 9);
            spans.add(
                    span(random.nextLong() | 1)
                            .setOperationName("Größe " + random.nextInt())
                            .setStartTime(random.nextLong(1L << 52))
                            .setTags(tags(random))
                            .setLogs(List.of(new Log(random.nextLong(1L << 52), tags(random))))
                            .setReferences(List.of(reference)));
        }
        return new Batch(new Process("shop").setTags(tags(random)), spans);
    }

    private static List<Tag> tags(Random random) {
        List<Tag> tags = new ArrayList<>();
        for (int i = random.nextInt(6); i > 0; i--) {
            Tag tag = new Tag("key" + i, TagType.findByValue(random.nextInt(5)));
            tags.add(
                    switch (tag.vType) {
                        case STRING -> tag.setVStr("é".repeat(random.nextInt(200)));
                        case DOUBLE -> tag.setVDouble(random.nextGaussian());
                        case BOOL -> tag.setVBool(random.nextBoolean());
                        case LONG -> tag.setVLong(random.nextLong());
                        case BINARY -> tag.setVBinary(new byte[] {(byte) random.nextInt(), -1});
                    });
        }
        return tags;
    }

    /** The body of a request to {@code /api/traces}. */
    public static byte[] thrift(Batch batch) throws TException {
        return new TSerializer(new TBinaryProtocol.Factory()).serialize(batch);
    }

    /** A call of {@code emitBatch}. */
    public static byte[] datagram(Batch batch, boolean compact) throws TException {
        TMemoryBuffer out = new TMemoryBuffer(256);
        new Agent.Client(compact ? new TCompactProtocol(out) : new TBinaryProtocol(out))
                .emitBatch(batch);
        return Arrays.copyOf(out.getArray(), out.length());
    }

    /** A {@code PostSpansRequest}, with the field numbers of {@code model.proto}. */
    public static byte[] protobuf(Batch batch) {
        Message spans = new Message();
        for (Span span : batch.spans) {
            Message out = new Message().with(1, OtlpIds.trace(span.traceIdHigh, span.traceIdLow));
            out.with(2, OtlpIds.span(span.spanId)).with(3, span.operationName);
            for (SpanRef to : orEmpty(span.references)) {
                Message reference =
                        new Message().with(1, OtlpIds.trace(to.traceIdHigh, to.traceIdLow));
                out.with(
                        4,
                        reference
                                .with(2, OtlpIds.span(to.spanId))
                                .with(3, (long) to.refType.getValue()));
            }
            out.with(6, time(span.startTime)).with(7, time(span.duration)).tags(8, span.tags);
            for (Log log : orEmpty(span.logs)) {
                out.with(9, new Message().with(1, time(log.timestamp)).tags(2, log.fields));
            }
            spans.with(1, out);
        }
        spans.with(2, new Message().with(1, batch.process.serviceName).tags(2, batch.process.tags));
        return new Message().with(1, spans).fields.build().toByteArray();
    }

    private static <T> List<T> orEmpty(List<T> list) {
        return list == null ? List.of() : list;
    }

    private static Message time(long micros) {
        return new Message().with(1, micros / 1_000_000).with(2, micros % 1_000_000 * 1000);
    }

    private static final class Message {

        final UnknownFieldSet.Builder fields = UnknownFieldSet.newBuilder();

        Message with(int number, Object value) {
            UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
            switch (value) {
                case Long integer -> field.addVarint(integer);
                case Double decimal -> field.addFixed64(Double.doubleToLongBits(decimal));
                case String text -> field.addLengthDelimited(ByteString.copyFromUtf8(text));
                case Message inner -> field.addLengthDelimited(inner.fields.build().toByteString());
                default -> field.addLengthDelimited((ByteString) value);
            }
            fields.mergeField(number, field.build());
            return this;
        }

        Message tags(int number, List<Tag> tags) {
            for (Tag tag : orEmpty(tags)) {
                Message out = new Message().with(1, tag.key);
                with(
                        number,
                        switch (tag.vType) {
                            case STRING -> out.with(3, tag.vStr);
                            case BOOL -> out.with(2, 1L).with(4, tag.vBool ? 1L : 0L);
                            case LONG -> out.with(2, 2L).with(5, tag.vLong);
                            case DOUBLE -> out.with(2, 3L).with(6, tag.vDouble);
                            case BINARY ->
                                    out.with(2, 4L).with(7, ByteString.copyFrom(tag.getVBinary()));
                        });
            }
            return this;
        }
    }
}
