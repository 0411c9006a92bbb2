package io.tempo.metricsgen.remotewrite;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpHeadersBuilder;
import com.linecorp.armeria.common.HttpStatus;

import io.tempo.core.client.HttpPoster;
import io.tempo.core.client.ReceiverUrl;
import io.tempo.core.client.RequestAuthenticator;
import io.tempo.core.client.RequestAuthenticators;
import io.tempo.core.config.ExtraHeaders;
import io.tempo.core.config.RemoteWriteConfig;
import io.tempo.core.config.schema.Secret;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.BuildInfo;
import io.tempo.core.tasks.RateLimitedLogger;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/**
 * A remote write endpoint: an item of {@code metrics_generator.storage.remote_write}. Each call
 * makes one attempt; the caller retries. Thread-safe.
 */
final class WriteEndpoint implements AutoCloseable {

    private static final String TENANT = "X-Scope-OrgID";

    private static final int MAX_WORDS = 400;

    /** The upper limit on a pause that a receiver asks for. */
    private static final Duration LONGEST_PAUSE = Duration.ofMinutes(5);

    private final RemoteWriteConfig config;
    private final String name;
    private final ReceiverUrl url;
    private final RequestAuthenticator authenticator;
    private final boolean addTenant;
    private final Function<TenantId, Map<String, Secret>> tenantHeaders;
    private final ExtraHeaderWriter extraHeaders;
    private final HttpPoster transport;
    private final List<RelabelRule> relabelling;
    private final Semaphore requests;
    private final RateLimitedLogger warnings = new RateLimitedLogger(WriteEndpoint.class);

    private WriteEndpoint(
            RemoteWriteConfig config,
            String name,
            ReceiverUrl url,
            RequestAuthenticator authenticator,
            List<RelabelRule> relabelling,
            boolean addTenant,
            Function<TenantId, Map<String, Secret>> tenantHeaders,
            ExtraHeaderWriter extraHeaders,
            HttpPoster transport) {
        this.config = config;
        this.name = name;
        this.url = url;
        this.authenticator = authenticator;
        this.relabelling = relabelling;
        this.addTenant = addTenant;
        this.tenantHeaders = tenantHeaders;
        this.extraHeaders = extraHeaders;
        this.transport = transport;
        this.requests = new Semaphore(config.queueConfig().maxShards());
    }

    /**
     * Creates an endpoint without connecting.
     *
     * @param position its index in the list of receivers, from 0
     * @param addTenant whether the tenant is named in a header
     * @param tenantHeaders from the tenant's limits; read for each request
     * @throws IOException naming the invalid key
     */
    static WriteEndpoint of(
            int position,
            RemoteWriteConfig config,
            boolean addTenant,
            Function<TenantId, Map<String, Secret>> tenantHeaders)
            throws IOException {
        String key = "metrics_generator.storage.remote_write[" + position + "]";
        ReceiverUrl url = ReceiverUrl.parse(key + ".url", config.url());
        for (String header : config.headers().keySet()) {
            if (ExtraHeaders.belongsToProtocol(header)) {
                throw new IOException(
                        key + ".headers: " + header + " belongs to the protocol and cannot be set");
            }
        }

        return new WriteEndpoint(
                config,
                config.name().isEmpty() ? String.valueOf(position) : config.name(),
                url,
                RequestAuthenticators.of(
                        key, config, url.user(), config.remoteTimeout(), signer(key, config)),
                relabelling(key, config),
                addTenant,
                tenantHeaders,
                new ExtraHeaderWriter(
                        key + ".http_headers",
                        config.httpHeaders().map(ExtraHeaders::usable).orElse(List.of())),
                new HttpPoster(
                        key, url, config.tlsConfig(), config.proxy(), config.remoteTimeout()));
    }

    private static Optional<RequestAuthenticator> signer(String key, RemoteWriteConfig config)
            throws IOException {
        return config.sigv4().isEmpty()
                ? Optional.empty()
                : Optional.of(new SigV4Signer(key + ".sigv4", config.sigv4().get()));
    }

    private static List<RelabelRule> relabelling(String key, RemoteWriteConfig config)
            throws IOException {
        List<RelabelRule> rules = new ArrayList<>();
        for (RemoteWriteConfig.Relabel rule : config.writeRelabelConfigs()) {
            rules.add(
                    RelabelRule.of(
                            "%s.write_relabel_configs[%d]".formatted(key, rules.size()), rule));
        }
        return List.copyOf(rules);
    }

    /**
     * Sends a request once.
     *
     * @param body encoded and compressed
     */
    WriteOutcome send(TenantId tenant, RequestFormat format, byte[] body) {
        try {
            AggregatedHttpResponse response = post(url, tenant, format, body);
            Optional<ReceiverUrl> moved = moved(response);
            if (moved.isPresent()) {
                response = post(moved.get(), tenant, format, body);
            }
            if (response.status().equals(HttpStatus.UNAUTHORIZED) && authenticator.renew()) {
                response = post(moved.orElse(url), tenant, format, body);
            }
            return answer(response, format);
        } catch (Exception e) {
            Throwable cause = e;
            for (Throwable next = e; next != null; next = next.getCause()) {
                cause = next;
            }
            String message = cause.getMessage();
            return new WriteOutcome.Unavailable(
                    message == null ? cause.getClass().getSimpleName() : oneLine(message),
                    Duration.ZERO);
        }
    }

    /**
     * The target of a redirect. Only redirects that keep the method and body are followed, because
     * a GET of any page would look like success. Other hosts must not get the credentials.
     */
    private Optional<ReceiverUrl> moved(AggregatedHttpResponse response) throws IOException {
        String location = response.headers().get(HttpHeaderNames.LOCATION, "");
        if (!config.followRedirects()
                || location.isEmpty()
                || !Set.of(307, 308).contains(response.status().code())) {
            return Optional.empty();
        }
        ReceiverUrl moved = url.resolve(location);
        return moved.host().equals(url.host()) ? Optional.of(moved) : Optional.empty();
    }

    private AggregatedHttpResponse post(
            ReceiverUrl to, TenantId tenant, RequestFormat format, byte[] body) throws IOException {
        HttpHeadersBuilder headers = HttpHeaders.builder();
        authenticator.authenticate(to, headers, body);
        if (addTenant && !tenant.equals(TenantId.SINGLE_TENANT)) {
            headers.set(TENANT, tenant.value());
        }
        config.headers().forEach((header, value) -> headers.set(header, value.value()));
        tenantHeaders
                .apply(tenant)
                .forEach((header, value) -> {
                    if (!ExtraHeaders.belongsToProtocol(header)) {
                        headers.set(header, value.value());
                    }
                });
        extraHeaders.addTo(headers);
        headers.set(HttpHeaderNames.CONTENT_ENCODING, "snappy")
                .set(HttpHeaderNames.CONTENT_TYPE, format.contentType)
                .set(HttpHeaderNames.USER_AGENT, "tempo/" + BuildInfo.current().version())
                .set("X-Prometheus-Remote-Write-Version", format.version);
        return transport.post(to, headers.build(), body);
    }

    private WriteOutcome answer(AggregatedHttpResponse response, RequestFormat format) {
        HttpStatus status = response.status();
        if (status.isSuccess()) {
            boolean understood =
                    format == RequestFormat.V1
                            || response.headers().names().stream()
                                    .anyMatch(header -> header.toString().endsWith("-written"));
            return understood
                    ? new WriteOutcome.Accepted()
                    : new WriteOutcome.Refused(
                            "the receiver does not support remote write 2.0; set protobuf_message"
                                    + " to prometheus.WriteRequest");
        }
        String location = response.headers().get(HttpHeaderNames.LOCATION, "");
        String text =
                oneLine(
                        status.isRedirection()
                                ? "redirected to " + location
                                : response.contentUtf8());
        String code = status.codeAsText();
        String reason =
                text.isEmpty()
                        ? status.toString()
                        : text.startsWith(code) ? text : code + " " + text;
        boolean tooMany = status.equals(HttpStatus.TOO_MANY_REQUESTS);
        if (status.isServerError() || (tooMany && config.queueConfig().retryOnHttp429())) {
            String pause = response.headers().get(HttpHeaderNames.RETRY_AFTER);
            return new WriteOutcome.Unavailable(reason, pause(pause, Instant.now()));
        }
        return new WriteOutcome.Refused(reason);
    }

    /**
     * How long to wait as {@code Retry-After} says (RFC 9110, 10.2.3).
     *
     * @param header seconds, or a date; may be null
     */
    static Duration pause(String header, Instant now) {
        if (header == null) {
            return Duration.ZERO;
        }
        Duration pause;
        String text = header.strip();
        if (text.matches("\\d{1,9}")) {
            pause = Duration.ofSeconds(Integer.parseInt(text));
        } else {
            try {
                pause =
                        Duration.between(
                                now,
                                ZonedDateTime.parse(text, DateTimeFormatter.RFC_1123_DATE_TIME));
            } catch (DateTimeParseException e) {
                return Duration.ZERO;
            }
        }
        return pause.isNegative()
                ? Duration.ZERO
                : pause.compareTo(LONGEST_PAUSE) > 0 ? LONGEST_PAUSE : pause;
    }

    /** Shortens a receiver's response to fit into a log line. */
    private static String oneLine(String text) {
        String line = text.replaceAll("[\\p{Cntrl}\\s]+", " ").strip();
        return line.length() <= MAX_WORDS ? line : line.substring(0, MAX_WORDS) + "…";
    }

    /** The configured name, or the position in the list. */
    String name() {
        return name;
    }

    /** Returns the URL without user and password. */
    String url() {
        return url.toString();
    }

    RemoteWriteConfig config() {
        return config;
    }

    /** The relabeling rules, in order. */
    List<RelabelRule> relabelling() {
        return relabelling;
    }

    /** One permit for each request in flight, shared by all tenants. */
    Semaphore requests() {
        return requests;
    }

    /** Shared by the senders of all tenants. */
    RateLimitedLogger warnings() {
        return warnings;
    }

    /** Aborts the requests in flight. */
    @Override
    public void close() {
        transport.close();
        authenticator.close();
    }
}
