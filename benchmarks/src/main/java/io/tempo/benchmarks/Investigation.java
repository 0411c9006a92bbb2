package io.tempo.benchmarks;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** The queries of someone who looks into an incident, over the {@link BusyHours}. */
@Command(
        name = "investigation",
        description =
                "Sends each query of an investigation once over six busy hours in a bucket, after"
                        + " two rounds on the first half hour.")
final class Investigation implements Callable<Integer> {

    /** As Traces Drilldown writes it. */
    private static final String ROOTS = "{ nestedSetParent < 0 && true";

    private static final String ORDERS = "{ resource.service.name = \"orders-api\"";

    @Mixin private BusyHoursOptions options;

    /** The queries that Tempo has too, with the steps that Drilldown takes for a range. */
    static List<BucketQuestion> common(BusyHours data, long seconds) {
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
                new BucketQuestion(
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
                search("a user's id", 20, "{ span.user.id = \"" + data.userId() + "\" }"),
                search("a part of a URL", 20, "{ span.url.full =~ \".*/orders/4711.*\" }"),
                new BucketQuestion(
                        "a trace by id",
                        "/api/v2/traces/" + data.traceIds().get(data.traceIds().size() / 2) + "?",
                        "",
                        "/trace/resourceSpans",
                        true));
    }

    /** Those, and the queries of the web UI. */
    static List<BucketQuestion> all(BusyHours data, long seconds) {
        List<BucketQuestion> all = new ArrayList<>(common(data, seconds));
        all.add(search("that id as a word", 20, "{ words(\"" + data.userId() + "\") }"));
        all.add(new BucketQuestion("Errors", "/api/errors?", "", "/groups", true));
        all.add(new BucketQuestion("Changes", "/api/changes?", "", "/findings", false));
        return all;
    }

    private static BucketQuestion metrics(String name, long stepSeconds, String query) {
        return new BucketQuestion(
                name,
                "/api/metrics/query_range?step=" + stepSeconds + "s&",
                query,
                "/series",
                true);
    }

    private static BucketQuestion search(String name, int limit, String query) {
        return new BucketQuestion(name, "/api/search?limit=" + limit + "&", query, "/traces", true);
    }

    @Override
    public Integer call() throws Exception {
        options.measure(
                (data, server, api, bucket) -> {
                    long start = data.startSeconds();
                    // Different ranges, since a cached answer would warm nothing up.
                    for (long seconds : List.of(1700L, 1800L)) {
                        for (BucketQuestion question : all(data, seconds)) {
                            api.status(
                                    DaysOfTraces.TENANT,
                                    uri(question, start, start + seconds),
                                    ServerApi.TIMEOUT);
                        }
                    }
                    System.out.printf("%-32s results%s%n", "", QueryCost.COLUMNS);
                    for (BucketQuestion question : all(data, data.endSeconds() - start)) {
                        String uri = uri(question, start, data.endSeconds());
                        try {
                            QueryCost cost =
                                    QueryCost.measure(
                                            server,
                                            bucket,
                                            () ->
                                                    api.query(DaysOfTraces.TENANT, uri)
                                                            .at(question.results())
                                                            .size());
                            System.out.printf(
                                    "%-32s %7d%s%n", question.name(), cost.results(), cost.row());
                        } catch (IOException e) {
                            System.out.printf(
                                    "%-32s not answered: %s%n", question.name(), e.getMessage());
                        }
                    }
                });
        return 0;
    }

    /** Changes compares its range with the time before, so it gets the second half. */
    static String uri(BucketQuestion question, long start, long end) {
        return question.uri(
                question.path().startsWith("/api/changes") ? (start + end) / 2 : start, end, true);
    }
}
