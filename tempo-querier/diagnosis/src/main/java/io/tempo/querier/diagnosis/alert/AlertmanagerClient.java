package io.tempo.querier.diagnosis.alert;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpHeadersBuilder;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;

import io.tempo.core.client.HttpPoster;
import io.tempo.core.client.ReceiverUrl;
import io.tempo.core.client.RequestAuthenticator;
import io.tempo.core.client.RequestAuthenticators;
import io.tempo.core.config.AlertmanagerConfig;
import io.tempo.core.config.schema.Secret;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** A client of one Alertmanager instance. Thread-safe. */
final class AlertmanagerClient implements AutoCloseable {

    private static final String KEY = "alertmanager";
    private static final String EXAMPLE = "http://alertmanager:9093";
    private static final String ROUTE = "/api/v2/alerts";
    private static final int MAX_REASON = 300;

    private static final Set<String> RESERVED_HEADERS =
            Set.of(
                    "connection",
                    "content-encoding",
                    "content-length",
                    "content-type",
                    "host",
                    "transfer-encoding");

    private final ReceiverUrl url;
    private final HttpHeaders headers;
    private final RequestAuthenticator authenticator;
    private final HttpPoster poster;

    private AlertmanagerClient(ReceiverUrl url, AlertmanagerConfig config) throws IOException {
        this.url = url;
        headers = headersOf(config);
        authenticator =
                RequestAuthenticators.of(
                        KEY, config, url.user(), config.timeout(), Optional.empty());
        poster = new HttpPoster(KEY, url, config.tlsConfig(), config.proxy(), config.timeout());
    }

    /**
     * Creates a client for each address, without connecting yet.
     *
     * @throws IOException if the configuration is invalid; the message names the key
     */
    static List<AlertmanagerClient> allOf(AlertmanagerConfig config) throws IOException {
        if (config.url().isEmpty()) {
            throw new IOException(KEY + ".url: expected a URL such as " + EXAMPLE + ", found none");
        }
        List<AlertmanagerClient> all = new ArrayList<>();
        try {
            for (Secret address : config.url()) {
                all.add(new AlertmanagerClient(route(address.value()), config));
            }
        } catch (IOException e) {
            all.forEach(AlertmanagerClient::close);
            throw e;
        }
        return all;
    }

    private static ReceiverUrl route(String address) throws IOException {
        ReceiverUrl base = ReceiverUrl.parse(KEY + ".url", address, EXAMPLE);
        String prefix = base.path().replaceFirst("/+$", "");
        if (prefix.contains("?") || prefix.matches(".*/api/v[12](/alerts)?")) {
            throw new IOException(
                    "%s.url: expected the base URL without %s, such as %s, found %s"
                            .formatted(
                                    KEY,
                                    ROUTE,
                                    EXAMPLE,
                                    prefix.contains("?") ? "a query" : "the path " + prefix));
        }
        return new ReceiverUrl(base.isTls(), base.host(), base.port(), prefix + ROUTE, base.user());
    }

    private static HttpHeaders headersOf(AlertmanagerConfig config) throws IOException {
        HttpHeadersBuilder all = HttpHeaders.builder().contentType(MediaType.JSON);
        for (var header : config.headers().entrySet()) {
            String name = header.getKey();
            if (RESERVED_HEADERS.contains(name.toLowerCase(Locale.ROOT))) {
                throw new IOException(
                        KEY + ".headers: " + name + " belongs to the protocol and cannot be set");
            }
            try {
                all.set(name, header.getValue().value());
            } catch (IllegalArgumentException _) {
                // The exception's message would show the value, which may be a secret.
                throw new IOException(
                        KEY + ".headers: invalid name or value of the HTTP header " + name);
            }
        }
        return all.build();
    }

    /** Returns the address, without a user and password. */
    String url() {
        return url.toString();
    }

    /**
     * Posts a JSON array of alerts, without retrying.
     *
     * @throws IOException if Alertmanager did not accept them
     */
    void post(byte[] body) throws IOException {
        var _ = send(() -> poster.post(url, headersFor(url, body), body));
    }

    /**
     * Returns the JSON array of the alerts with a name that fire, including the silenced ones.
     *
     * @throws IOException if Alertmanager did not list them
     */
    byte[] firing(String alertName) throws IOException {
        ReceiverUrl query = url.resolve(url.path() + "?filter=alertname%3D" + alertName);
        return send(() -> poster.get(query, headersFor(query, new byte[0]))).content().array();
    }

    @FunctionalInterface
    private interface Request {
        AggregatedHttpResponse attempt() throws IOException;
    }

    private AggregatedHttpResponse send(Request request) throws IOException {
        AggregatedHttpResponse response;
        try {
            response = request.attempt();
            if (response.status().equals(HttpStatus.UNAUTHORIZED) && authenticator.renew()) {
                response = request.attempt();
            }
        } catch (IOException | RuntimeException e) {
            Throwable cause = Throwables.getRootCause(e);
            String reason =
                    cause.getMessage() == null
                            ? cause.getClass().getSimpleName()
                            : cause.getMessage();
            // Remove Netty's connection id from the message. It changes each time, so a repeated
            // failure would look like a new one.
            throw new IOException(url + ": " + reason.replaceAll("\\[id: 0x[^]]*] ?", ""), e);
        }
        if (!response.status().isSuccess()) {
            String reason = response.contentUtf8().replaceAll("[\\p{Cntrl}\\s]+", " ").strip();
            throw new IOException(
                    url
                            + " answered "
                            + response.status()
                            + (reason.isEmpty()
                                    ? ""
                                    : ": " + Ascii.truncate(reason, MAX_REASON, "…")));
        }
        return response;
    }

    private HttpHeaders headersFor(ReceiverUrl target, byte[] body) throws IOException {
        HttpHeadersBuilder all = HttpHeaders.builder();
        authenticator.authenticate(target, all, body);
        return all.set(headers).build();
    }

    /** Aborts a request in flight. */
    @Override
    public void close() {
        poster.close();
        authenticator.close();
    }
}
