package io.tempo.core.ingest.kafka.client;

import com.google.common.collect.MapMaker;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.schema.Secret;
import io.tempo.core.tls.ClientTls;

import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.MetadataRecoveryStrategy;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Builds the settings that all Kafka clients share: broker addresses, TLS and authentication. The
 * password is wrapped so that Kafka's own classes do not print it; never log these maps.
 */
public final class KafkaClientSettings {

    /**
     * A consumer replaces a connection on which a request has been pending for this long. That is
     * well within the shortest session. {@link AdaptiveRequestTimeout} raises it for slow links.
     */
    private static final int CONSUMER_REQUEST_MILLIS = 10_000;

    /** The request timeout of admin clients, whose responses are small. */
    private static final int ADMIN_REQUEST_MILLIS = 5_000;

    /**
     * The TLS settings that all clients of a configuration object share. A client that is created
     * while the files are being renewed thus uses the previous certificate, instead of failing on a
     * mismatched pair.
     */
    private static final Map<IngestConfig.Kafka, ClientTls> TLS = new MapMaker().weakKeys().makeMap();

    private KafkaClientSettings() {}

    /**
     * Settings of a producer or consumer, to be added to. One that has lost all brokers goes back
     * to {@code ingest.kafka.address}, so that it finds brokers that have moved.
     *
     * @throws IllegalArgumentException naming the key of {@code ingest.kafka} that is missing or
     *     that asks for what this build does not have, or a file that cannot be used
     */
    public static Map<String, Object> of(IngestConfig.Kafka kafka) {
        if (kafka.address().isEmpty()) {
            throw new IllegalArgumentException(
                    "ingest.kafka.address is empty, expected brokers as host:port");
        }
        Map<String, Object> settings =
                connection(kafka.address(), kafka.clientId(), kafka.dialTimeout());
        Map<String, Object> login =
                switch (kafka.saslMechanism()) {
                    case "OAUTHBEARER" -> OAuthBearerLogin.settings(kafka.oauthBearer());
                    case "AWS_MSK_IAM" -> MskIamLogin.settings(kafka.mskIam());
                    default ->
                            sasl(
                                    "ingest.kafka.sasl_",
                                    kafka.saslMechanism(),
                                    kafka.saslUsername(),
                                    kafka.saslPassword());
                };
        try {
            secure(
                    settings,
                    login,
                    kafka.tlsEnabled()
                            ? Optional.of(tls(kafka))
                            : Optional.empty());
        } catch (IOException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        return settings;
    }

    private static ClientTls tls(IngestConfig.Kafka kafka) throws IOException {
        ClientTls tls = TLS.get(kafka);
        if (tls == null) {
            tls = ClientTls.of("ingest.kafka", kafka.tls());
            TLS.put(kafka, tls);
        }
        return tls;
    }

    /** Settings of a client of any brokers, without TLS and login; to be added to. */
    public static Map<String, Object> connection(
            List<String> brokers, String clientId, Duration dialTimeout) {
        Map<String, Object> settings = new HashMap<>();
        settings.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, brokers);
        if (!clientId.isEmpty()) {
            settings.put(CommonClientConfigs.CLIENT_ID_CONFIG, clientId);
        }
        settings.put(
                CommonClientConfigs.SOCKET_CONNECTION_SETUP_TIMEOUT_MS_CONFIG,
                atLeast(dialTimeout, 100));
        settings.put(
                CommonClientConfigs.SOCKET_CONNECTION_SETUP_TIMEOUT_MAX_MS_CONFIG,
                2 * atLeast(dialTimeout, 100));
        settings.put(CommonClientConfigs.RECONNECT_BACKOFF_MS_CONFIG, 100L);
        settings.put(CommonClientConfigs.RECONNECT_BACKOFF_MAX_MS_CONFIG, 1_000L);
        settings.put(CommonClientConfigs.RETRY_BACKOFF_MS_CONFIG, 100L);
        settings.put(CommonClientConfigs.RETRY_BACKOFF_MAX_MS_CONFIG, 1_000L);
        settings.put(CommonClientConfigs.METADATA_MAX_AGE_CONFIG, 10_000L);
        settings.put(CommonClientConfigs.METRIC_REPORTER_CLASSES_CONFIG, List.of());
        settings.put(CommonClientConfigs.ENABLE_METRICS_PUSH_CONFIG, false);
        return settings;
    }

    /**
     * Adds TLS and a login to settings.
     *
     * @param sasl from {@link #sasl}
     */
    public static void secure(
            Map<String, Object> settings, Map<String, Object> sasl, Optional<ClientTls> tls) {
        settings.putAll(sasl);
        if (tls.isPresent()) {
            settings.put(SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG, KafkaTlsEngineFactory.class);
            settings.put(KafkaTlsEngineFactory.TLS_CONFIG, tls.get());
        }
        settings.put(
                CommonClientConfigs.SECURITY_PROTOCOL_CONFIG,
                (sasl.isEmpty() ? "" : "SASL_") + (tls.isPresent() ? "SSL" : "PLAINTEXT"));
    }

    /**
     * Returns the modifiable settings of an admin client. Such a client keeps the brokers that it
     * knew when it loses them all. Falling back to the bootstrap addresses would retry, and log,
     * about 400 times per second (kafka-clients 4.3). So callers must replace a client that has
     * failed.
     *
     * @param answerTime after which a question has failed
     * @throws IllegalArgumentException as {@link #of}
     */
    public static Map<String, Object> admin(IngestConfig.Kafka kafka, Duration answerTime) {
        Map<String, Object> settings = of(kafka);
        settings.put(
                CommonClientConfigs.METADATA_RECOVERY_STRATEGY_CONFIG,
                MetadataRecoveryStrategy.NONE.name);
        int millis = (int) atLeast(answerTime, 100);
        // Leaves time to repeat the request on a new connection, or at another broker. The client
        // also applies this limit to connecting and logging in.
        long request = atLeast(kafka.dialTimeout(), Math.max(ADMIN_REQUEST_MILLIS, millis / 3));
        settings.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) Math.min(millis, request));
        settings.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, millis);
        return settings;
    }

    /**
     * Settings of the consumer of a {@code SpanLogReader}, to be added to.
     *
     * @throws IllegalArgumentException as {@link #of}
     */
    public static Map<String, Object> reader(IngestConfig.Kafka kafka, String group) {
        Map<String, Object> settings = consumer(kafka);
        setGroup(settings, group);
        if (!kafka.clientRack().isEmpty()) {
            settings.put(ConsumerConfig.CLIENT_RACK_CONFIG, kafka.clientRack());
        }
        return settings;
    }

    /**
     * Settings of a consumer of the span log without a group, to be added to.
     *
     * @throws IllegalArgumentException as {@link #of}
     */
    public static Map<String, Object> consumer(IngestConfig.Kafka kafka) {
        Map<String, Object> settings = of(kafka);
        settings.put(ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG, CONSUMER_REQUEST_MILLIS);
        settings.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        settings.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        settings.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
        settings.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
        return settings;
    }

    /**
     * Adds a group to a consumer's settings, and the classic rebalance protocol. The newer one,
     * which is the default from client 5.0 on (KIP-1274), takes neither assignors nor session
     * timeouts from the client.
     */
    public static void setGroup(Map<String, Object> consumer, String group) {
        consumer.put(ConsumerConfig.GROUP_ID_CONFIG, group);
        consumer.put(ConsumerConfig.GROUP_PROTOCOL_CONFIG, "classic");
    }

    /**
     * The settings of a login; empty if there are no credentials.
     *
     * @param prefix the prefix of the three configuration keys, for errors: {@code
     *     ingest.kafka.sasl_}
     * @throws IllegalArgumentException if the mechanism is not supported, or a credential is
     *     missing
     */
    public static Map<String, Object> sasl(
            String prefix, String mechanism, String username, Secret password) {
        boolean credentials = !username.isEmpty() || password.isSet();
        String module =
                switch (mechanism) {
                    case "", "PLAIN" -> "org.apache.kafka.common.security.plain.PlainLoginModule";
                    case "SCRAM-SHA-256", "SCRAM-SHA-512" ->
                            "org.apache.kafka.common.security.scram.ScramLoginModule";
                    default ->
                            throw new IllegalArgumentException(
                                    prefix
                                            + "mechanism "
                                            + mechanism
                                            + " is not supported; use PLAIN, SCRAM-SHA-256 or"
                                            + " SCRAM-SHA-512");
                };
        boolean plain = mechanism.isEmpty() || mechanism.equals("PLAIN");
        if (!credentials && plain) {
            return Map.of();
        }
        if (username.isEmpty() || !password.isSet()) {
            String sibling = prefix.substring(prefix.lastIndexOf('.') + 1);
            throw new IllegalArgumentException(
                    "%smechanism %s needs both %susername and %spassword"
                            .formatted(prefix, mechanism, sibling, sibling));
        }
        return Map.of(
                SaslConfigs.SASL_MECHANISM,
                plain ? "PLAIN" : mechanism,
                SaslConfigs.SASL_JAAS_CONFIG,
                "%s required username=%s password=%s;"
                        .formatted(module, quoted(username), quoted(password.value())));
    }

    /** A text as JAAS reads it between quotes, with the escapes of {@code StreamTokenizer}. */
    private static String quoted(String text) {
        StringBuilder quoted = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') {
                quoted.append('\\').append(c);
            } else if (c < ' ') {
                quoted.append('\\').append("%03o".formatted((int) c));
            } else {
                quoted.append(c);
            }
        }
        return quoted.append('"').toString();
    }

    /** A duration in milliseconds, as Kafka takes it. */
    public static long atLeast(Duration duration, long millis) {
        return Math.clamp(duration.toMillis(), millis, Integer.MAX_VALUE / 4);
    }
}
