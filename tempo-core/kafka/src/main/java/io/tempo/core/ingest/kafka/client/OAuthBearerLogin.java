package io.tempo.core.ingest.kafka.client;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.json.Json;

import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.SaslExtensions;
import org.apache.kafka.common.security.auth.SaslExtensionsCallback;
import org.apache.kafka.common.security.authenticator.DefaultLogin;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;

/**
 * Gives Kafka's {@code OAUTHBEARER} client (RFC 7628) the current token at each sign-in. Kafka's
 * own handlers take only JWTs, and keep them until they expire. Public because Kafka instantiates
 * it, once for each client's network thread.
 */
public final class OAuthBearerLogin implements AuthenticateCallbackHandler {

    private CredentialSource source;

    /** The SASL extensions of the last token, which Kafka asks for next. */
    private final Map<String, String> extensions = new HashMap<>();

    static Map<String, Object> settings(IngestConfig.OAuthBearer config) {
        JsonNode configured =
                Json.MAPPER.valueToTree(
                        Map.of(
                                "token",
                                config.saslOauthbearerToken().value(),
                                "extensions",
                                config.saslOauthbearerExtensions()));
        CredentialSource source =
                new CredentialSource(
                        "ingest.kafka.sasl_oauthbearer_",
                        Optional.of(configured).filter(_ -> config.saslOauthbearerToken().isSet()),
                        config.saslOauthbearerFilePath(),
                        config.saslOauthbearerHttpSocketPath(),
                        config.saslOauthbearerHttpSocketTimeout());
        if (source.count() != 1) {
            throw new IllegalArgumentException(
                    "ingest.kafka.sasl_mechanism OAUTHBEARER needs exactly one of"
                            + " sasl_oauthbearer_token, sasl_oauthbearer_file_path and"
                            + " sasl_oauthbearer_http_socket_path");
        }
        return Map.of(
                SaslConfigs.SASL_MECHANISM,
                "OAUTHBEARER",
                SaslConfigs.SASL_JAAS_CONFIG,
                OAuthBearerLoginModule.class.getName() + " required;",
                SaslConfigs.SASL_LOGIN_CLASS,
                DefaultLogin.class,
                SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS,
                OAuthBearerLogin.class,
                CredentialSource.SETTING,
                source);
    }

    @Override
    public void configure(
            Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> jaas) {
        source = (CredentialSource) settings.get(CredentialSource.SETTING);
    }

    @Override
    public void handle(Callback[] callbacks) throws IOException, UnsupportedCallbackException {
        for (Callback callback : callbacks) {
            switch (callback) {
                case OAuthBearerTokenCallback asked -> {
                    JsonNode now = source.read("token");
                    extensions.clear();
                    Json.pathIgnoringCase(now, "extensions")
                            .forEachEntry((name, value) -> extensions.put(name, value.asText()));
                    // Only the value is sent; the broker says when to sign in again.
                    asked.token(
                            new BasicOAuthBearerToken(
                                    Json.pathIgnoringCase(now, "token").asText(),
                                    Set.of(),
                                    Long.MAX_VALUE,
                                    "",
                                    null));
                }
                case SaslExtensionsCallback asked ->
                        asked.extensions(new SaslExtensions(extensions));
                default -> throw new UnsupportedCallbackException(callback);
            }
        }
    }

    @Override
    public void close() {}
}
