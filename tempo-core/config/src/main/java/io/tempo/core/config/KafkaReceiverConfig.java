package io.tempo.core.config;

import io.tempo.core.config.schema.Secret;
import io.tempo.core.config.schema.Section;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Block {@code distributor.receivers.kafka}. The OpenTelemetry Collector has moved several of its
 * keys over time; all places are read, and the newest is preferred.
 *
 * @param brokers host:port
 * @param initialOffset {@code earliest} or {@code latest}: where a new consumer group begins
 * @param tenant of the records that name none; "" if it is not set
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

    static KafkaReceiverConfig of(Section s) {
        Section traces = s.section("traces");
        return new KafkaReceiverConfig(
                s.texts("brokers"),
                s.text("tenant"),
                s.optionalBool("tenant_from_header"),
                s.text("topic"),
                s.text("encoding"),
                new Traces(
                        traces.texts("topics"),
                        traces.texts("exclude_topics"),
                        traces.text("topic"),
                        traces.text("encoding")),
                s.text("group_id"),
                s.text("client_id"),
                s.text("rack_id"),
                s.text("initial_offset"),
                s.bool("use_leader_epoch"),
                s.duration("session_timeout"),
                s.duration("heartbeat_interval"),
                s.optional("tls").map(Tls::of),
                Auth.of(s.section("auth")));
    }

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
    public record Auth(Optional<Sasl> sasl, Optional<Sasl> plainText, Optional<Tls> tls) {

        static Auth of(Section s) {
            return new Auth(
                    s.optional("sasl").map(Sasl::of),
                    s.optional("plain_text").map(Sasl::of),
                    s.optional("tls").map(Tls::of));
        }
    }

    /** A login. */
    public record Sasl(String mechanism, String username, Secret password) {

        static Sasl of(Section s) {
            return new Sasl(s.text("mechanism"), s.text("username"), s.secret("password"));
        }
    }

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
            String minVersion) {

        static Tls of(Section s) {
            return new Tls(
                    s.bool("insecure"),
                    s.bool("insecure_skip_verify"),
                    s.text("ca_file"),
                    s.text("cert_file"),
                    s.text("key_file"),
                    s.text("server_name_override"),
                    s.text("min_version"));
        }
    }
}
