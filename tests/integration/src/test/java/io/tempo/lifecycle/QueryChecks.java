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
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Compares a tenant's query results with the oracle, at one moment.
 *
 * <p>The oracle leaves some spans open, such as those that are about to expire. So a scan first
 * lists the visible spans, and the oracle checks that list. All other results must then follow
 * exactly from it, whichever index, cache or sum they use, unless they are marked.
 */
final class QueryChecks {

    /** How far a marked estimate may be from the true count. */
    private static final double TOLERANCE = 0.25;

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
                            t -> t.stream().anyMatch(s -> isChildOfGold(s, t))));

    private final Oracle oracle;
    private final Coverage coverage;
    private final Client api;
    private final Random random;
    private final List<ModelSpan> all;
    private final Set<ModelSpan> visible = new HashSet<>();
    private final long nowSecond;

    /** Whether all faults have ended and background work has caught up, so nothing is marked. */
    private final boolean isAtRest;

    private boolean isListed;

    QueryChecks(Model model, String tenant, boolean isAtRest, Random random) {
        this.oracle = model.oracle;
        this.coverage = model.coverage;
        this.api = model.deployment.queryApi().asTenant(tenant);
        this.random = random;
        this.all = oracle.spans(tenant);
        this.nowSecond = model.simulation.now().getEpochSecond();
        this.isAtRest = isAtRest;
    }

    // ---- the list of visible spans ----

    /** Checks which spans are visible. */
    QueryChecks list() {
        Response spans = instant("{ } | count_over_time() by (span.value) with (index=false)", 1);
        Map<String, Double> counts = series(spans);
        boolean marked = isMarked(spans);
        if (all.stream().anyMatch(span -> span.isLogRecord)) {
            Response records =
                    instant(
                            "{ event.exception.type = \"NoAccount\" } | count_over_time()"
                                    + " by (event.exception.message) with (index=false)",
                            1);
            counts.putAll(series(records));
            marked |= isMarked(records);
        }
        for (ModelSpan span : all) {
            // Metrics end at the current time.
            if (span.start.getEpochSecond() >= nowSecond && span.state != State.UNSENT) {
                Response trace = api.get("/api/v2/traces/" + span.trace.id);
                marked |= isMarked(trace);
                counts.put(span.value, trace.body().contains(span.value) ? 1.0 : 0);
            }
        }
        for (ModelSpan span : all) {
            checkCount(span, counts.getOrDefault(span.value, 0.0), marked);
            counts.remove(span.value);
        }
        require(counts.isEmpty(), "unknown spans", counts);
        isListed = !marked;
        return this;
    }

    private void checkCount(ModelSpan span, double count, boolean marked) {
        require(count <= (marked ? span.copies : 1), "doubled", "%.0f of %s", count, span);
        require(count == 0 || !oracle.mustBeHidden(span), "not hidden", span);
        require(count > 0 || marked || !oracle.mustBeVisible(span), "lost", span);
        if (count > 0) {
            visible.add(span);
        }
        if (count > 0 && span.state == State.QUEUED) {
            span.state = State.STORED;
            span.latestArrival = Instant.ofEpochSecond(nowSecond);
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
                    .limit(isListed ? Math.min(kinds, checks.size()) : 0)
                    .forEach(kind -> checks.get(kind).run());
        } catch (AssertionError e) {
            // A query can make a frontend refresh its block list, and so hide an expired span.
            Set<ModelSpan> before = Set.copyOf(visible);
            visible.clear();
            if (!list().isListed || visible.equals(before)) {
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
        if (isPartial(response) && query.contains("scan_traces")) {
            coverage.add("sampled charts");
        }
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
        List<String> expected = newestFirst(filter).stream().limit(limit).toList();
        same("search", response, ids(response), expected);
    }

    private void pages() {
        Filter filter = FILTERS.get(random.nextInt(FILTERS.size()));
        List<String> expected = newestFirst(filter);
        String query = filter.query + hint();
        List<String> found = new ArrayList<>();
        Response response = null;
        for (String page = "first"; !page.isEmpty(); ) {
            response = search(query, "limit", 3 + expected.size() / 4, "page", page);
            if (isMarked(response)) {
                return;
            }
            found.addAll(ids(response));
            page = response.json().path("nextPage").asText();
        }
        same("pages", response, found, expected);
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
                    trace,
                    sorted(shown),
                    values(span.trace.spans, lingers.or(visible::contains)));
            Response found = search("{ span.value = \"%s\" }".formatted(span.value));
            List<String> expected = isVisibleSpan(span) ? List.of(span.trace.id) : List.of();
            same("search for a value", found, ids(found), expected);
        }
    }

    private void tagValues() {
        Response response =
                api.get("/api/v2/search/tag/span.value/values", "start", 1, "end", farEnd());
        same(
                "tag values",
                response,
                sorted(response.json().path("tagValues").findValuesAsText("value")),
                values(all, this::isVisibleSpan));
    }

    /** The top span of a fragment can count as a request, if its root is missing or far away. */
    private void requests() {
        long start = someStart();
        Response response = api.get("/api/requests", "start", start, "end", nowSecond - 1);
        List<ModelSpan> roots = spans(start, nowSecond, span -> span.parent == null);
        int orphans =
                spans(start, nowSecond, s -> s.trace.isScattered || !isVisible(s.trace.root()))
                        .size();
        double count = response.json().path("requests").asDouble();
        double extra = Math.clamp(count - roots.size(), 0, orphans);
        compare("requests", response, count - extra, roots);
    }

    private void errors() {
        Response response = api.get("/api/errors", "start", someStart(), "end", nowSecond);
        Set<String> shown = visible.stream().map(span -> span.value).collect(toSet());
        for (String value : StoredValues.valuesIn(response.json().toString())) {
            require(shown.contains(value), "error groups", "%s is hidden: %s", value, response);
        }
    }

    // ---- expected results ----

    private boolean isVisibleSpan(ModelSpan span) {
        return visible.contains(span) && !span.isLogRecord;
    }

    private List<ModelSpan> spans(long startSecond, long endSecond, Predicate<ModelSpan> filter) {
        return all.stream()
                .filter(span -> span.start.getEpochSecond() >= startSecond)
                .filter(span -> span.start.getEpochSecond() < endSecond)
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
        while (true) {
            long start = nowSecond - 1 - random.nextInt(random.nextBoolean() ? HOUR : 120 * HOUR);
            if (!hasEarlyArrival(start, nowSecond)) {
                return start;
            }
        }
    }

    /** A span from a clock that is ahead is found only if the range also includes its arrival. */
    private boolean hasEarlyArrival(long start, long end) {
        return spans(start, end, span -> span.service.equals("phone")).stream()
                .anyMatch(span -> span.earliestArrival.getEpochSecond() < start);
    }

    // ---- requests and responses ----

    private long farEnd() {
        return nowSecond + 24 * HOUR;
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

    private static boolean isPartial(Response response) {
        return !response.partial().isEmpty()
                || response.json().has("message")
                || !response.json().path("warnings").isEmpty();
    }

    private boolean isMarked(Response response) {
        require(!isAtRest || !isPartial(response), "marked at rest", response);
        return isPartial(response);
    }

    private void same(String what, Response response, List<String> found, List<String> expected) {
        if (!isMarked(response) && !found.equals(expected)) {
            require(
                    false,
                    what,
                    "extra %s, missing %s; found %s, expected %s; %s",
                    found.stream().filter(x -> !expected.contains(x)).toList(),
                    expected.stream().filter(x -> !found.contains(x)).toList(),
                    found,
                    expected,
                    response.request());
        }
    }

    /** An estimate must be close. A partial count may lack spans, or have Tempo 2's copies. */
    private void compare(String what, Response response, double count, List<ModelSpan> expected) {
        double least = expected.size();
        double most = least;
        boolean isSample = response.request().contains("scan_traces") && isPartial(response);
        if (isSample || !response.json().path("estimated").isEmpty()) {
            least = Math.floor(least * (1 - TOLERANCE));
            most = Math.ceil(copies(expected) * (1 + TOLERANCE));
        }
        if (!isSample && isMarked(response)) {
            least = 0;
            most = Math.max(most, copies(expected));
        }
        require(
                least <= count && count <= most,
                what,
                "%.1f, expected %d; %s",
                count,
                expected.size(),
                response);
    }

    private static int copies(List<ModelSpan> spans) {
        return spans.stream().mapToInt(span -> span.copies).sum();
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
