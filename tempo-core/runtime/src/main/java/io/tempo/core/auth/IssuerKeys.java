package io.tempo.core.auth;

import com.google.common.util.concurrent.Uninterruptibles;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jose.util.ResourceRetriever;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.AuthConfig;
import io.tempo.core.proxy.HttpProxies;
import io.tempo.core.tasks.PeriodicTask;
import io.tempo.core.tls.ClientTls;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URL;
import java.text.ParseException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

import javax.net.ssl.SSLSocketFactory;

/**
 * The public keys of an issuer, from the configured address or from the one that OpenID Connect
 * Discovery 1.0 names. They are downloaded when a token names an unknown key, and from then on
 * refreshed in the background: a token with a known key never waits for the issuer. Thread-safe.
 */
final class IssuerKeys implements JWKSource<SecurityContext>, AutoCloseable {

    /** How often the keys are refreshed, which bounds the time until a withdrawn key is noticed. */
    private static final Duration REFRESH_INTERVAL = Duration.ofMinutes(5);

    /** Known keys are used for this long while the issuer is unreachable. */
    private static final Duration OUTAGE = Duration.ofHours(6);

    /** The least time between the downloads that unknown keys cause. */
    private static final Duration DOWNLOAD_INTERVAL = Duration.ofSeconds(1);

    private static final int TIMEOUT_MILLIS = 10_000;
    private static final int MAX_BYTES = 1 << 20;

    private record Download(JWKSet keys, Instant time) {}

    private final AuthConfig.Oidc config;
    private final Clock clock;
    private final ResourceRetriever http;
    private final PeriodicTask downloader;

    /** The latest download of the keys; null before the first that succeeded. */
    private volatile Download latest;

    private boolean started;
    private long beganNanos;
    private long endedNanos;

    /**
     * Checks the addresses; downloads nothing yet.
     *
     * @throws IllegalArgumentException naming the key of an address that is not HTTP, or of a file
     *     that cannot be used
     */
    IssuerKeys(AuthConfig.Oidc config, Clock clock, MeterRegistry metrics) {
        this.config = config;
        this.clock = clock;
        if (config.jwksUrl().isEmpty()) {
            address("auth.oidc.issuer", config.issuer());
        } else {
            address("auth.oidc.jwks_url", config.jwksUrl());
        }
        this.http = client(config);
        this.downloader =
                new PeriodicTask(
                        "issuer-keys",
                        "cannot download the keys of issuer " + config.issuer(),
                        metrics,
                        () -> latest = new Download(download(), clock.instant()));
    }

    private static ResourceRetriever client(AuthConfig.Oidc config) {
        SSLSocketFactory tls;
        try {
            tls =
                    ClientTls.trusting("auth.oidc.ca_file", config.caFile())
                            .context()
                            .getSocketFactory();
        } catch (IOException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        HttpProxies proxies = HttpProxies.ofEnvironment(System.getenv());
        return new DefaultResourceRetriever(TIMEOUT_MILLIS, TIMEOUT_MILLIS, MAX_BYTES, true, tls) {
            @Override
            protected HttpURLConnection openHTTPConnection(URL url) throws IOException {
                return proxies.open(url);
            }
        };
    }

    /**
     * The keys that fit a token; may wait for a download.
     *
     * @return empty if the issuer has none
     * @throws KeySourceException if none is known and the issuer cannot be asked
     */
    @Override
    public List<JWK> get(JWKSelector selector, SecurityContext context) throws KeySourceException {
        long askedNanos = System.nanoTime();
        List<JWK> found = known(selector);
        if (found.isEmpty()) {
            downloadAfter(askedNanos);
            found = known(selector);
        }
        if (found.isEmpty() && downloader.problem().isPresent()) {
            throw new KeySourceException("the issuer's keys are unavailable");
        }
        return found;
    }

    private List<JWK> known(JWKSelector selector) {
        Download now = latest;
        return now == null || clock.instant().isAfter(now.time().plus(OUTAGE))
                ? List.of()
                : selector.select(now.keys());
    }

    /**
     * Only a download that begins after a token has arrived shows that its key is not the issuer's.
     * Tokens that wait at the same time share one.
     */
    private synchronized void downloadAfter(long askedNanos) {
        if (started) {
            Duration wait = DOWNLOAD_INTERVAL.minusNanos(System.nanoTime() - endedNanos);
            boolean justFailed = wait.isPositive() && downloader.problem().isPresent();
            if (beganNanos - askedNanos > 0 || justFailed) {
                return;
            }
            Uninterruptibles.sleepUninterruptibly(wait);
        } else {
            started = true;
            downloader.start(REFRESH_INTERVAL);
        }
        beganNanos = System.nanoTime();
        downloader.runOnce();
        endedNanos = System.nanoTime();
    }

    private JWKSet download() throws IOException {
        try {
            return JWKSet.parse(fetch(keysAddress()));
        } catch (IOException | ParseException | IllegalArgumentException e) {
            // Some messages, such as that of an unknown host, say nothing without their class.
            throw new IOException(e.toString(), e);
        }
    }

    private URI keysAddress() throws IOException, ParseException {
        if (!config.jwksUrl().isEmpty()) {
            return URI.create(config.jwksUrl());
        }
        String base = config.issuer().replaceFirst("/$", "");
        String metadata = fetch(URI.create(base + "/.well-known/openid-configuration"));
        return address(
                "jwks_uri", JSONObjectUtils.getString(JSONObjectUtils.parse(metadata), "jwks_uri"));
    }

    private String fetch(URI address) throws IOException {
        return http.retrieveResource(address.toURL()).getContent();
    }

    private static URI address(String key, String text) {
        String expected = key + ": expected an address such as https://login.example.com/realm";
        if (text == null || !text.matches("https?://[^/].*")) {
            throw new IllegalArgumentException(expected);
        }
        try {
            return URI.create(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(expected, e);
        }
    }

    @Override
    public void close() {
        downloader.close();
    }
}
