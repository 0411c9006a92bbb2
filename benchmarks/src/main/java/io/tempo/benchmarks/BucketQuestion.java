package io.tempo.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;

import java.io.IOException;
import java.net.URLEncoder;
import java.util.List;

/**
 * A request over a time range.
 *
 * @param path with a {@code ?} and any parameters but the query and the time range
 * @param query TraceQL; empty if the request has none
 * @param results JSON pointer to the list that the answer consists of
 * @param findsSome whether that list must have elements, or must be empty
 */
record BucketQuestion(String name, String path, String query, String results, boolean findsSome) {

    private static final String ROOTS = "{ nestedSetParent < 0 }";

    static List<BucketQuestion> all(DaysOfTraces.SoughtSpan soughtSpan) {
        return List.of(
                new BucketQuestion(
                        "a trace by id",
                        "/api/v2/traces/" + soughtSpan.traceId() + "?",
                        "",
                        "/trace/resourceSpans",
                        true),
                search(
                        "a key of every span",
                        "{ span.request.id = \"" + soughtSpan.requestId() + "\" }",
                        true),
                search(
                        "a key of one span in 100",
                        "{ span.order.id = \"" + soughtSpan.orderId() + "\" }",
                        true),
                search(
                        "the same unscoped, and a cluster",
                        "{ .order.id = \"%s\" && .k8s.cluster.name = \"%s\" }"
                                .formatted(soughtSpan.orderId(), DaysOfTraces.ORDER_CLUSTER),
                        true),
                search("a key that no span has", "{ span.no.such.key = \"x\" }", false),
                search(
                        "a service and duration > 1m",
                        "{ resource.service.name = \"checkout\" && duration > 1m }",
                        false),
                search("20 traces with an error", "{ status = error }", true),
                new BucketQuestion("tag names", "/api/v2/search/tags?", "", "/scopes", true),
                new BucketQuestion(
                        "values of service.name",
                        "/api/v2/search/tag/resource.service.name/values?",
                        "",
                        "/tagValues",
                        true),
                metrics(
                        "rate() of roots by service",
                        ROOTS + " | rate() by (resource.service.name)"),
                metrics(
                        "rate() of failed roots",
                        "{ nestedSetParent < 0 && status = error } | rate()"),
                metrics("histogram of roots", ROOTS + " | histogram_over_time(duration)"),
                metrics(
                        "p99 of one service by name",
                        "{ resource.service.name = \"checkout\" }"
                                + " | quantile_over_time(duration, 0.99) by (name)"),
                metrics(
                        "rate() of status 5xx by peer",
                        "{ span.http.response.status_code >= 500 }"
                                + " | rate() by (span.server.address)"));
    }

    private static BucketQuestion search(String name, String query, boolean findsSome) {
        return new BucketQuestion(name, "/api/search?limit=20&", query, "/traces", findsSome);
    }

    private static BucketQuestion metrics(String name, String query) {
        return new BucketQuestion(
                name, "/api/metrics/query_range?step=1h&", query, "/series", true);
    }

    /** The request's path and parameters, for a range in unix seconds. */
    String uri(long start, long end, boolean usesIndex) {
        String uri = path + "start=" + start + "&end=" + end;
        if (!query.isEmpty()) {
            uri +=
                    "&q="
                            + URLEncoder.encode(
                                    usesIndex ? query : query + " with (index=false)", UTF_8);
        } else if (!usesIndex) {
            uri += "&index=false";
        }
        return uri;
    }

    /**
     * Asks a server, and checks that the answer is complete and as expected.
     *
     * @param usesIndex false turns off indexes and the result cache; other servers ignore that
     * @return the number of results
     */
    int ask(ServerApi api, String tenant, long start, long end, boolean usesIndex)
            throws IOException, InterruptedException {
        String uri = uri(start, end, usesIndex);
        JsonNode found = api.query(tenant, uri).at(results);
        if (found.isEmpty() == findsSome) {
            throw new IOException(name + ": unexpectedly " + found.size() + " results of " + uri);
        }
        return found.size();
    }
}
