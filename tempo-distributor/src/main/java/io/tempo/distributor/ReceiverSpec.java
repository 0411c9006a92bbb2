package io.tempo.distributor;

import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;

import io.tempo.core.config.KafkaReceiverConfig;
import io.tempo.core.config.ReceiversConfig;
import io.tempo.distributor.format.JaegerProtobuf;
import io.tempo.distributor.format.JaegerThrift;
import io.tempo.distributor.format.SpanDecoder;
import io.tempo.distributor.format.ZipkinJson;
import io.tempo.distributor.format.ZipkinProtobuf;
import io.tempo.distributor.format.ZipkinThrift;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** A configured receiver: where it listens, and which formats it takes. */
sealed interface ReceiverSpec {

    /** Returns the receiver's key below {@code distributor.receivers}. */
    String name();

    default String key() {
        return "distributor.receivers." + name();
    }

    /** The first part of the name, which metrics have as a label. */
    default String family() {
        return name().replaceFirst("(?s)[./].*", "");
    }

    /**
     * A format of an HTTP receiver.
     *
     * @param transport the transport's label in metrics
     * @param mediaType the {@code Content-Type} that selects it; null for any
     * @param path selects it by the request's path
     */
    record HttpFormat(String transport, String mediaType, Predicate<String> path, WireFormat wire) {

        HttpFormat(String transport, String mediaType, WireFormat wire) {
            this(transport, mediaType, path -> true, wire);
        }

        boolean matches(RequestHeaders request) {
            MediaType type = request.contentType();
            return path.test(request.path())
                    && (mediaType == null
                            || (type != null
                                    && mediaType.equals(type.type() + "/" + type.subtype())));
        }
    }

    /**
     * An HTTP server with one route for spans.
     *
     * @param route a path pattern of Armeria
     * @param formats the first one that matches a request is used
     * @param logs the route of the same server for OTLP logs
     */
    record Http(
            String name,
            ReceiversConfig.Http server,
            String route,
            List<HttpFormat> formats,
            Optional<Http> logs)
            implements ReceiverSpec {

        Http(String name, ReceiversConfig.Http server, String route, List<HttpFormat> formats) {
            this(name, server, route, formats, Optional.empty());
        }
    }

    /**
     * A gRPC server with one method for spans.
     *
     * @param logs the method of the same server for OTLP logs
     */
    record Grpc(
            String name,
            ReceiversConfig.Grpc server,
            String method,
            WireFormat wire,
            Optional<Grpc> logs)
            implements ReceiverSpec {

        Grpc(String name, ReceiversConfig.Grpc server, String method, WireFormat wire) {
            this(name, server, method, wire, Optional.empty());
        }
    }

    record Udp(String name, ReceiversConfig.Udp socket, String transport, WireFormat wire)
            implements ReceiverSpec {}

    record Kafka(String name, KafkaReceiverConfig consumer, WireFormat wire)
            implements ReceiverSpec {}

    /** The receivers of a configuration. */
    static List<ReceiverSpec> all(ReceiversConfig config) {
        List<ReceiverSpec> all = new ArrayList<>();
        add(config, "", all);
        config.named().forEach((name, named) -> add(named, "/" + name, all));
        return all;
    }

    private static void add(ReceiversConfig config, String suffix, List<ReceiverSpec> all) {
        config.otlpHttp().ifPresent(http -> all.add(otlpHttp("otlp" + suffix, http)));
        config.otlpGrpc().ifPresent(grpc -> all.add(otlpGrpc("otlp" + suffix, grpc)));
        config.zipkin().ifPresent(zipkin -> all.add(zipkin("zipkin" + suffix, zipkin)));
        config.jaeger().ifPresent(jaeger -> addJaeger("jaeger" + suffix, jaeger.protocols(), all));
        config.kafka().ifPresent(kafka -> all.add(kafka("kafka" + suffix, kafka)));
    }

    private static ReceiverSpec otlpHttp(String name, ReceiversConfig.OtlpHttp http) {
        Http logs =
                new Http(
                        name + ".protocols.http",
                        http.server(),
                        "exact:" + http.logsPath(),
                        List.of(
                                new HttpFormat(
                                        "http", "application/x-protobuf", OtlpLogsFormat.PROTOBUF),
                                new HttpFormat("http", "application/json", OtlpLogsFormat.JSON)));
        return new Http(
                name + ".protocols.http",
                http.server(),
                "exact:" + http.path(),
                List.of(
                        new HttpFormat("http", "application/x-protobuf", new OtlpProtobufFormat()),
                        new HttpFormat("http", "application/json", new OtlpJsonFormat())),
                Optional.of(logs));
    }

    private static ReceiverSpec otlpGrpc(String name, ReceiversConfig.Grpc grpc) {
        Grpc logs =
                new Grpc(
                        name + ".protocols.grpc",
                        grpc,
                        "/opentelemetry.proto.collector.logs.v1.LogsService/Export",
                        OtlpLogsFormat.PROTOBUF);
        return new Grpc(
                name + ".protocols.grpc",
                grpc,
                "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
                new OtlpProtobufFormat(),
                Optional.of(logs));
    }

    /** Exporters are often given only a host and a port, so every path is taken. */
    private static ReceiverSpec zipkin(String name, ReceiversConfig.Zipkin zipkin) {
        boolean parse = zipkin.parseStringTags();
        Predicate<String> v1 = path -> path.contains("api/v1/spans");
        return new Http(
                name,
                zipkin.server(),
                "prefix:/",
                List.of(
                        new HttpFormat(
                                "http_v1_thrift", "application/x-thrift", http(new ZipkinThrift())),
                        new HttpFormat("http_v1_json", null, v1, http(new ZipkinJson(true, parse))),
                        new HttpFormat(
                                "http_v2_proto",
                                "application/x-protobuf",
                                http(new ZipkinProtobuf(parse))),
                        new HttpFormat("http_v2_json", null, http(new ZipkinJson(false, parse)))));
    }

    private static void addJaeger(
            String name, ReceiversConfig.JaegerProtocols jaeger, List<ReceiverSpec> all) {
        String prefix = name + ".protocols.";
        WireFormat request = new ZipkinOrJaegerFormat(JaegerProtobuf.REQUEST, false);
        String method = "/jaeger.api_v2.CollectorService/PostSpans";
        jaeger.grpc().ifPresent(grpc -> all.add(new Grpc(prefix + "grpc", grpc, method, request)));
        List<HttpFormat> batch =
                List.of("application/x-thrift", "application/vnd.apache.thrift.binary").stream()
                        .map(type ->
                                new HttpFormat("collector_http", type, http(JaegerThrift.BATCH)))
                        .toList();
        jaeger.thriftHttp()
                .ifPresent(http ->
                        all.add(new Http(prefix + "thrift_http", http, "/api/traces", batch)));
        jaeger.thriftCompact()
                .ifPresent(udp ->
                        all.add(udp(prefix, "thrift_compact", udp, JaegerThrift.COMPACT_DATAGRAM)));
        jaeger.thriftBinary()
                .ifPresent(udp ->
                        all.add(udp(prefix, "thrift_binary", udp, JaegerThrift.BINARY_DATAGRAM)));
    }

    private static ReceiverSpec udp(
            String prefix, String protocol, ReceiversConfig.Udp udp, SpanDecoder decoder) {
        return new Udp(
                prefix + protocol,
                udp,
                "udp_" + protocol,
                new ZipkinOrJaegerFormat(decoder, false));
    }

    private static WireFormat http(SpanDecoder decoder) {
        return new ZipkinOrJaegerFormat(decoder, true);
    }

    private static ReceiverSpec kafka(String name, KafkaReceiverConfig kafka) {
        WireFormat wire =
                switch (kafka.effectiveEncoding()) {
                    case "otlp_json" -> new OtlpJsonFormat();
                    case "jaeger_proto" -> new ZipkinOrJaegerFormat(JaegerProtobuf.SPAN, false);
                    case "zipkin_proto" ->
                            new ZipkinOrJaegerFormat(new ZipkinProtobuf(false), false);
                    case "zipkin_json" ->
                            new ZipkinOrJaegerFormat(new ZipkinJson(false, false), false);
                    case "zipkin_thrift" -> new ZipkinOrJaegerFormat(new ZipkinThrift(), false);
                    default -> new OtlpProtobufFormat();
                };
        return new Kafka(name, kafka, wire);
    }
}
