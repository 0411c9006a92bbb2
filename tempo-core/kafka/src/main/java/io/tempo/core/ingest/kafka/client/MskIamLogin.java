package io.tempo.core.ingest.kafka.client;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.json.Json;

import org.apache.kafka.common.config.SaslConfigs;

import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.msk.auth.iam.IAMClientCallbackHandler;
import software.amazon.msk.auth.iam.IAMLoginModule;
import software.amazon.msk.auth.iam.internals.AWSCredentialsCallback;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import javax.security.auth.login.AppConfigurationEntry;

/**
 * Gives AWS's {@code AWS_MSK_IAM} client the current keys. Public because Kafka instantiates it.
 */
public final class MskIamLogin extends IAMClientCallbackHandler {

    private CredentialSource source;

    /**
     * Returns the client settings. Without configured keys, the library uses the AWS SDK's default
     * credentials.
     */
    static Map<String, Object> settings(IngestConfig.MskIam config) {
        boolean hasKey = config.saslMskIamAccessKey().isSet();
        JsonNode configured =
                Json.MAPPER
                        .createObjectNode()
                        .put("AccessKey", config.saslMskIamAccessKey().value())
                        .put("SecretKey", config.saslMskIamSecretKey().value())
                        .put("SessionToken", config.saslMskIamSessionToken().value());
        CredentialSource source =
                new CredentialSource(
                        "ingest.kafka.sasl_msk_iam_",
                        Optional.of(configured).filter(_ -> hasKey),
                        config.saslMskIamFilePath(),
                        config.saslMskIamHttpSocketPath(),
                        config.saslMskIamHttpSocketTimeout());
        if (source.count() > 1 || hasKey != config.saslMskIamSecretKey().isSet()) {
            throw new IllegalArgumentException(
                    "ingest.kafka.sasl_mechanism AWS_MSK_IAM takes either sasl_msk_iam_access_key"
                            + " with sasl_msk_iam_secret_key, or sasl_msk_iam_file_path, or"
                            + " sasl_msk_iam_http_socket_path");
        }
        return Map.of(
                SaslConfigs.SASL_MECHANISM,
                "AWS_MSK_IAM",
                SaslConfigs.SASL_JAAS_CONFIG,
                IAMLoginModule.class.getName() + " required;",
                SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS,
                source.count() == 0 ? IAMClientCallbackHandler.class : MskIamLogin.class,
                CredentialSource.SETTING,
                source);
    }

    @Override
    public void configure(
            Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> jaas) {
        source = (CredentialSource) settings.get(CredentialSource.SETTING);
    }

    @Override
    protected void handleCallback(AWSCredentialsCallback callback) throws IOException {
        JsonNode now = source.read("AccessKey", "SecretKey");
        String key = Json.pathIgnoringCase(now, "AccessKey").asText();
        String secret = Json.pathIgnoringCase(now, "SecretKey").asText();
        String session = Json.pathIgnoringCase(now, "SessionToken").asText("");
        callback.setAwsCredentials(
                session.isEmpty()
                        ? AwsBasicCredentials.create(key, secret)
                        : AwsSessionCredentials.create(key, secret, session));
    }
}
