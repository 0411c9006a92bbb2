package io.tempo.core.config;

import io.tempo.core.config.schema.Secret;
import io.tempo.core.config.schema.Section;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Block {@code ingest}: the span log between distributors and the rest. */
public record IngestConfig(Kafka kafka) {

    static IngestConfig of(Section s) {
        return new IngestConfig(Kafka.of(s.section("kafka")));
    }

    /**
     * Block {@code ingest.kafka}.
     *
     * @param address brokers to start from, host:port
     * @param writeTimeout in which a record must be delivered
     * @param consumerGroup "" for each component's own; {@code <partition>} stands for the
     *     partition
     * @param producerMaxRecordSizeBytes larger records are split
     * @param producerMaxBufferedBytes 0 for no limit
     * @param producerCompression "" for the client's preference
     * @param consumerGroupLagMetricUpdateInterval zero for never
     */
    public record Kafka(
            List<String> address,
            String topic,
            String clientId,
            String clientRack,
            Duration dialTimeout,
            Duration writeTimeout,
            String saslMechanism,
            String saslUsername,
            Secret saslPassword,
            @Inline OAuthBearer oauthBearer,
            @Inline MskIam mskIam,
            boolean tlsEnabled,
            @Inline ClientTlsConfig tls,
            String consumerGroup,
            boolean autoCreateTopicEnabled,
            int autoCreateTopicDefaultPartitions,
            int writePartitions,
            int producerMaxRecordSizeBytes,
            long producerMaxBufferedBytes,
            String producerCompression,
            Duration consumerGroupLagMetricUpdateInterval) {

        static Kafka of(Section s) {
            return new Kafka(
                    s.texts("address"),
                    s.text("topic"),
                    s.text("client_id"),
                    s.text("client_rack"),
                    s.duration("dial_timeout"),
                    s.duration("write_timeout"),
                    s.text("sasl_mechanism"),
                    s.text("sasl_username"),
                    s.secret("sasl_password"),
                    OAuthBearer.of(s),
                    MskIam.of(s),
                    s.bool("tls_enabled"),
                    ClientTlsConfig.of(s),
                    s.text("consumer_group"),
                    s.bool("auto_create_topic_enabled"),
                    s.integer("auto_create_topic_default_partitions"),
                    s.integer("write_partitions"),
                    s.integer("producer_max_record_size_bytes"),
                    s.number("producer_max_buffered_bytes"),
                    s.text("producer_compression"),
                    s.duration("consumer_group_lag_metric_update_interval"));
        }
    }

    /** The token for {@code OAUTHBEARER}, or where it is read. */
    public record OAuthBearer(
            Secret saslOauthbearerToken,
            Map<String, String> saslOauthbearerExtensions,
            String saslOauthbearerFilePath,
            String saslOauthbearerHttpSocketPath,
            Duration saslOauthbearerHttpSocketTimeout) {

        static OAuthBearer of(Section s) {
            return new OAuthBearer(
                    s.secret("sasl_oauthbearer_token"),
                    s.textMap("sasl_oauthbearer_extensions"),
                    s.text("sasl_oauthbearer_file_path"),
                    s.text("sasl_oauthbearer_http_socket_path"),
                    s.duration("sasl_oauthbearer_http_socket_timeout"));
        }
    }

    /** The keys for {@code AWS_MSK_IAM}, or where they are read. */
    public record MskIam(
            Secret saslMskIamAccessKey,
            Secret saslMskIamSecretKey,
            Secret saslMskIamSessionToken,
            String saslMskIamFilePath,
            String saslMskIamHttpSocketPath,
            Duration saslMskIamHttpSocketTimeout) {

        static MskIam of(Section s) {
            return new MskIam(
                    s.secret("sasl_msk_iam_access_key"),
                    s.secret("sasl_msk_iam_secret_key"),
                    s.secret("sasl_msk_iam_session_token"),
                    s.text("sasl_msk_iam_file_path"),
                    s.text("sasl_msk_iam_http_socket_path"),
                    s.duration("sasl_msk_iam_http_socket_timeout"));
        }
    }
}
