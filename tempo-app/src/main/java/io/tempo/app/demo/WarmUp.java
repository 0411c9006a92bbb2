package io.tempo.app.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.logging.Level;

/**
 * Sends queries like those of the web UI's pages, while the user switches to the browser. The first
 * query of each kind spends most of its time on loading and compiling code.
 */
final class WarmUp {
    private static final Logger log = LoggerFactory.getLogger(WarmUp.class);

    /** It would warn the user about slow queries that they have not sent. */
    private static final java.util.logging.Logger SLOW_QUERIES =
            java.util.logging.Logger.getLogger("io.tempo.querier.frontend.QueryJournal");

    /** Those of the first page come first. */
    private static final List<String> QUERIES =
            List.of(
                    query("search?limit=50", "{ } | select(name, status) with (details=true)"),
                    query("requests?step=30", "{ }"),
                    query(
                            "metrics/query_range?step=30",
                            "{ } | rate() by (resource.service.version)"),
                    query("incidents?changes=true", "{ }"),
                    query("errors?step=30", "{ }"),
                    "map?since=1h");

    private WarmUp() {}

    private static String query(String route, String traceQl) {
        return route + "&since=1h&q=" + URLEncoder.encode(traceQl, UTF_8);
    }

    /** Sends the queries one at a time to {@code api}, a URL that ends with {@code /api/}. */
    static void run(HttpClient client, URI api) {
        Level level = SLOW_QUERIES.getLevel();
        SLOW_QUERIES.setLevel(Level.SEVERE);
        try {
            for (String query : QUERIES) {
                HttpRequest request = HttpRequest.newBuilder(api.resolve(query)).build();
                int status =
                        client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
                log.debug("The warm-up query {} got the status {}", query, status);
            }
        } catch (IOException e) {
            log.debug("The warm-up has ended early: {}", e.toString());
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        } finally {
            SLOW_QUERIES.setLevel(level);
        }
    }
}
