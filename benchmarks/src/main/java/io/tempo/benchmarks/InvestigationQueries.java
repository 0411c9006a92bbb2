package io.tempo.benchmarks;

import java.util.ArrayList;
import java.util.List;

/**
 * The queries of someone who looks into an incident of the {@link FleetTraffic}.
 *
 * @param userId of one trace, or a few
 */
record InvestigationQueries(String traceId, String userId) {

    /** The filter for root spans, as Traces Drilldown writes it. */
    private static final String ROOTS = "{ nestedSetParent < 0 && true";

    private static final String ORDERS = "{ resource.service.name = \"orders-api\"";

    /** The queries that Tempo has too, with the steps that Drilldown takes for a range. */
    private List<TimeRangeQuery> common(long seconds) {
        long step = seconds / 64;
        return List.of(
                metrics(
                        "rate() of roots by service",
                        step,
                        ROOTS + " } | rate() by (resource.service.name)"),
                metrics(
                        "rate() of roots in a namespace",
                        step,
                        ROOTS + " && resource.k8s.namespace.name = \"team-p\" } | rate()"),
                metrics(
                        "rate() of failures by pod",
                        step,
                        "{ kind = server && status = error } | rate() by (resource.k8s.pod.name)"),
                metrics(
                        "p90 of a service by route",
                        step,
                        ORDERS + " } | quantile_over_time(duration, 0.9) by (span.http.route)"),
                metrics(
                        "rate() of status 5xx by tier",
                        step,
                        "{ span.http.response.status_code >= 500 } | rate() by"
                                + " (span.customer.tier)"),
                metrics(
                        "histogram of database calls",
                        seconds / 24,
                        "{ span.db.system.name != \"\" } | histogram_over_time(duration)"),
                metrics(
                        "compare() of roots",
                        seconds,
                        ROOTS + " } | compare({ status = error }, 10)"),
                new TimeRangeQuery(
                        "routes of a service",
                        "/api/v2/search/tag/span.http.route/values?",
                        ORDERS + " }",
                        "/tagValues",
                        true),
                search("200 newest traces", 200, ROOTS + " }"),
                search(
                        "400 newest exceptions",
                        400,
                        ROOTS
                                + " && status = error } | select(event.exception.type,"
                                + " event.exception.stacktrace)"),
                search(
                        "slow failures of a service",
                        20,
                        ORDERS + " && status = error && duration > 1s }"),
                search(
                        "a failure below another",
                        20,
                        ORDERS
                                + " && status = error } >> { resource.service.name = \"carts-api\""
                                + " && status = error }"),
                search("a user's id", 20, "{ span.user.id = \"" + userId + "\" }"),
                search("a part of a URL", 20, "{ span.url.full =~ \".*/orders/4711.*\" }"),
                new TimeRangeQuery(
                        "a trace by id",
                        "/api/v2/traces/" + traceId + "?",
                        "",
                        "/trace/resourceSpans",
                        true));
    }

    /** Those, and the queries of the web UI. */
    List<TimeRangeQuery> questions(long seconds) {
        List<TimeRangeQuery> all = new ArrayList<>(common(seconds));
        all.add(search("that id as a word", 20, "{ words(\"" + userId + "\") }"));
        all.add(new TimeRangeQuery("Errors", "/api/errors?", "", "/groups", true));
        all.add(new TimeRangeQuery("Changes", "/api/changes?", "", "/findings", false));
        return all;
    }

    private static TimeRangeQuery metrics(String name, long stepSeconds, String query) {
        return new TimeRangeQuery(
                name,
                "/api/metrics/query_range?step=" + stepSeconds + "s&",
                query,
                "/series",
                true);
    }

    private static TimeRangeQuery search(String name, int limit, String query) {
        return new TimeRangeQuery(name, "/api/search?limit=" + limit + "&", query, "/traces", true);
    }

    /** Changes compares its range with the time before, so it gets the second half. */
    static String uri(TimeRangeQuery question, long start, long end) {
        return question.uri(
                question.path().startsWith("/api/changes") ? (start + end) / 2 : start, end);
    }
}
