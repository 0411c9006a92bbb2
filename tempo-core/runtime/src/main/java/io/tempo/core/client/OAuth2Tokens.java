package io.tempo.core.client;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.JsonNode;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpHeadersBuilder;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.QueryParams;
import com.linecorp.armeria.common.QueryParamsBuilder;

import io.tempo.core.config.RemoteWriteConfig;
import io.tempo.core.json.Json;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Fetches bearer tokens with the client credentials grant (RFC 6749, 4.4), and renews them before
 * they expire.
 */
final class OAuth2Tokens implements RequestAuthenticator {

    private static final long EARLY_SECONDS = 10;

    private final RemoteWriteConfig.OAuth2 config;
    private final RequestAuthenticators.Value secret;
    private final ReceiverUrl tokenUrl;
    private final HttpPoster transport;

    /** The cached token; null if a new one is needed. */
    private String token;

    private long fetchedNanos;
    private long lifetimeNanos;

    /**
     * @param key the configuration key of the block {@code oauth2}, for errors
     * @throws IOException naming the key that cannot be used
     */
    OAuth2Tokens(String key, RemoteWriteConfig.OAuth2 config, Duration timeout) throws IOException {
        this.config = config;
        secret =
                new RequestAuthenticators.Value(
                        key + ".client_secret", config.clientSecret(), config.clientSecretFile());
        var _ = secret.get();
        tokenUrl = ReceiverUrl.parse(key + ".token_url", config.tokenUrl());
        transport = new HttpPoster(key, tokenUrl, config.tlsConfig(), config.proxy(), timeout);
    }

    @Override
    public synchronized void authenticate(ReceiverUrl url, HttpHeadersBuilder headers, byte[] body)
            throws IOException {
        if (token == null || System.nanoTime() - fetchedNanos >= lifetimeNanos) {
            fetch();
        }
        headers.set(HttpHeaderNames.AUTHORIZATION, "Bearer " + token);
    }

    @Override
    public synchronized boolean renew() {
        token = null;
        return true;
    }

    private void fetch() throws IOException {
        long now = System.nanoTime();
        AggregatedHttpResponse response = request(true);
        if (response.status().isClientError()) {
            // RFC 6749 requires support for the header, but some servers read only the form.
            response = request(false);
        }
        JsonNode json;
        try {
            json = Json.MAPPER.readTree(response.content().array());
        } catch (JacksonException e) {
            json = Json.MAPPER.missingNode();
        }
        String issued = json.path("access_token").asText();
        if (!response.status().isSuccess() || issued.isEmpty()) {
            throw new IOException(
                    "the token endpoint %s answered %s without an access_token %s"
                            .formatted(tokenUrl, response.status(), json.path("error").asText()));
        }
        long seconds = json.path("expires_in").asLong();
        token = issued;
        fetchedNanos = now;
        lifetimeNanos =
                seconds > 0 ? TimeUnit.SECONDS.toNanos(seconds - EARLY_SECONDS) : Long.MAX_VALUE;
    }

    private AggregatedHttpResponse request(boolean basic) throws IOException {
        QueryParamsBuilder form = QueryParams.builder().add("grant_type", "client_credentials");
        if (!config.scopes().isEmpty()) {
            form.add("scope", String.join(" ", config.scopes()));
        }
        config.endpointParams().forEach((name, value) -> form.set(name, value.value()));
        HttpHeadersBuilder headers =
                HttpHeaders.builder()
                        .contentType(MediaType.FORM_DATA)
                        .set(HttpHeaderNames.ACCEPT, "application/json");
        if (basic) {
            headers.set(
                    HttpHeaderNames.AUTHORIZATION,
                    RequestAuthenticators.basic(
                            encode(config.clientId()) + ":" + encode(secret.get())));
        } else {
            form.add("client_id", config.clientId()).add("client_secret", secret.get());
        }
        return transport.post(
                tokenUrl, headers.build(), form.toQueryString().getBytes(StandardCharsets.UTF_8));
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        transport.close();
    }
}
