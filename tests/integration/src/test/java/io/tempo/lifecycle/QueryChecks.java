package io.tempo.lifecycle;

import static java.util.stream.Collectors.toSet;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.lifecycle.ModelSpan.State;
import io.tempo.simulation.Client;
import io.tempo.simulation.Client.Response;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Compares a tenant's query results with the oracle, at one moment.
 *
 * <p>The oracle leaves some spans open, such as those that are about to expire. So a scan first
 * lists the visible spans, and the oracle checks that list. All other results must then follow
 * exactly from it, whichever index, cache or sum they use, apart from the traces that a warning
 * explains.
 */
final class QueryChecks {

    /** How far a marked estimate may be from the true count. */
    private static final double TOLERANCE = 0.25;

    private static final int NO_LIMIT = 100_000;
    private static final int HOUR = 3600;
    private static final List<String> OUTCOMES =
            List.of(
                    "failedRequests",
                    "refusedRequests",
                    "cancelledRequests",
                    "handledRequests",
                    "undecidedRequests",
                    "backgroundTraces");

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
                            t -> t.stream().anyMatch(s -> isChildOfGold(s, t))));

    private final Model model;
    private final Oracle oracle;
    private final Coverage coverage;
    private final Client api;
    private final Random random;
    private final List<ModelSpan> all;
    private final Set<ModelSpan> visible = new HashSet<>();

    /** Spans of which the list cannot tell whether they are visible. */
    private final Set<ModelSpan> unknown = new HashSet<>();

    private final Map<Warnings, Set<ModelTrace>> openTraces = new HashMap<>();

    /** On the clock of the server that is asked, at which metrics end. */
    private final long nowSecond;

    /** Whether all faults have ended and background work has caught up, so nothing is marked. */
    private final boolean isAtRest;

    QueryChecks(Model model, Client api, String tenant, boolean isAtRest) {
        this.model = model;
        this.oracle = model.oracle;
        this.coverage = model.coverage;
        this.api = api.asTenant(tenant);
        this.random = model.random;
        this.all = oracle.spans(tenant);
        this.nowSecond = api.serverTime().getEpochSecond();
        this.isAtRest = isAtRest;
    }

    // ---- the list of visible spans ----

    /** Checks which spans are visible. */
    QueryChecks list() {
        visible.clear();
        unknown.clear();
        openTraces.clear();
        Map<String, Double> counts = new HashMap<>();
        List<Response> responses = new ArrayList<>();
        responses.add(instant("{ } | count_over_time() by (span.value) with (index=false)", 1));
        if (all.stream().anyMatch(span -> span.isLogRecord)) {
            responses.add(
                    instant(
                            "{ event.exception.type = \"NoAccount\" } | count_over_time()"
                                    + " by (event.exception.message) with (index=false)",
                            1));
        }
        responses.forEach(response -> counts.putAll(series(response)));
        // Metrics end at the current time.
        Map<ModelTrace, Response> lookups = new HashMap<>();
        for (ModelSpan span : all) {
            if (span.state != State.UNSENT && !isWithinReach(span)) {
                Response trace =
                        lookups.computeIfAbsent(span.trace, t -> api.get("/api/v2/traces/" + t.id));
                counts.put(span.value, trace.body().contains(span.value) ? 1.0 : 0);
                // A lookup also reads the blocks that have just expired.
                if (!oracle.mustBeVisible(span)) {
                    unknown.add(span);
                }
            }
        }
        responses.addAll(lookups.values());
        Warnings warnings = warnings(responses);
        Predicate<ModelSpan> mayLack = warnings.explainAbsence(model);
        for (ModelSpan span : all) {
            double count = counts.getOrDefault(span.value, 0.0);
            counts.remove(span.value);
            int most = (warnings.explainCopies() ? span.copies : 1) + span.repeats;
            require(count <= most, "doubled", "%.0f of %s; %s", count, span, warnings);
            require(count == 0 || !oracle.mustBeHidden(span), "not hidden", span);
            if (count > 0) {
                found(span);
            } else if (span.state != State.UNSENT && mayLack.test(span)) {
                unknown.add(span);
            } else {
                require(!oracle.mustBeVisible(span), "lost", "%s; %s", span, warnings);
            }
        }
        require(counts.isEmpty(), "unknown spans", counts);
        return this;
    }

    /** Whether a metrics query up to now must find a span. */
    private boolean isWithinReach(ModelSpan span) {
        return !span.start.isAfter(Instant.ofEpochSecond(nowSecond));
    }

    private void found(ModelSpan span) {
        visible.add(span);
        if (span.state == State.QUEUED) {
            span.state = State.STORED;
            span.latestArrival = model.now();
        }
    }

    boolean isVisible(ModelSpan span) {
        return visible.contains(span);
    }

    // ---- the other queries ----

    /** Checks some kinds of queries against the list. */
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
                        this::requests,
                        this::errors);
        try {
            random.ints(0, checks.size())
                    .distinct()
                    .limit(Math.min(kinds, checks.size()))
                    .forEach(kind -> checks.get(kind).run());
        } catch (AssertionError e) {
            // A query can make a frontend refresh its block list, and so hide an expired span.
            Set<ModelSpan> before = Set.copyOf(visible);
            if (list().visible.equals(before)) {
                throw e;
            }
        }
    }

    private void countsByName() {
        long start = someStart();
        Response response = instant("{ } | count_over_time() by (name)", start);
        Map<String, Double> counts = series(response);
        Set<String> names = new TreeSet<>(counts.keySet());
        all.forEach(span -> names.add(span.name));
        for (String name : names) {
            List<ModelSpan> expected = spans(start, nowSecond, span -> span.name.equals(name));
            compare("spans by name", response, counts.getOrDefault(name, 0.0), expected);
        }
    }

    private void countOfChildren() {
        long start = someStart();
        Response response = instant("{ span.plan = \"gold\" } > { } | count_over_time()", start);
        double count = series(response).values().stream().mapToDouble(x -> x).sum();
        compare(
                "children",
                response,
                count,
                spans(start, nowSecond, s -> isChildOfGold(s, visible)));
    }

    private static boolean isChildOfGold(ModelSpan span, Collection<ModelSpan> present) {
        return span.parent != null
                && span.parent.has("plan", "gold")
                && present.contains(span.parent);
    }

    private void chart() {
        int step = random.nextBoolean() ? HOUR : 6 * HOUR;
        long end = nowSecond / step * step;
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
        Response response =
                api.get(
                        "/api/metrics/query_range",
                        "q",
                        query,
                        "start",
                        start,
                        "end",
                        end,
                        "step",
                        step,
                        "exact",
                        true);
        coverage.addIf(isSample(response), Mechanism.SAMPLED_CHARTS);
        Map<Long, Double> byEnd = new HashMap<>();
        for (JsonNode sample : response.json().path("series").path(0).path("samples")) {
            byEnd.put(sample.path("timestampMs").asLong() / 1000, sample.path("value").asDouble());
        }
        for (long from = start; from < end; from += step) {
            double count = byEnd.getOrDefault(from + step, 0.0);
            if (!hasEarlyArrival(start, end)) {
                compare("chart", response, count, spans(from, from + step, counted));
            }
        }
    }

    private void search() {
        Filter filter = FILTERS.get(random.nextInt(FILTERS.size()));
        int limit = random.nextBoolean() ? NO_LIMIT : 3;
        Response response = search(filter.query + hint(), "limit", limit);
        List<String> expected = newestFirst(filter);
        if (ids(response).size() == limit) {
            // The last of the certain results shows how far the search has come.
            Set<String> open = openIds(warnings(response));
            long certain = ids(response).stream().filter(id -> !open.contains(id)).count();
            expected = expected.stream().filter(id -> !open.contains(id)).limit(certain).toList();
        }
        same("search", List.of(response), ids(response), expected);
    }

    private void pages() {
        Filter filter = FILTERS.get(random.nextInt(FILTERS.size()));
        List<String> expected = newestFirst(filter);
        String query = filter.query + hint();
        List<String> found = new ArrayList<>();
        List<Response> responses = new ArrayList<>();
        for (String page = "first"; !page.isEmpty(); ) {
            Response response = search(query, "limit", 3 + expected.size() / 4, "page", page);
            responses.add(response);
            found.addAll(ids(response));
            page = response.json().path("nextPage").asText();
        }
        same("pages", responses, found, expected);
    }

    private String hint() {
        return random.nextInt(5) == 0 ? " with (index=false)" : "";
    }

    private List<String> newestFirst(Filter filter) {
        return all.stream()
                .map(span -> span.trace)
                .distinct()
                .map(trace -> trace.spans.stream().filter(this::isVisibleSpan).toList())
                .filter(filter.matches)
                .sorted(Comparator.comparing((List<ModelSpan> t) -> t.getFirst().start).reversed())
                .map(spans -> spans.getFirst().trace.id)
                .toList();
    }

    /** Of any spans, so also of redacted and expired ones. */
    private void lookups() {
        for (int i = 0; i < 3 && !all.isEmpty(); i++) {
            ModelSpan span = all.get(random.nextInt(all.size()));
            Response trace = api.get("/api/v2/traces/" + span.trace.id, "log_records", "spans");
            List<String> shown = StoredValues.valuesIn(trace.body().replace("no item v", ""));
            // A lookup also reads the blocks that have expired within the last two polls.
            Predicate<ModelSpan> lingers = s -> shown.contains(s.value) && !oracle.mustBeHidden(s);
            same(
                    "trace by ID",
                    List.of(trace),
                    sorted(shown),
                    values(span.trace.spans, lingers.or(visible::contains)));
            Response found = search("{ span.value = \"%s\" }".formatted(span.value));
            List<String> expected = isVisibleSpan(span) ? List.of(span.trace.id) : List.of();
            same("search for a value", List.of(found), ids(found), expected);
        }
    }

    private void tagValues() {
        Response response =
                api.get("/api/v2/search/tag/span.value/values", "start", 1, "end", farEnd());
        same(
                "tag values",
                List.of(response),
                sorted(response.json().path("tagValues").findValuesAsText("value")),
                values(all, this::isVisibleSpan));
    }

    /** The top span of a fragment can count as a request, if its root is missing or far away. */
    private void requests() {
        long start = someStart();
        Response response = api.get("/api/requests", "start", start, "end", nowSecond);
        List<ModelSpan> roots = spans(start, nowSecond, span -> span.parent == null);
        int orphans = copies(spans(start, nowSecond, s -> !isWhole(s.trace)));
        double count = response.json().path("requests").asDouble();
        double extra = Math.clamp(count - roots.size(), 0, orphans);
        compare("requests", response, count - extra, roots);
    }

    /** No root fails, so each trace with an error is a request that has handled it. */
    private void errors() {
        long start = someStart();
        Response response = api.get("/api/errors", "start", start, "end", nowSecond);
        Set<String> shown = new HashSet<>(openIds(warnings(response)));
        visible.forEach(span -> shown.add(span.value));
        for (String value : StoredValues.valuesIn(response.json().toString())) {
            require(shown.contains(value), "error groups", "%s is hidden: %s", value, response);
        }
        double total = OUTCOMES.stream().mapToDouble(o -> response.json().path(o).asDouble()).sum();
        compareErrors(
                "traces with errors",
                response,
                total,
                start,
                span -> span.isError || hasRecord(span),
                this::isWhole);
        for (String service : List.of("cart", "stock")) {
            double count = 0;
            for (JsonNode group : response.json().path("groups")) {
                if (group.path("service").asText().equals(service)
                        && group.path("exceptionType").asText().isEmpty()) {
                    count += group.path("requests").asDouble();
                }
            }
            // A log record gives an error a group of its own, and a failed parent may only pass it
            // on.
            compareErrors(
                    "errors of " + service,
                    response,
                    count,
                    start,
                    span -> span.isError && span.service.equals(service),
                    trace ->
                            isWhole(trace)
                                    && trace.spans.stream()
                                            .noneMatch(s -> hasRecord(s) || isBelowError(s)));
        }
    }

    private static boolean isBelowError(ModelSpan span) {
        return span.isError
                && Stream.iterate(span.parent, Objects::nonNull, s -> s.parent)
                        .anyMatch(s -> s.isError);
    }

    private boolean hasRecord(ModelSpan span) {
        return span.trace.spans.stream()
                .anyMatch(s -> s.isLogRecord && span.equals(s.parent) && isVisible(s));
    }

    /** A certain trace counts once. In the others, each error may count or not. */
    private void compareErrors(
            String what,
            Response response,
            double count,
            long start,
            Predicate<ModelSpan> isError,
            Predicate<ModelTrace> isCertain) {
        Map<ModelTrace, ModelSpan> oneOfEach = new HashMap<>();
        spans(start, nowSecond, isError.and(s -> isCertain.test(s.trace)))
                .forEach(s -> oneOfEach.put(s.trace, s));
        int uncertain = copies(spans(start, nowSecond, isError.and(s -> !isCertain.test(s.trace))));
        double extra = Math.clamp(count - oneOfEach.size(), 0, uncertain);
        compare(what, response, count - extra, List.copyOf(oneOfEach.values()));
        coverage.addIf(count > 0, Mechanism.COUNTED_ERRORS);
    }

    /** Whether the diagnosis sees a trace as one tree, in which each span is stored once. */
    private boolean isWhole(ModelTrace trace) {
        return !trace.isScattered
                && !oracle.wrongClocks.mayHaveSeparated(trace)
                && trace.spans.stream()
                        .filter(this::isVisibleSpan)
                        .allMatch(s -> s.repeats == 0 && (s.parent == null || isVisible(s.parent)));
    }

    // ---- expected results ----

    private boolean isVisibleSpan(ModelSpan span) {
        return visible.contains(span) && !span.isLogRecord;
    }

    /** A range includes its end, but not its start. */
    private List<ModelSpan> spans(long startSecond, long endSecond, Predicate<ModelSpan> filter) {
        Instant end = Instant.ofEpochSecond(endSecond);
        coverage.addIf(
                visible.stream().anyMatch(span -> span.start.equals(end)),
                Mechanism.SPAN_AT_END_OF_RANGE);
        return all.stream()
                .filter(span -> span.start.isAfter(Instant.ofEpochSecond(startSecond)))
                .filter(span -> !span.start.isAfter(end))
                .filter(this::isVisibleSpan)
                .filter(filter)
                .toList();
    }

    private static List<String> values(List<ModelSpan> spans, Predicate<ModelSpan> filter) {
        return sorted(spans.stream().filter(filter).map(span -> span.value).toList());
    }

    private static List<String> sorted(List<String> texts) {
        return texts.stream().sorted().toList();
    }

    /** The start of a range that ends now, in unix seconds. */
    private long someStart() {
        long start = nowSecond - 1 - random.nextInt(random.nextBoolean() ? HOUR : 120 * HOUR);
        while (hasEarlyArrival(start, nowSecond)) {
            start -= HOUR;
        }
        return start;
    }

    /**
     * If the sender's clock is ahead or the server's behind, a span is found only if the range also
     * includes its arrival.
     */
    private boolean hasEarlyArrival(long start, long end) {
        return spans(start, end, _ -> true).stream()
                .map(oracle.wrongClocks::earliestDate)
                .anyMatch(arrival -> arrival.getEpochSecond() < start);
    }

    // ---- requests and responses ----

    private long farEnd() {
        return Math.max(nowSecond, model.now().getEpochSecond()) + 24 * HOUR;
    }

    private Response instant(String query, long start) {
        return api.get("/api/metrics/query", "q", query, "start", start, "end", nowSecond);
    }

    private Response search(String query, Object... more) {
        List<Object> parameters = new ArrayList<>(List.of("q", query, "start", 1, "end", farEnd()));
        parameters.addAll(List.of(more));
        return api.get("/api/search", parameters.toArray());
    }

    static List<String> ids(Response search) {
        return search.json().path("traces").findValuesAsText("traceID");
    }

    /** The values of an instant query, by their first label. */
    private static Map<String, Double> series(Response response) {
        Map<String, Double> values = new HashMap<>();
        for (JsonNode one : response.json().path("series")) {
            if (one.path("value").asDouble() > 0) {
                values.put(
                        one.at("/labels/0/value/stringValue").asText(),
                        one.path("value").asDouble());
            }
        }
        return values;
    }

    private static boolean isSample(Response response) {
        return response.request().contains("scan_traces") && !Warnings.of(response).isEmpty();
    }

    private Warnings warnings(Response response) {
        return warnings(List.of(response));
    }

    private Warnings warnings(List<Response> responses) {
        Warnings warnings =
                new Warnings(
                        responses.stream()
                                .flatMap(r -> Warnings.of(r).texts().stream())
                                .distinct()
                                .toList());
        require(!isAtRest || warnings.isEmpty(), "marked at rest", warnings);
        coverage.addIf(!warnings.isEmpty(), Mechanism.PARTIAL_RESULTS);
        return warnings;
    }

    /** The traces that may lack spans in a response or in the list, or may count as several. */
    private Set<ModelTrace> openTraces(Warnings warnings) {
        return openTraces.computeIfAbsent(
                warnings,
                _ ->
                        all.stream()
                                .filter(
                                        warnings.explainAbsence(model)
                                                .or(unknown::contains)
                                                .or(
                                                        span ->
                                                                oracle.wrongClocks.mayHaveSeparated(
                                                                        span.trace)))
                                .filter(span -> !oracle.mustBeHidden(span))
                                .map(span -> span.trace)
                                .collect(toSet()));
    }

    /** The IDs of the open traces, and the values of their spans that may be visible. */
    private Set<String> openIds(Warnings warnings) {
        Set<String> ids = new HashSet<>();
        for (ModelTrace trace : openTraces(warnings)) {
            ids.add(trace.id);
            ids.addAll(values(trace.spans, span -> !oracle.mustBeHidden(span)));
        }
        return ids;
    }

    private void same(
            String what, List<Response> responses, List<String> found, List<String> expected) {
        Set<String> open = openIds(warnings(responses));
        List<String> certain = found.stream().filter(id -> !open.contains(id)).toList();
        require(
                certain.equals(expected.stream().filter(id -> !open.contains(id)).toList()),
                what,
                "extra %s, missing %s; found %s, expected %s; %s %s",
                certain.stream().filter(id -> !expected.contains(id)).toList(),
                expected.stream().filter(id -> !found.contains(id) && !open.contains(id)).toList(),
                found,
                expected,
                responses.getLast().request(),
                warnings(responses));
    }

    /** An estimate must be close. Another count must be exact, apart from what warnings explain. */
    private void compare(String what, Response response, double count, List<ModelSpan> expected) {
        Warnings warnings = warnings(response);
        Set<ModelTrace> open = openTraces(warnings);
        double least = expected.stream().filter(span -> !open.contains(span.trace)).count();
        double most = 0;
        Set<ModelSpan> possible = new HashSet<>(expected);
        for (ModelTrace trace : open) {
            trace.spans.stream()
                    .filter(unknown::contains)
                    .forEach(_ -> possible.addAll(trace.spans));
        }
        for (ModelSpan span : possible) {
            most += (warnings.explainCopies() ? span.copies : 1) + span.repeats;
        }
        if (isSample(response) || !response.json().path("estimated").isEmpty()) {
            least = Math.floor(least * (1 - TOLERANCE));
            most = Math.ceil(most * (1 + TOLERANCE));
        }
        require(
                least <= count && count <= most,
                what,
                "%.1f, expected %.0f to %.0f; %s",
                count,
                least,
                most,
                response);
    }

    private static int copies(List<ModelSpan> spans) {
        return spans.stream().mapToInt(span -> span.copies + span.repeats).sum();
    }

    private static void require(boolean holds, String check, Object detail) {
        require(holds, check, "%s", detail);
    }

    @SuppressWarnings("AnnotateFormatMethod") // the annotation's library is not a dependency
    private static void require(boolean holds, String check, String format, Object... arguments) {
        if (!holds) {
            throw new AssertionError(check + ": " + format.formatted(arguments));
        }
    }
}
