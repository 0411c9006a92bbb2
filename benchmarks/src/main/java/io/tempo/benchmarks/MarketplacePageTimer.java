package io.tempo.benchmarks;

import io.tempo.benchmarks.HeadlessBrowser.Exchange;

import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.function.DoubleSupplier;

/**
 * Opens the pages of the server's own web UI, and prints how long each takes: from its first
 * request until its main content appears, and until its last response.
 *
 * @param firstSecond when the marketplace began
 * @param showsRequests whether to print every request too
 */
record MarketplacePageTimer(
        BenchmarkApiClient api,
        MarketplaceTraffic market,
        FleetSender sender,
        long firstSecond,
        DoubleSupplier cpuSeconds,
        boolean showsRequests) {

    private static final List<String> PAGES =
            List.of("Search", "Errors", "Changes", "Explore", "Map");
    private static final String SERVICE_PAGE = "Service";
    private static final String WHO_IS_AFFECTED = "Who is affected";

    /** By page, the CSS selector of its main content. */
    private static final Map<String, String> CONTENT =
            Map.ofEntries(
                    Map.entry("Search", ".found li"),
                    Map.entry("Errors", ".error-groups"),
                    Map.entry(WHO_IS_AFFECTED, ".impact"),
                    Map.entry("Changes", ".verdicts"),
                    Map.entry("Explore", ".groups tbody tr"),
                    Map.entry("Map", ".calls"),
                    Map.entry(SERVICE_PAGE, ".groups:not(.queries) tbody tr"));

    private static final String EMPTY_RESULT = ".nothing";

    /** Opens each page on the last few seconds, so that the server's code is compiled. */
    void warmUp() throws IOException, InterruptedException {
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            for (String page : PAGES) {
                open(browser, page, MarketplaceFilter.NONE, MarketplaceQueries.STEP);
            }
        }
    }

    /**
     * Opens each page with each filter, and then a service's page, on the last so many seconds.
     * Returns how many were wrong.
     */
    int measure(long seconds) throws IOException, InterruptedException {
        int faults = 0;
        System.out.printf("%-32s content   last    CPU  requests%n", "seconds until");
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            for (MarketplaceFilter filter : MarketplaceFilter.values()) {
                for (String page : PAGES) {
                    double cpu = cpuSeconds.getAsDouble();
                    List<Exchange> opened = open(browser, page, filter, seconds);
                    faults += report(browser, page, filter, opened, cpu);
                    if (page.equals("Errors")) {
                        cpu = cpuSeconds.getAsDouble();
                        List<Exchange> asked =
                                browser.click(
                                        ".error-groups button[aria-expanded]",
                                        CONTENT.get(WHO_IS_AFFECTED));
                        faults +=
                                asked.isEmpty()
                                        ? 0
                                        : report(browser, WHO_IS_AFFECTED, filter, asked, cpu);
                    }
                    browser.leave();
                }
            }
            double cpu = cpuSeconds.getAsDouble();
            List<Exchange> opened = open(browser, SERVICE_PAGE, MarketplaceFilter.NONE, seconds);
            faults += report(browser, SERVICE_PAGE, MarketplaceFilter.SERVICE, opened, cpu);
        }
        return faults;
    }

    private List<Exchange> open(
            HeadlessBrowser browser, String page, MarketplaceFilter filter, long seconds)
            throws IOException, InterruptedException {
        long now = Instant.now().getEpochSecond();
        sender.awaitSent(now);
        // All roots until then have arrived, however long the sender took to catch up.
        Instant end = Instant.ofEpochSecond(now - LiveIncidentBenchmark.EXPORT_SECONDS);
        long since = Math.min(seconds, end.getEpochSecond() - firstSecond);
        String view =
                "?tenant=%s&p=%s&since=%ds"
                        .formatted(MultiDayBlocks.TENANT, page.toLowerCase(Locale.ROOT), since);
        if (page.equals(SERVICE_PAGE)) {
            view += "&service=" + MarketplaceTraffic.SERVICE;
        }
        String query = URLEncoder.encode(filter.query, StandardCharsets.UTF_8);
        return browser.open(
                api.address("/ui/" + view + (query.isEmpty() ? "" : "&q=" + query)),
                end,
                CONTENT.get(page) + ", " + EMPTY_RESULT);
    }

    private int report(
            HeadlessBrowser browser,
            String page,
            MarketplaceFilter filter,
            List<Exchange> asked,
            double cpuBefore)
            throws IOException, InterruptedException {
        double cpu = cpuSeconds.getAsDouble() - cpuBefore;
        OptionalDouble shown = browser.contentShown();
        double began = asked.stream().mapToDouble(Exchange::began).min().orElse(0);
        double ended = asked.stream().mapToDouble(Exchange::ended).max().orElse(0);
        String verdict;
        int faults = 0;
        try {
            MarketplaceQueries.require(!asked.isEmpty(), "the page has asked nothing");
            verdict = new PageResultChecker(market, filter).check(asked);
            MarketplaceQueries.require(shown.isPresent(), "the main content has not appeared");
        } catch (IOException | MarketplaceQueries.WrongAnswerException e) {
            verdict = e.getMessage();
            faults = 1;
        }
        System.out.printf(
                "%-32s %7.2f %6.2f %6.2f  %8d  %s%n",
                page + ", " + filter.label,
                shown.orElse(Double.NaN) - began,
                ended - began,
                cpu,
                asked.size(),
                verdict);
        if (showsRequests) {
            asked.stream()
                    .sorted(Comparator.comparingDouble(Exchange::ended))
                    .forEach(one ->
                            System.out.printf(
                                    "    %6.2f to %6.2f  %s%n",
                                    one.began() - began,
                                    one.ended() - began,
                                    URLDecoder.decode(
                                            one.uri().toString().replaceFirst("^.*?//[^/]*", ""),
                                            StandardCharsets.UTF_8)));
        }
        return faults;
    }
}
