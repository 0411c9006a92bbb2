package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import static java.util.stream.Collectors.groupingBy;

import io.tempo.browser.RandomOutage.Request;
import io.tempo.browser.RandomTraffic.Known;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.Seeds;

import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.File;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Visits the pages of {@link RandomTraffic} with and without a filter, and follows links that show
 * a count. Each count, the result of its link and the truth must be equal. {@code
 * -Dfigures.seeds=10 -Dtest.seed=random} tries other traffic, and follows all links. The page of an
 * incident, with its report and downloads, is checked against a {@link RandomOutage}.
 */
@ExtendWith(ShopInBrowser.class)
class FiguresTest {

    private static final Long SEEDS = Long.getLong("figures.seeds");

    /** Each link is a search, so the default run follows only one in so many. */
    private static final int LINKS_PER_SEARCH = SEEDS == null ? 8 : 1;

    private static final Pattern FIGURE = Pattern.compile("(about )?([\\d,]+)");
    private static final Pattern TRACE_ID = Pattern.compile("\\bid=(\\p{XDigit}{32})");
    private static final String NUMBER = "((?:about )?[\\d,]+)";

    /** A text of the query field, the spans that it selects, and the traces that it leaves out. */
    private record Filter(String text, Predicate<Known> spans, Predicate<Known> excluded) {
        Filter(String text, Predicate<Known> spans) {
            this(text, spans, _ -> false);
        }
    }

    private static final List<Filter> FILTERS =
            List.of(
                    new Filter("gift", one -> one.attributes.containsValue("gift")),
                    new Filter("service=web", one -> one.service.equals("web")),
                    new Filter("http.route=/cart", one -> one.attributes.containsValue("/cart")),
                    new Filter("tags=b", one -> one.tags.contains("b")),
                    new Filter("error=true", Known::hasFailed),
                    new Filter(
                            "-gift service=stock",
                            one -> one.service.equals("stock"),
                            one -> one.attributes.containsValue("gift")));

    private final long start = Instant.now().getEpochSecond() - 3 * RandomTraffic.SECONDS;

    /** The summary of each search that a link has opened. */
    private final Map<String, String> summaries = new HashMap<>();

    private Random random;
    private Browser browser;
    private RandomTraffic traffic;

    /** A cell of a table, with the address of its first link or "". */
    private record Cell(String text, String link) {}

    static LongStream seeds() {
        return LongStream.range(0, SEEDS == null ? 2 : SEEDS).map(i -> Seeds.ofRun() + i);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void eachCountEqualsItsLinkAndTheTruth(long seed, Browser shared, @TempDir Path data)
            throws Exception {
        browser = shared;
        random = new Random(seed);
        traffic = new RandomTraffic(seed, start);
        String[] quickBlocks = {
            "  max_block_duration: 200ms", "  max_trace_idle: 100ms", "  flush_check_period: 100ms"
        };
        try (RunningTempo tempo = new RunningTempo(data, quickBlocks)) {
            tempo.send(traffic.wave(0));
            Eventually.value("a block is stored", () -> hasBlock(data), Boolean::booleanValue);
            tempo.send(traffic.wave(1));
            try (var _ = browser.visit(tempo.address("/ui/" + address("explore", "")))) {
                check(new Filter("", _ -> true));
                check(FILTERS.get(Math.floorMod(seed / 2 + 3 * seed, FILTERS.size())));
            }
        }
    }

    static LongStream seedsOfIncidents() {
        return seeds().limit(SEEDS == null ? 1 : SEEDS);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seedsOfIncidents")
    void eachLinkAndDownloadOfAnIncidentHasItsTraces(long seed, Browser shared, @TempDir Path data)
            throws Exception {
        browser = shared;
        random = new Random(seed);
        RandomOutage outage = new RandomOutage(seed, Instant.now().getEpochSecond());
        try (RunningTempo tempo = new RunningTempo(data)) {
            tempo.send(outage.spans());
            try (var _ = browser.visit(tempo.address("/ui/?p=incidents"))) {
                browser.saveIn(data);
                browser.click(".incident", "production");
                checkIncident(outage, data);
            }
        }
    }

    private void checkIncident(RandomOutage outage, Path downloads) throws IOException {
        List<String> failed = outage.inProduction(Request::hasFailed);
        List<String> affected = outage.inProduction(one -> one.errors() > 0);
        browser.see(".incident-page header", failed.size() + " requests failed");
        browser.see(".impact .differences a", RandomOutage.CUSTOMERS.getFirst());
        browser.see(".own-traces .found", "");
        assertThat(traceIdsIn(browser.links(".found > li").toString()))
                .isNotEmpty()
                .isSubsetOf(affected);

        browser.click("button", "Download report");
        String id = part(browser.address(), "incident=([^&]+)");
        String report =
                Files.readString(browser.saved(downloads.resolve("incident-" + id + ".html")));
        assertThat(traceIdsIn(report)).hasSizeGreaterThan(2).isSubsetOf(affected);
        assertThat(report).contains(RandomOutage.CUSTOMERS);

        List<Cell> links =
                cells(".incident-page :has(> a)").stream()
                        .flatMap(List::stream)
                        .filter(cell -> cell.link.startsWith("?"))
                        .distinct()
                        .toList();
        String customer = RandomOutage.CUSTOMERS.get(random.nextInt(RandomOutage.CUSTOMERS.size()));
        assertThat(links)
                .extracting(Cell::text)
                .contains(customer, "Search all", "What else differs");
        for (Cell link : links) {
            if (link.link.contains("p=")) {
                if (SEEDS != null || link.text.equals("What else differs")) {
                    checkOpens(link, affected);
                }
            } else if (SEEDS != null || link.text.equals(customer)) {
                Predicate<Request> isMeant =
                        link.text.startsWith("org_") || link.text.startsWith("web ")
                                ? one ->
                                        link.text.equals(one.customer())
                                                || link.text.endsWith(one.route())
                                : _ -> true;
                checkTraces(link, outage.inProduction(isMeant), failed, affected, downloads);
            }
        }
    }

    private void checkOpens(Cell link, List<String> affected) {
        assertThat(traceIdsIn(link.link)).isSubsetOf(affected);
        go(link.link, ".waterfall, .sides, .error-groups, .neighbours, .problem");
        assertThat(browser.rows("main").toString()).as(link.link).doesNotContain("parse error");
        assertThat(browser.count(".problem")).as(link.link).isZero();
    }

    /** A search and its CSV have all failed requests among some, and none without the error. */
    private void checkTraces(
            Cell link,
            List<String> among,
            List<String> failed,
            List<String> affected,
            Path downloads)
            throws IOException {
        go(link.link, ".found, .nothing, .problem");
        List<String> listed = traceIdsIn(browser.links(".found > li").toString());
        assertThat(listed)
                .as(link.link)
                .isSubsetOf(among)
                .isSubsetOf(affected)
                .containsAll(failed.stream().filter(among::contains).toList());
        browser.click(".summary button", "CSV");
        Path file = browser.saved(downloads.resolve("traces.csv"));
        assertThat(Files.readAllLines(file).stream().skip(1).map(row -> part(row, "^'?(\\w+)")))
                .containsExactlyElementsOf(listed);
        Files.delete(file);
    }

    private static List<String> traceIdsIn(String links) {
        return TRACE_ID.matcher(links).results().map(id -> id.group(1)).distinct().toList();
    }

    private static boolean hasBlock(Path data) {
        File[] blocks = data.resolve("blocks/single-tenant").toFile().listFiles();
        return blocks != null
                && Stream.of(blocks).anyMatch(block -> new File(block, "meta.json").exists());
    }

    private void check(Filter filter) {
        Predicate<Known> spans = filter.spans.and(traffic.inTracesWith(filter.excluded).negate());
        Predicate<Known> traces = traffic.inTracesWith(spans);
        // A filter on the array chooses among its values.
        checkGroups(
                address("explore", filter.text) + "&by=span.tags",
                spans,
                filter.text.equals("tags=b") ? _ -> List.of("b") : FiguresTest::tagsOf);
        checkGroups(
                address("explore", filter.text) + "&by=resource.service.name",
                spans,
                one -> List.of(one.service));
        checkRequests(filter, traces.and(Known::isRoot));
        checkErrors(filter, traces);
        checkMap(filter, traces);
    }

    private static List<String> tagsOf(Known span) {
        return !span.tags.isEmpty() ? span.tags : List.of(span.hasEmptyTags ? "[]" : "without");
    }

    private void checkRequests(Filter filter, Predicate<Known> roots) {
        Predicate<Known> failed = roots.and(Known::hasFailed);
        String summary = summaryOf(address("search", filter.text));
        checkFigure(part(summary, NUMBER + " requests?"), roots);
        checkFigure(part(summary, NUMBER + " failed of"), failed);
        for (List<Cell> row : cells(".summary b:has(a)")) {
            checkFigure(part(summaryOf(row.getFirst().link), NUMBER + " requests?"), failed);
        }
    }

    private void checkErrors(Filter filter, Predicate<Known> traces) {
        go(address("errors", filter.text), ".error-groups, .nothing");
        for (List<Cell> group : cells(".error-groups > li")) {
            String title = group.getFirst().text;
            Predicate<Known> origins =
                    one ->
                            one.hasFailed()
                                    && title.contains(one.span.getStatus().getMessage())
                                    && title.contains(
                                            one.attributes.getOrDefault("db.query.text", ""));
            Predicate<Known> roots = traces.and(traffic.inTracesWith(origins)).and(Known::isRoot);
            checkFigure(group.get(1).text, roots);
            if (followsLink()) {
                checkFigure(part(summaryOf(group.get(1).link), NUMBER + " requests?"), roots);
            }
        }
    }

    private void checkMap(Filter filter, Predicate<Known> traces) {
        go(address("map", filter.text), ".calls");
        List<List<Cell>> rows = cells(".calls tbody tr");
        Map<String, String> pages = new LinkedHashMap<>();
        rows.forEach(row -> row.subList(0, 2).forEach(end -> pages.put(end.text, end.link)));
        checkCalls(rows, traces);
        pages.remove(RandomTraffic.BROKER);
        pages.forEach((node, link) -> {
            if (node.equals(RandomTraffic.DATABASE)) {
                checkGroups(
                        link,
                        traces.and(one -> one.call.contains(node)),
                        one -> List.of(one.service + one.attributes.get("db.query.text")));
            } else {
                checkService(node, link, traces);
            }
        });
    }

    private void checkService(String service, String link, Predicate<Known> traces) {
        go(link, ".neighbours");
        Cell self = new Cell(service, "");
        Stream<List<Cell>> callers =
                cells(".neighbours section:first-child tbody tr").stream()
                        .map(row -> List.of(row.get(0), self, row.get(1), row.get(2)));
        Stream<List<Cell>> dependencies =
                cells(".neighbours section:last-child tbody tr").stream()
                        .map(row -> List.of(self, row.get(0), row.get(1), row.get(2)));
        List<List<Cell>> queries = cells(".queries tbody tr");
        Predicate<Known> own = traces.and(one -> one.service.equals(service));
        checkGroups(own, one -> List.of(one.span.getName()));
        checkCalls(
                Stream.concat(callers, dependencies).toList(),
                traces.and(one -> one.call.contains(service)));
        checkRows(
                queries,
                own.and(one -> one.call.contains(RandomTraffic.DATABASE)),
                one -> List.of(one.attributes.get("db.query.text")));
    }

    /** Checks rows of a caller, a callee, the calls and the failed ones. */
    private void checkCalls(List<List<Cell>> rows, Predicate<Known> among) {
        assertThat(rows.stream().map(row -> List.of(row.get(0).text, row.get(1).text)))
                .containsExactlyInAnyOrderElementsOf(
                        traffic.where(among.and(one -> !one.call.isEmpty())).stream()
                                .collect(groupingBy(one -> one.call))
                                .keySet());
        for (List<Cell> row : rows) {
            List<String> ends = List.of(row.get(0).text, row.get(1).text);
            Predicate<Known> calls = among.and(one -> one.call.equals(ends));
            if (ends.contains(RandomTraffic.BROKER)) {
                assertThat(row.get(2).text).isEqualTo("not known");
                assertThat(row.get(3).text).doesNotContain("%");
            } else {
                checkCount(row.get(2), calls);
                if (row.size() > 4 && followsLink()) {
                    checkQuantile(row.get(4), 0.95, calls);
                }
            }
            checkCount(row.get(3), calls.and(Known::hasFailed));
        }
    }

    private void checkGroups(
            String address, Predicate<Known> spans, Function<Known, List<String>> names) {
        go(address, ".groups tbody, .nothing");
        checkGroups(spans, names);
    }

    /** Checks the totals and the table of the open page, which says if it counts all spans. */
    private void checkGroups(Predicate<Known> spans, Function<Known, List<String>> names) {
        boolean areAll = cells(".chart:first-child").getFirst().getFirst().text.contains("Spans");
        Predicate<Known> counted = areAll ? spans : spans.and(Known::isRequest);
        List<List<Cell>> totals = cells(".legend b:not(.total):has(a)");
        List<List<Cell>> quantiles = cells(".legend .total:has(a)");
        checkRows(cells(".groups:not(.queries) tbody tr"), counted, names);
        if (!quantiles.isEmpty() && followsLink()) {
            checkQuantile(quantiles.getFirst().getFirst(), 0.5, counted);
        }
        if (!totals.isEmpty()) {
            checkCount(totals.getFirst().getFirst(), counted);
            checkCount(totals.getLast().getFirst(), counted.and(Known::hasFailed));
        }
    }

    /** Checks rows of a name, the spans, the failed ones, p50, p95 and p99. */
    private void checkRows(
            List<List<Cell>> rows, Predicate<Known> among, Function<Known, List<String>> names) {
        assertThat(rows.stream().map(row -> row.getFirst().text))
                .containsExactlyInAnyOrderElementsOf(
                        traffic.where(among).stream()
                                .flatMap(one -> names.apply(one).stream())
                                .distinct()
                                .toList());
        for (List<Cell> row : rows) {
            Predicate<Known> own = among.and(one -> names.apply(one).contains(row.getFirst().text));
            checkCount(row.get(1), own);
            checkCount(row.get(2), own.and(Known::hasFailed));
        }
        if (!rows.isEmpty() && followsLink()) {
            List<Cell> row = rows.getFirst();
            checkQuantile(
                    row.get(5),
                    0.99,
                    among.and(one -> names.apply(one).contains(row.getFirst().text)));
        }
    }

    /** The link finds the spans from a quantile on, and none that is clearly faster than these. */
    private void checkQuantile(Cell cell, double quantile, Predicate<Known> own) {
        long[] nanos =
                traffic.where(own).stream()
                        .flatMapToLong(one -> LongStream.generate(one::nanos).limit(one.weight))
                        .sorted()
                        .toArray();
        long least = nanos[(int) Math.ceil(quantile * nanos.length) - 1];
        assertThat(numberIn(part(summaryOf(cell.link), NUMBER + " spans? match")))
                .as(cell.link)
                .isBetween(
                        weightOf(own.and(one -> one.nanos() >= least)),
                        weightOf(own.and(one -> one.nanos() >= least * 95 / 100)));
    }

    private void checkCount(Cell cell, Predicate<Known> spans) {
        checkFigure(cell.text, spans);
        if (weightOf(spans) > 0) {
            assertThat(cell.link).as("the link of %s", cell.text).isNotEmpty();
            if (followsLink()) {
                checkFigure(part(summaryOf(cell.link), NUMBER + " spans? match"), spans);
            }
        }
    }

    private boolean followsLink() {
        return random.nextInt(LINKS_PER_SEARCH) == 0;
    }

    /** An estimate is rounded to the digits that are known. */
    private void checkFigure(String text, Predicate<Known> spans) {
        long truth = weightOf(spans);
        assertThat(numberIn(text))
                .as(() -> text + " at or before " + browser.address())
                .isCloseTo(truth, within(text.startsWith("about") ? truth / 20 : 0));
    }

    private long weightOf(Predicate<Known> spans) {
        return traffic.where(spans).stream().mapToLong(one -> one.weight).sum();
    }

    private static long numberIn(String text) {
        Matcher figure = FIGURE.matcher(text);
        assertThat(figure.lookingAt()).as("%s begins with a number", text).isTrue();
        return Long.parseLong(figure.group(2).replace(",", ""));
    }

    /** The first group of a pattern in a text; "0" if there is none. */
    private static String part(String text, String pattern) {
        Matcher found = Pattern.compile(pattern).matcher(text);
        return found.find() ? found.group(1) : "0";
    }

    private String summaryOf(String address) {
        // What the user had chosen does not change the result.
        return summaries.computeIfAbsent(
                address.replaceAll("&(ownq|typed)=[^&]*", ""),
                _ -> {
                    go(address, ".summary, .nothing");
                    return browser.see(".summary p, .nothing", "").getText();
                });
    }

    /** Goes to an address as a link does, without loading the page again. */
    private void go(String address, String awaited) {
        browser.follow(address);
        browser.see(awaited, "");
        browser.awaitIdle();
    }

    private List<List<Cell>> cells(String rows) {
        return browser.links(rows).stream()
                .map(row -> row.stream().map(one -> new Cell(one.get(0), one.get(1))).toList())
                .toList();
    }

    private String address(String page, String query) {
        return "?p=%s&start=%d&end=%d&q=%s"
                .formatted(
                        page,
                        start,
                        start + RandomTraffic.SECONDS,
                        URLEncoder.encode(query, StandardCharsets.UTF_8));
    }
}
