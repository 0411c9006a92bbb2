package io.tempo.core.client;

import com.linecorp.armeria.common.HttpHeaderNames;

import io.tempo.core.config.HttpClientSettings;
import io.tempo.core.config.schema.Secret;
import io.tempo.core.files.FileFailure;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * Chooses a receiver's {@link RequestAuthenticator}. Files are read for each request, so that a
 * secret can be replaced while the process runs.
 */
public final class RequestAuthenticators {

    /** Supplies the header's value. */
    @FunctionalInterface
    private interface Source {
        String value() throws IOException;
    }

    private RequestAuthenticators() {}

    /**
     * The one configured method of authentication.
     *
     * @param key the receiver's configuration key, for errors
     * @param urlUser user and password of the URL, used if no other method is configured
     * @param timeout the timeout of a request for an OAuth 2.0 token
     * @param sigv4 the signer, if the receiver has that key and it is set
     * @throws IOException if more than one method is configured, or a file cannot be read
     */
    public static RequestAuthenticator of(
            String key,
            HttpClientSettings config,
            Optional<String> urlUser,
            Duration timeout,
            Optional<RequestAuthenticator> sigv4)
            throws IOException {
        List<Source> sources = new ArrayList<>();
        config.basicAuth()
                .ifPresent(basic -> {
                    Value user =
                            new Value(
                                    key + ".basic_auth.username",
                                    new Secret(basic.username()),
                                    basic.usernameFile());
                    Value password =
                            new Value(
                                    key + ".basic_auth.password",
                                    basic.password(),
                                    basic.passwordFile());
                    sources.add(() -> basic(user.get() + ":" + password.get()));
                });
        if (config.bearerToken().isSet() || !config.bearerTokenFile().isEmpty()) {
            Value token =
                    new Value(
                            key + ".bearer_token", config.bearerToken(), config.bearerTokenFile());
            sources.add(() -> "Bearer " + token.get());
        }
        config.authorization()
                .ifPresent(own -> {
                    Value text =
                            new Value(
                                    key + ".authorization.credentials",
                                    own.credentials(),
                                    own.credentialsFile());
                    sources.add(() -> own.type() + " " + text.get());
                });
        if (sources.size() + config.oauth2().stream().count() + sigv4.stream().count() > 1) {
            throw new IOException(
                    key
                            + ": expected only one of basic_auth, bearer_token, bearer_token_file"
                            + ", authorization, oauth2 and sigv4");
        }
        if (config.oauth2().isPresent()) {
            return new OAuth2Tokens(key + ".oauth2", config.oauth2().get(), timeout);
        }
        if (sigv4.isPresent()) {
            return sigv4.get();
        }
        if (sources.isEmpty()) {
            urlUser.ifPresent(user -> sources.add(() -> basic(user)));
        }
        if (sources.isEmpty()) {
            return (url, headers, body) -> {};
        }
        Source source = sources.getFirst();
        // A file that cannot be read fails the start.
        var _ = source.value();
        return (url, headers, body) -> headers.set(HttpHeaderNames.AUTHORIZATION, source.value());
    }

    static String basic(String userAndPassword) {
        return "Basic "
                + Base64.getEncoder()
                        .encodeToString(userAndPassword.getBytes(StandardCharsets.UTF_8));
    }

    /** A secret from the configuration, or from a file that it names. */
    record Value(String key, Secret text, String file) {

        String get() throws IOException {
            if (file.isEmpty()) {
                return text.value();
            }
            try {
                return Files.readString(Path.of(file)).strip();
            } catch (IOException e) {
                throw FileFailure.of(key + "_file", e);
            }
        }
    }
}
