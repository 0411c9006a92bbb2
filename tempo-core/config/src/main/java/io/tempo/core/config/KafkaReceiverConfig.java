package io.tempo.core.config;

import io.tempo.core.config.schema.Secret;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The configuration block {@code distributor.receivers.kafka}. The OpenTelemetry Collector has
 * moved several of its keys over time; all locations are read, and the newest is preferred.
 *
 * @param brokers host:port
 * @param initialOffset {@code earliest} or {@code latest}: where a new consumer group begins
 * @param tenant the tenant of records that name none; "" if it is not set
 * @param tenantFromHeader whether records may name their tenant; empty if it is not set
 */
public record KafkaReceiverConfig(
        List<String> brokers,
        String tenant,
        Optional<Boolean> tenantFromHeader,
        String topic,
        String encoding,
        Traces traces,
        String groupId,
        String clientId,
        String rackId,
        String initialOffset,
        boolean useLeaderEpoch,
        Duration sessionTimeout,
        Duration heartbeatInterval,
        Optional<Tls> tls,
        Auth auth) {

    /** The topics to consume. */
    public List<String> effectiveTopics() {
        return traces().topics().isEmpty()
                ? List.of(traces().topic().isEmpty() ? topic() : traces().topic())
                : traces().topics();
    }

    /** The format of the records, such as {@code otlp_proto}. */
    public String effectiveEncoding() {
        return traces().encoding().isEmpty() ? encoding() : traces().encoding();
    }

    /** Block {@code traces}; empty values are not set. */
    public record Traces(
            List<String> topics, List<String> excludeTopics, String topic, String encoding) {}

    /** Block {@code auth}. */
    public record Auth(Optional<Sasl> sasl, Optional<Sasl> plainText, Optional<Tls> tls) {}

    /** The credentials of a SASL login. */
    public record Sasl(String mechanism, String username, Secret password) {}

    /**
     * TLS towards the brokers; files are PEM.
     *
     * @param insecure whether TLS is off after all
     * @param minVersion {@code 1.2} or the like; "" for the default
     */
    public record Tls(
            boolean insecure,
            boolean insecureSkipVerify,
            String caFile,
            String certFile,
            String keyFile,
            String serverNameOverride,
            String minVersion) {}
}
