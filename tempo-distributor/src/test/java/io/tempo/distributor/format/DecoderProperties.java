package io.tempo.distributor.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.jaegertracing.thriftjava.Batch;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.server.RequestException;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import zipkin2.codec.SpanBytesEncoder;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;

/** Messages that the clients' own libraries wrote, whole and damaged. */
class DecoderProperties {

    /** Raise it with {@code -Dtempo.fuzz.rounds=N} for a long run. */
    private static final int ROUNDS = Integer.getInteger("tempo.fuzz.rounds", 20);

    private record Message(SpanDecoder decoder, byte[] bytes) {}

    private static List<Message> jaeger(Batch batch) throws Exception {
        return List.of(
                new Message(JaegerThrift.BATCH, JaegerMessages.thrift(batch)),
                new Message(JaegerThrift.COMPACT_DATAGRAM, JaegerMessages.datagram(batch, true)),
                new Message(JaegerThrift.BINARY_DATAGRAM, JaegerMessages.datagram(batch, false)),
                new Message(JaegerProtobuf.REQUEST, JaegerMessages.protobuf(batch)));
    }

    private static List<Message> zipkin(List<zipkin2.Span> spans) {
        return List.of(
                new Message(
                        new ZipkinJson(false, false), SpanBytesEncoder.JSON_V2.encodeList(spans)),
                new Message(new ZipkinProtobuf(false), SpanBytesEncoder.PROTO3.encodeList(spans)),
                new Message(
                        new ZipkinJson(true, false), SpanBytesEncoder.JSON_V1.encodeList(spans)),
                new Message(new ZipkinThrift(), SpanBytesEncoder.THRIFT.encodeList(spans)));
    }

    private static zipkin2.Span zipkinSpan(Random random) {
        long start = 1 + random.nextLong(1L << 52);
        zipkin2.Endpoint.Builder endpoint =
                zipkin2.Endpoint.newBuilder().port(random.nextInt(65536));
        return zipkin2.Span.newBuilder()
                .traceId(random.nextBoolean() ? random.nextLong() : 0, random.nextLong() | 1)
                .id(random.nextLong() | 1)
                .parentId(random.nextLong())
                .kind(random.nextBoolean() ? zipkin2.Span.Kind.CLIENT : zipkin2.Span.Kind.SERVER)
                .name("größe " + random.nextInt())
                .timestamp(start)
                .duration(2 + random.nextInt(1_000_000))
                .localEndpoint(endpoint.serviceName("shop").ip("192.0.2.1").build())
                .remoteEndpoint(
                        endpoint.serviceName("bank")
                                .ip("2001:db8::" + random.nextInt(1, 10))
                                .build())
                .addAnnotation(start + 1, "a|b")
                .putTag("text", "\"\n é".repeat(random.nextInt(50)))
                .build();
    }

    @Property(tries = 100)
    void allEncodingsOfJaegerGiveTheSameSpans(@ForAll long seed) throws Exception {
        Batch batch = JaegerMessages.random(new Random(seed));
        List<FlatSpan> spans = Decoding.spans(JaegerThrift.BATCH, JaegerMessages.thrift(batch));
        assertThat(spans).hasSameSizeAs(batch.spans);
        for (int i = 0; i < spans.size(); i++) {
            assertThat(spans.get(i).name()).isEqualTo(batch.spans.get(i).operationName);
            assertThat(spans.get(i).span().getStartTimeUnixNano())
                    .isEqualTo(batch.spans.get(i).startTime * 1000);
            assertThat(spans.get(i).attributes()).hasSameSizeAs(batch.spans.get(i).tags);
        }
        for (Message message : jaeger(batch)) {
            assertThat(Decoding.spans(message.decoder, message.bytes)).isEqualTo(spans);
        }
    }

    @Property(tries = 100)
    void allEncodingsOfZipkinKeepTheSpan(@ForAll long seed) throws Exception {
        zipkin2.Span sent = zipkinSpan(new Random(seed));
        for (Message message : zipkin(List.of(sent))) {
            FlatSpan read = Decoding.spans(message.decoder, message.bytes).getFirst();
            assertThat(read.traceId()).hasSize(32).endsWith(sent.traceId());
            assertThat(HexFormat.of().formatHex(read.span().getSpanId().toByteArray()))
                    .isEqualTo(sent.id());
            assertThat(read.name()).isEqualTo(sent.name());
            assertThat(read.span().getKind().name()).endsWith(sent.kind().name());
            assertThat(read.span().getEndTimeUnixNano())
                    .isEqualTo((sent.timestamp() + sent.duration()) * 1000);
            assertThat(read.span().getEvents(0).getName()).isEqualTo("a|b");
            assertThat(read.resource()).containsEntry("service.name", "shop");
            assertThat(read.attributes())
                    .containsAllEntriesOf(sent.tags())
                    .containsEntry("service.peer.name", "bank")
                    .containsEntry("network.peer.address", sent.remoteEndpoint().ipv6());
        }
    }

    @Property(tries = 100)
    void damagedMessagesAreRefusedOrGiveWellFormedOtlp(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        List<Message> messages = new ArrayList<>(jaeger(JaegerMessages.random(random)));
        messages.addAll(zipkin(List.of(zipkinSpan(random), zipkinSpan(random))));
        for (Message message : messages) {
            for (int round = 0; round < ROUNDS; round++) {
                byte[] damaged = damage(message.bytes, random);
                try {
                    OtlpScanner.scan(Decoding.otlp(message.decoder, damaged));
                } catch (RequestException e) {
                    assertThat(e.code()).isEqualTo(Status.Code.INVALID_ARGUMENT);
                    assertThat(e.getMessage())
                            .matches("(?s)malformed .* at (byte|line) \\d+.*: .+");
                }
            }
        }
    }

    @Property(tries = 100)
    void damagedFilesAreRefusedOrRead(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        byte[] protobuf =
                Decoding.otlp(
                        JaegerThrift.BATCH, JaegerMessages.thrift(JaegerMessages.random(random)));
        for (byte[] file :
                List.of(
                        protobuf,
                        TraceFileReaderTest.gzip(protobuf),
                        TraceFileReaderTest.JAEGER.getBytes(StandardCharsets.UTF_8),
                        TraceFileReaderTest.GRAFANA.getBytes(StandardCharsets.UTF_8),
                        SpanBytesEncoder.JSON_V1.encodeList(List.of(zipkinSpan(random))))) {
            for (int round = 0; round < ROUNDS; round++) {
                try {
                    TraceFileReader.read(
                            new ByteArrayInputStream(damage(file, random)),
                            1 << 20,
                            OtlpAssembler.Memory.UNLIMITED,
                            batch ->
                                    assertThat(batch.spanCount() + batch.rejectedSpans())
                                            .isPositive());
                } catch (RequestException e) {
                    assertThat(e.code()).isEqualTo(Status.Code.INVALID_ARGUMENT);
                }
            }
        }
    }

    private static byte[] damage(byte[] whole, Random random) {
        byte[] bytes =
                Arrays.copyOf(
                        whole,
                        random.nextInt(4) == 0 ? random.nextInt(whole.length) : whole.length);
        for (int i = random.nextInt(4); i > 0 && bytes.length > 0; i--) {
            int at = random.nextInt(bytes.length);
            switch (random.nextInt(3)) {
                case 0 -> bytes[at] = (byte) random.nextInt();
                case 1 -> bytes[at] = whole[random.nextInt(whole.length)];
                default ->
                        Arrays.fill(
                                bytes,
                                at,
                                Math.min(bytes.length, at + 4),
                                (byte) (random.nextBoolean() ? 0x7F : 0xFF));
            }
        }
        return bytes;
    }

    @Example
    void declaredLengthsAllocateNothing() {
        // A list of 2^31 - 1 structs; one span whose name has as many bytes.
        for (String hex : List.of("0c7fffffff", "0c000000010b00037fffffff")) {
            assertThatThrownBy(
                            () -> Decoding.otlp(new ZipkinThrift(), HexFormat.of().parseHex(hex)))
                    .isInstanceOf(RequestException.class)
                    .hasMessageStartingWith("malformed Zipkin Thrift at byte");
        }
    }

    @Example
    void theFieldsOfOneSpanAreBounded() {
        String json =
                "[{\"annotations\":[" + "{},".repeat(FieldReader.MAX_SPAN_FIELDS / 2) + "{}]}]";
        assertThatThrownBy(() ->
                        Decoding.otlp(
                                new ZipkinJson(false, false),
                                json.getBytes(StandardCharsets.UTF_8)))
                .hasMessageEndingWith("a span has more than 500000 fields");
    }
}
