package io.tempo.app;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.client.UnderscoreHostNames;

import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Optional;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;

/** {@code -health}: asks a running process whether it is ready. */
final class HealthProbe {

    private static final String DEFAULT_URL = "http://localhost:3200/ready";
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final int MAX_REASON_BYTES = 16 << 10;

    private HealthProbe() {}

    /**
     * Returns the exit code: 0 if the answer was 200.
     *
     * @param url of {@code -health.url}; without it, the container's server or else port 3200
     */
    static int run(Optional<String> url) {
        Optional<HealthTarget> own =
                url.isPresent() ? Optional.empty() : HealthFile.ofImage().flatMap(HealthFile::read);
        return ask(own.map(HealthTarget::url).or(() -> url).orElse(DEFAULT_URL), own);
    }

    /** Not with the JDK's newer client, which refuses host names with an underscore. */
    private static int ask(String url, Optional<HealthTarget> own) {
        try {
            if (!url.matches("(?i)https?://[^/].*")) {
                throw new IOException("expected a URL such as " + DEFAULT_URL);
            }
            var connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
            connection.setConnectTimeout(TIMEOUT_MILLIS);
            connection.setReadTimeout(TIMEOUT_MILLIS);
            connection.setInstanceFollowRedirects(false);
            if (own.isPresent() && connection instanceof HttpsURLConnection secure) {
                secure.setSSLSocketFactory(own.get().tls().getSocketFactory());
            }
            int status = connection.getResponseCode();
            if (status == 200) {
                System.out.println("Tempo is healthy");
                return 0;
            }
            try (InputStream body = connection.getErrorStream()) {
                byte[] reason = body == null ? new byte[0] : body.readNBytes(MAX_REASON_BYTES);
                System.err.println(url + " answered " + status + ": " + new String(reason, UTF_8).strip());
            }
        } catch (ConnectException e) {
            System.err.println(url + " is unreachable: connection refused");
        } catch (UnknownHostException e) {
            System.err.println(url + " is unreachable: unknown host");
        } catch (IOException | IllegalArgumentException e) {
            String reason =
                    e instanceof SSLException
                            ? UnderscoreHostNames.problem(url).orElse(e.getMessage())
                            : e.getMessage();
            System.err.println(url + " is unreachable: " + reason);
        }
        return 1;
    }
}
