package io.tempo.lifecycle;

import static io.tempo.lifecycle.Queries.ids;
import static io.tempo.lifecycle.Queries.series;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.simulation.Client.Response;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Checks a tenant's queries at one moment. Their results must follow from the {@link VisibleSpans},
 * whichever index, cache or sum they use.
 */
final class QueryChecks {

    private static final int NO_LIMIT = 100_000;
    private static final int HOUR = 3600;

    /** A search with the condition that a trace's visible spans must meet. */
    private record Filter(String query, Predicate<List<ModelSpan>> matches) {}

    private static final List<Filter> FILTERS =
            List.of(
                    new Filter("{ status = error }", t -> t.stream().anyMatch(s -> s.isError)),
                    new Filter(
                            "{ span.plan = \"free\" } && { resource.service.name = \"cart\" }",
                            t ->
                                    t.stream().anyMatch(s -> s.has("plan", "free"))
                                            && t.stream().anyMatch(s -> s.service.equals("cart"))),
                    new Filter(
                            "{ span.plan = \"gold\" } > { }",
                            t -> t.stream().anyMatch(s -> isChildOfGold(s, t::contains))));

    private final Model model;
    private final Random random;
    private final Queries queries;
    private final VisibleSpans visible;
    private final Comparisons comparisons;
    private final DiagnosisChecks diagnosis;

    QueryChecks(Model model, Queries queries, VisibleSpans visible) {
        this.model = model;
        this.random = model.random;
        this.queries = queries;
        this.visible = visible;
        this.comparisons = new Comparisons(model, visible);
        this.diagnosis = new DiagnosisChecks(model, queries, visible, comparisons);
    }

    boolean isVisible(ModelSpan span) {
        return visible.contains(span);
    }

    /** Checks this many kinds of queries, chosen at random. */
    void checkSome(int kinds) {
        List<Runnable> checks =
                List.of(
                        this::countsByName,
                        this::countOfChildren,
                        this::chart,
                        this::search,
                        this::pages,
                        this::lookups,
                        this::tagValues,
                        () -> diagnosis.checkRequests(someStart()),
                        () -> diagnosis.checkErrors(someStart()));
        try {
            random.ints(0, checks.size())
                    .distinct()
                    .limit(Math.min(kinds, checks.size()))
                    .forEach(kind -> checks.get(kind).run());
        } catch (Mismatch e) {
            // A query can make a frontend refresh its block list, and so hide an expired span.
            if (!visible.haveChanged(queries)) {
                throw e;
            }
        }
    }

    private void countsByName() {
        long start = someStart();
        Response response = queries.instant("{ } | count_over_time() by (name)", start);
        Map<String, Double> counts = series(response);
        Set<String> names = new TreeSet<>(counts.keySet());
        visible.all.forEach(span -> names.add(span.name));
        for (String name : names) {
            List<ModelSpan> expected =
                    visible.between(start, queries.nowSecond, span -> span.name.equals(name));
            comparisons.checkCount(
                    "spans by name", response, counts.getOrDefault(name, 0.0), expected);
        }
    }

    private void countOfChildren() {
        long start = someStart();
        Response response =
                queries.instant("{ span.plan = \"gold\" } > { } | count_over_time()", start);
        double count = series(response).values().stream().mapToDouble(x -> x).sum();
        comparisons.checkCount(
                "children",
                response,
                count,
                visible.between(
                        start, queries.nowSecond, s -> isChildOfGold(s, visible::contains)));
    }

    private static boolean isChildOfGold(ModelSpan span, Predicate<ModelSpan> isPresent) {
        return span.parent != null
                && span.parent.has("plan", "gold")
                && isPresent.test(span.parent);
    }

    private void chart() {
        int step = random.nextBoolean() ? HOUR : 6 * HOUR;
        long end = queries.nowSecond / step * step;
        long start = end - 5 * 24 * HOUR;
        boolean errors = random.nextBoolean();
        checkChart(
                (errors ? "{ status = error }" : "{ }") + " | count_over_time()",
                start,
                end,
                step,
                span -> span.isError || !errors);
    }

    /** Checks each step of a chart, between times in unix seconds. */
    void checkChart(String query, long start, long end, int step, Predicate<ModelSpan> counted) {
        Response response = queries.chart(query, start, end, step);
        model.coverage.addIf(Warnings.isSample(response), Mechanism.SAMPLED_CHARTS);
        Map<Long, Double> byEnd = new HashMap<>();
        for (JsonNode sample : response.json().path("series").path(0).path("samples")) {
            byEnd.put(sample.path("timestampMs").asLong() / 1000, sample.path("value").asDouble());
        }
        if (visible.hasEarlyArrival(start, end)) {
            return;
        }
        for (long from = start; from < end; from += step) {
            double count = byEnd.getOrDefault(from + step, 0.0);
            comparisons.checkCount(
                    "chart", response, count, visible.between(from, from + step, counted));
        }
    }

    private void search() {
        Filter filter = FILTERS.get(random.nextInt(FILTERS.size()));
        int limit = random.nextBoolean() ? NO_LIMIT : 3;
        Response response = queries.search(filter.query + hint(), "limit", limit);
        List<String> expected = newestFirst(filter);
        if (ids(response).size() == limit) {
            // Open traces may use up a part of the limit, so expect only the newest of the others.
            Set<String> open = comparisons.openIds(List.of(response));
            long certain = ids(response).stream().filter(id -> !open.contains(id)).count();
            expected = expected.stream().filter(id -> !open.contains(id)).limit(certain).toList();
        }
        comparisons.checkList("search", List.of(response), ids(response), expected);
    }

    private void pages() {
        Filter filter = FILTERS.get(random.nextInt(FILTERS.size()));
        List<String> expected = newestFirst(filter);
        String query = filter.query + hint();
        List<String> found = new ArrayList<>();
        List<Response> responses = new ArrayList<>();
        for (String page = "first"; !page.isEmpty(); ) {
            Response response =
                    queries.search(query, "limit", 3 + expected.size() / 4, "page", page);
            responses.add(response);
            found.addAll(ids(response));
            page = response.json().path("nextPage").asText();
        }
        comparisons.checkList("pages", responses, found, expected);
    }

    private String hint() {
        return random.nextInt(5) == 0 ? " with (index=false)" : "";
    }

    private List<String> newestFirst(Filter filter) {
        return visible.all.stream()
                .map(span -> span.trace)
                .distinct()
                .map(trace -> trace.spans.stream().filter(visible::containsSpan).toList())
                .filter(filter.matches)
                .sorted(Comparator.comparing((List<ModelSpan> t) -> t.getFirst().start).reversed())
                .map(spans -> spans.getFirst().trace.id)
                .toList();
    }

    /** Looks up random spans, including redacted and expired ones. */
    private void lookups() {
        for (int i = 0; i < 3 && !visible.all.isEmpty(); i++) {
            ModelSpan span = visible.all.get(random.nextInt(visible.all.size()));
            Response trace = queries.lookUp(span.trace, "log_records", "spans");
            List<String> shown = StoredValues.valuesIn(trace.body().replace("no item v", ""));
            // A lookup also reads the blocks that have expired within the last two polls, and pins.
            Predicate<ModelSpan> lingers =
                    s ->
                            shown.contains(s.value)
                                    && (!model.oracle.mustBeHidden(s) || model.pins.mayShow(s));
            comparisons.checkList(
                    "trace by ID",
                    List.of(trace),
                    sorted(shown),
                    values(span.trace.spans, lingers.or(visible::contains)));
            Response found = queries.search("{ span.value = \"%s\" }".formatted(span.value));
            List<String> expected = visible.containsSpan(span) ? List.of(span.trace.id) : List.of();
            comparisons.checkList("search for a value", List.of(found), ids(found), expected);
        }
    }

    private void tagValues() {
        Response response = queries.tagValues("span.value");
        comparisons.checkList(
                "tag values",
                List.of(response),
                sorted(response.json().path("tagValues").findValuesAsText("value")),
                values(visible.all, visible::containsSpan));
    }

    private static List<String> values(List<ModelSpan> spans, Predicate<ModelSpan> filter) {
        return sorted(spans.stream().filter(filter).map(span -> span.value).toList());
    }

    private static List<String> sorted(List<String> texts) {
        return texts.stream().sorted().toList();
    }

    /** The start of a range that ends now, in unix seconds. */
    private long someStart() {
        long start =
                queries.nowSecond - 1 - random.nextInt(random.nextBoolean() ? HOUR : 120 * HOUR);
        while (visible.hasEarlyArrival(start, queries.nowSecond)) {
            start -= HOUR;
        }
        return start;
    }
}
