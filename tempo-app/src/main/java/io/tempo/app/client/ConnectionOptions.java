package io.tempo.app.client;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.TimeExpression;
import io.tempo.core.client.UnderscoreHostNames;

import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Options for the server's address, the tenant and the credentials. */
public final class ConnectionOptions {

    private static final String TENANT_HEADER = "X-Scope-OrgID";

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Option(
            names = "--url",
            defaultValue = "${env:TEMPO_URL:-http://localhost:3200}",
            paramLabel = "URL",
            description = "the server (default: TEMPO_URL, or http://localhost:3200)")
    private String url;

    @Option(
            names = "--tenant",
            paramLabel = "ID",
            description = "the tenant; sent as X-Scope-OrgID (default: none)")
    private String tenant;

    @Mixin private TokenOption token = new TokenOption();

    @Option(
            names = "--header",
            paramLabel = "NAME=VALUE",
            description = "a header to send; may be given several times")
    private Map<String, String> headers = new LinkedHashMap<>();

    @Option(
            names = "--timeout",
            defaultValue = "30s",
            paramLabel = "DURATION",
            description = "how long to wait for the response (default: ${DEFAULT-VALUE})")
    private String timeout;

    /** The tenant; null if none was given. */
    public String tenant() {
        return tenant;
    }

    /** A client for the server; to be closed by the caller. */
    public TempoApiClient open() {
        TempoApiClient api = open(base("--url", url));
        api.onWaitForQuerier(spec.commandLine().getErr()::println);
        return api;
    }

    /**
     * A client for {@link TempoApiClient#export}; to be closed by the caller.
     *
     * @param endpoint the URL of an OTLP/HTTP receiver, whose path is {@code /v1/traces} unless it
     *     has one; null for the default port at the server's host
     */
    public TempoApiClient openReceiver(String endpoint) {
        URI server = URI.create(base("--url", url));
        String receiver =
                endpoint == null
                        ? server.getScheme() + "://" + server.getHost() + ":4318"
                        : base("--endpoint", endpoint);
        return open(URI.create(receiver).getPath().isEmpty() ? receiver + "/v1/traces" : receiver);
    }

    private TempoApiClient open(String base) {
        Duration wait =
                TimeExpression.duration(timeout)
                        .filter(Duration::isPositive)
                        .orElseThrow(
                                () ->
                                        wrong(
                                                "--timeout takes a duration such as 30s: got "
                                                        + Cells.clean(timeout)));
        Map<String, String> sent = new LinkedHashMap<>();
        token.authorization().ifPresent(value -> sent.put("Authorization", value));
        sent.putAll(headers);
        if (tenant != null) {
            sent.put(TENANT_HEADER, tenant);
        }
        TempoApiClient api = new TempoApiClient(base, wait);
        for (Map.Entry<String, String> header : sent.entrySet()) {
            try {
                api.header(header.getKey(), header.getValue());
            } catch (IllegalArgumentException e) {
                api.close();
                throw wrong("header cannot be sent: " + Cells.clean(e.getMessage()));
            }
        }
        return api;
    }

    /** Scheme, host, port and path without a slash at its end. */
    private String base(String option, String url) {
        String given = url.strip().replaceFirst("/+$", "");
        String full = given.contains("://") ? given : "http://" + given;
        Optional<String> underscore = UnderscoreHostNames.problem(full);
        if (underscore.isPresent()) {
            throw wrong(option + ": " + underscore.get());
        }
        try {
            URI uri = new URI(full);
            boolean http = "http".equals(uri.getScheme()) || "https".equals(uri.getScheme());
            if (http
                    && uri.getHost() != null
                    && uri.getRawQuery() == null
                    && uri.getRawFragment() == null) {
                return full;
            }
        } catch (URISyntaxException notAnAddress) {
            // Reported below.
        }
        throw wrong(
                option + " takes an address such as http://host:3200: got " + Cells.clean(url));
    }

    private ParameterException wrong(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
