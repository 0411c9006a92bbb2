package io.tempo.metricsgen.remotewrite;

import io.tempo.core.config.RemoteWriteConfig;
import io.tempo.core.config.schema.Secret;
import io.tempo.core.files.FileFailure;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * The header {@code Authorization}. Files are read for each request, so that a secret can be
 * replaced while the process runs. Thread-safe.
 */
final class Credentials {

    /** Gives the header's value. */
    @FunctionalInterface
    private interface Source {
        String value() throws IOException;
    }

    /** Null if there is nothing to say. */
    private final Source source;

    private Credentials(Source source) {
        this.source = source;
    }

    /**
     * What is configured in one of the ways that there are.
     *
     * @param key of the receiver, for errors
     * @param urlUser user and password of the URL, which count if there is nothing else
     * @throws IOException if there is more than one way, or a file cannot be read
     */
    static Credentials of(String key, RemoteWriteConfig config, Optional<String> urlUser)
            throws IOException {
        List<Source> sources = new ArrayList<>();
        config.basicAuth()
                .ifPresent(
                        basic -> {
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
                .ifPresent(
                        own -> {
                            Value text =
                                    new Value(
                                            key + ".authorization.credentials",
                                            own.credentials(),
                                            own.credentialsFile());
                            sources.add(() -> own.type() + " " + text.get());
                        });
        if (sources.size() > 1) {
            throw new IOException(
                    key
                            + ": expected only one of basic_auth, bearer_token, bearer_token_file"
                            + " and authorization");
        }
        if (sources.isEmpty()) {
            urlUser.ifPresent(user -> sources.add(() -> basic(user)));
        }
        Credentials credentials = new Credentials(sources.isEmpty() ? null : sources.getFirst());
        credentials.header();
        return credentials;
    }

    private static String basic(String userAndPassword) {
        return "Basic "
                + Base64.getEncoder()
                        .encodeToString(userAndPassword.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * The header's value; empty for none.
     *
     * @throws IOException naming the key whose file cannot be read
     */
    Optional<String> header() throws IOException {
        return source == null ? Optional.empty() : Optional.of(source.value());
    }

    /** A text of the configuration, or of a file that it names. */
    private record Value(String key, Secret text, String file) {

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
