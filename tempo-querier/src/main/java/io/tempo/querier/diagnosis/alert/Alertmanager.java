package io.tempo.querier.diagnosis.alert;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Throwables;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpHeadersBuilder;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;

import io.tempo.core.client.HttpPoster;
import io.tempo.core.client.ReceiverUrl;
import io.tempo.core.config.AlertmanagerConfig;
import io.tempo.core.config.RemoteWriteConfig;
import io.tempo.core.config.schema.Secret;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/** A client of Alertmanager's API v2. Thread-safe. */
final class Alertmanager implements AutoCloseable {

    private static final String KEY = "alertmanager";
    private static final String EXAMPLE = "http://alertmanager:9093";
    private static final String ROUTE = "/api/v2/alerts";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final ReceiverUrl url;
    private final HttpHeaders headers;
    private final HttpPoster poster;

    /**
     * Creates a client, without connecting yet.
     *
     * @throws IOException if the configuration is invalid; the message names the key
     */
    Alertmanager(AlertmanagerConfig config) throws IOException {
        url = route(config.url().value());
        HttpHeadersBuilder all = HttpHeaders.builder().contentType(MediaType.JSON);
        url.user().ifPresent(user -> all.set(HttpHeaderNames.AUTHORIZATION, basic(user)));
        headers = all.build();
        RemoteWriteConfig.Proxy direct = new RemoteWriteConfig.Proxy(new Secret(""), "", false);
        poster = new HttpPoster(KEY, url, config.tlsConfig(), direct, TIMEOUT);
    }

    private static ReceiverUrl route(String address) throws IOException {
        ReceiverUrl base = ReceiverUrl.parse(KEY + ".url", address, EXAMPLE);
        String prefix = base.path().replaceFirst("/+$", "");
        if (prefix.contains("?") || prefix.matches(".*/api/v[12](/alerts)?")) {
            throw new IOException(
                    "%s.url: expected what precedes %s, such as %s, found %s"
                            .formatted(
                                    KEY,
                                    ROUTE,
                                    EXAMPLE,
                                    prefix.contains("?") ? "a query" : "the path " + prefix));
        }
        return new ReceiverUrl(base.isTls(), base.host(), base.port(), prefix + ROUTE, base.user());
    }

    private static String basic(String userAndPassword) {
        return "Basic "
                + Base64.getEncoder()
                        .encodeToString(userAndPassword.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Posts alerts, without retrying.
     *
     * @throws IOException if Alertmanager did not accept them
     */
    void post(List<Alert> alerts, Optional<IncidentLinks> links) throws IOException {
        ArrayNode body = JsonNodeFactory.instance.arrayNode();
        alerts.forEach(alert -> write(alert, links, body.addObject()));
        HttpStatus status;
        try {
            status =
                    poster.post(url, headers, body.toString().getBytes(StandardCharsets.UTF_8))
                            .status();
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
        if (!status.isSuccess()) {
            throw new IOException(url + " answered " + status);
        }
    }

    private static void write(Alert alert, Optional<IncidentLinks> links, ObjectNode json) {
        Alert.Labels labels = alert.labels();
        // Alertmanager drops a label whose value is empty.
        json.putObject("labels")
                .put("alertname", "TempoIncident")
                .put("tenant", labels.tenant().value())
                .put("service", labels.service())
                .put("kind", labels.kind().word())
                .put("cause", labels.cause());
        ObjectNode annotations =
                json.putObject("annotations")
                        .put("summary", alert.latest().title())
                        .put("description", alert.latest().text());
        json.put("startsAt", alert.startsAt().toString()).put("endsAt", alert.endsAt().toString());
        if (links.isPresent()) {
            String link = links.get().to(labels.tenant(), alert.latest().id());
            annotations.put("link", link);
            json.put("generatorURL", link);
        }
    }

    /** Aborts a request in flight. */
    @Override
    public void close() {
        poster.close();
    }
}
