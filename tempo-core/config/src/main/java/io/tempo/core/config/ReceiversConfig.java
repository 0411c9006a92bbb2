package io.tempo.core.config;

import io.tempo.core.config.schema.Secret;
import io.tempo.core.config.schema.Section;

import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Block {@code distributor.receivers}, whose keys are those of the OpenTelemetry Collector's
 * receivers. Receivers and protocols that are not configured are absent.
 *
 * @param named the receivers whose keys have a name, as in {@code otlp/browsers}, by that name
 */
public record ReceiversConfig(
        Optional<Otlp> otlp,
        Optional<Jaeger> jaeger,
        Optional<Zipkin> zipkin,
        Optional<KafkaReceiverConfig> kafka,
        Map<String, ReceiversConfig> named) {

    static ReceiversConfig of(Section s) {
        Map<String, ReceiversConfig> named = new LinkedHashMap<>();
        for (String key : s.schema().children().keySet()) {
            int slash = key.indexOf('/');
            if (slash >= 0) {
                named.put(key.substring(slash + 1), of(s, key.substring(slash), Map.of()));
            }
        }
        return of(s, "", Collections.unmodifiableMap(named));
    }

    private static ReceiversConfig of(
            Section s, String suffix, Map<String, ReceiversConfig> named) {
        return new ReceiversConfig(
                s.optional("otlp" + suffix).map(one -> ConfigBinder.bind(Otlp.class, one)),
                s.optional("jaeger" + suffix).map(one -> ConfigBinder.bind(Jaeger.class, one)),
                s.optional("zipkin" + suffix).map(one -> ConfigBinder.bind(Zipkin.class, one)),
                s.optional("kafka" + suffix)
                        .map(one -> ConfigBinder.bind(KafkaReceiverConfig.class, one)),
                named);
    }

    /** The OTLP/gRPC receiver, if there is one. */
    public Optional<Grpc> otlpGrpc() {
        return otlp().flatMap(o -> o.protocols().grpc());
    }

    /** The OTLP/HTTP receiver, if there is one. */
    public Optional<OtlpHttp> otlpHttp() {
        return otlp().flatMap(o -> o.protocols().http());
    }

    /** Receiver {@code otlp}. */
    public record Otlp(Protocols protocols) {}

    /** The protocols that are on. */
    public record Protocols(Optional<Grpc> grpc, Optional<OtlpHttp> http) {}

    /** The settings of the OTLP/HTTP receiver. */
    public record OtlpHttp(@Inline Http server, String tracesUrlPath, String logsUrlPath) {

        /** The path that spans are posted to; it begins with a slash. */
        public String path() {
            return tracesUrlPath().startsWith("/") ? tracesUrlPath() : "/" + tracesUrlPath();
        }

        /** The path that logs are posted to; it begins with a slash. */
        public String logsPath() {
            return logsUrlPath().startsWith("/") ? logsUrlPath() : "/" + logsUrlPath();
        }
    }

    /** Receiver {@code jaeger}. */
    public record Jaeger(JaegerProtocols protocols) {}

    /** The protocols of Jaeger that are on. */
    public record JaegerProtocols(
            Optional<Grpc> grpc,
            Optional<Http> thriftHttp,
            Optional<Udp> thriftCompact,
            Optional<Udp> thriftBinary) {}

    /**
     * Receiver {@code zipkin}.
     *
     * @param parseStringTags whether tags that look like numbers and booleans become such
     */
    public record Zipkin(@Inline Http server, boolean parseStringTags) {}

    /**
     * The settings of a receiver's UDP socket.
     *
     * @param endpoint host:port; no host for all interfaces
     * @param tenant the tenant of all datagrams; "" if it is not set
     * @param queueSize datagrams that may wait for a worker
     * @param maxPacketSize bytes
     * @param socketBufferSize bytes; 0 for the system's default
     */
    public record Udp(
            String endpoint,
            String tenant,
            int queueSize,
            int maxPacketSize,
            int workers,
            int socketBufferSize) {}

    /**
     * The settings of a receiver's gRPC server.
     *
     * @param endpoint host:port; no host for all interfaces
     * @param maxRecvMsgSizeMib 0 for the default, {@value #DEFAULT_MAX_RECV_MIB}
     * @param maxConcurrentStreams the most streams of one connection; 0 for no limit
     */
    public record Grpc(
            String endpoint,
            Optional<Tls> tls,
            int maxRecvMsgSizeMib,
            int maxConcurrentStreams,
            Optional<Keepalive> keepalive) {

        /** The default size limit of a message, as the OTLP specification recommends it. */
        private static final int DEFAULT_MAX_RECV_MIB = 64;

        /** The largest message that is taken, in bytes. */
        public int maxRecvMsgSizeBytes() {
            return (maxRecvMsgSizeMib() == 0 ? DEFAULT_MAX_RECV_MIB : maxRecvMsgSizeMib()) << 20;
        }
    }

    /**
     * The settings of a receiver's HTTP server.
     *
     * @param endpoint host:port; no host for all interfaces
     * @param maxRequestBodySize bytes, after decompression; 0 for the default
     * @param readTimeout zero for none
     * @param writeTimeout zero for none
     * @param idleTimeout zero for none; see {@link #effectiveIdleTimeout}
     */
    public record Http(
            String endpoint,
            Optional<Tls> tls,
            Optional<CorsConfig> cors,
            int maxRequestBodySize,
            Duration readTimeout,
            Duration writeTimeout,
            Duration idleTimeout,
            boolean keepAlivesEnabled,
            Optional<HttpKeepalive> keepalive) {

        private static final int DEFAULT_MAX_BODY_BYTES = 64 << 20;

        /** The largest body that is taken, in bytes. */
        public int maxBodyBytes() {
            return maxRequestBodySize() == 0 ? DEFAULT_MAX_BODY_BYTES : maxRequestBodySize();
        }

        /** The idle timeout of {@code keepalive} if it has one, or else {@link #idleTimeout}. */
        public Duration effectiveIdleTimeout() {
            return keepalive().flatMap(HttpKeepalive::idleTimeout).orElse(idleTimeout());
        }
    }

    /**
     * Persistent connections of an HTTP server.
     *
     * @param idleTimeout zero for none
     */
    public record HttpKeepalive(Optional<Duration> idleTimeout) {}

    /**
     * TLS of a receiver; certificates are PEM, as files or as text.
     *
     * @param clientCaFile if set, clients must show a certificate signed by it
     * @param minVersion {@code 1.2} or the like; "" for the default
     */
    public record Tls(
            String certFile,
            String keyFile,
            String certPem,
            Secret keyPem,
            String clientCaFile,
            String minVersion,
            List<String> cipherSuites) {}

    /** Keep-alive pings, and limits on the life of connections. */
    public record Keepalive(Optional<ServerParameters> serverParameters) {}

    /** The keepalive settings of a gRPC server. Zero selects the library's default. */
    public record ServerParameters(
            Duration maxConnectionIdle,
            Duration maxConnectionAge,
            Duration maxConnectionAgeGrace,
            Duration time,
            Duration timeout) {}
}
