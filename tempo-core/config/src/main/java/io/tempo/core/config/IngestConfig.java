package io.tempo.core.config;

import io.tempo.core.config.schema.Secret;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Block {@code ingest}: the span log between distributors and the rest. */
public record IngestConfig(Kafka kafka) {

    /**
     * Block {@code ingest.kafka}.
     *
     * @param address brokers to start from, host:port
     * @param writeTimeout the time in which a record must be delivered
     * @param consumerGroup "" for each component's own; {@code <partition>} stands for the
     *     partition
     * @param producerMaxRecordSizeBytes larger records are split
     * @param producerLinger how long a batch waits for more records; a push waits as long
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
            Duration producerLinger,
            long producerMaxBufferedBytes,
            String producerCompression,
            Duration consumerGroupLagMetricUpdateInterval) {

    }

    /** The token for {@code OAUTHBEARER}, or where it is read. */
    public record OAuthBearer(
            Secret saslOauthbearerToken,
            Map<String, String> saslOauthbearerExtensions,
            String saslOauthbearerFilePath,
            String saslOauthbearerHttpSocketPath,
            Duration saslOauthbearerHttpSocketTimeout) {

    }

    /** The keys for {@code AWS_MSK_IAM}, or where they are read. */
    public record MskIam(
            Secret saslMskIamAccessKey,
            Secret saslMskIamSecretKey,
            Secret saslMskIamSessionToken,
            String saslMskIamFilePath,
            String saslMskIamHttpSocketPath,
            Duration saslMskIamHttpSocketTimeout) {

    }
}
