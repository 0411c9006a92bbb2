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
import java.util.function.DoubleSupplier;

/**
 * Opens the pages of the server's own web UI, and prints how long each takes: from its first
 * request to its last response, and for <i>Changes</i> also until its findings are visible.
 *
 * @param firstSecond when the marketplace began
 * @param showsRequests whether to print every request too
 */
record MarketPages(
        ServerApi api,
        Marketplace market,
        FleetSender sender,
        long firstSecond,
        DoubleSupplier cpuSeconds,
        boolean showsRequests) {

    private static final List<String> PAGES =
            List.of("Search", "Errors", "Changes", "Explore", "Map");
    private static final String SERVICE_PAGE = "Service";
    private static final String WHO_IS_AFFECTED = "Who is affected";

    /** Opens each page on the last few seconds, so that the server's code is compiled. */
    void warmUp() throws IOException, InterruptedException {
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            for (String page : PAGES) {
                open(browser, page, MarketFilter.NONE, MarketQuestions.STEP);
            }
        }
    }

    /**
     * Opens each page with each filter, and then a service's page, on the last so many seconds.
     * Returns how many were wrong.
     */
    int measure(long seconds) throws IOException, InterruptedException {
        int faults = 0;
        System.out.printf("%-32s      s    CPU  requests%n", "");
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            for (MarketFilter filter : MarketFilter.values()) {
                for (String page : PAGES) {
                    double cpu = cpuSeconds.getAsDouble();
                    List<Exchange> opened = open(browser, page, filter, seconds);
                    faults += report(page, filter, opened, cpu);
                    browser.findingsShown()
                            .ifPresent(
                                    at ->
                                            System.out.printf(
                                                    "%-32s %6.2f%n",
                                                    "  its findings", at - beginOf(opened)));
                    if (page.equals("Errors")) {
                        cpu = cpuSeconds.getAsDouble();
                        List<Exchange> asked = browser.click(".error-groups button[aria-expanded]");
                        faults += asked.isEmpty() ? 0 : report(WHO_IS_AFFECTED, filter, asked, cpu);
                    }
                    browser.leave();
                }
            }
            double cpu = cpuSeconds.getAsDouble();
            List<Exchange> opened = open(browser, SERVICE_PAGE, MarketFilter.NONE, seconds);
            faults += report(SERVICE_PAGE, MarketFilter.SERVICE, opened, cpu);
        }
        return faults;
    }

    private List<Exchange> open(
            HeadlessBrowser browser, String page, MarketFilter filter, long seconds)
            throws IOException, InterruptedException {
        long now = Instant.now().getEpochSecond();
        sender.awaitSent(now);
        // All roots until then have arrived, however long the sender took to catch up.
        Instant end = Instant.ofEpochSecond(now - LiveIncident.EXPORT_SECONDS);
        long since = Math.min(seconds, end.getEpochSecond() - firstSecond);
        String view =
                "?tenant=%s&p=%s&since=%ds"
                        .formatted(DaysOfTraces.TENANT, page.toLowerCase(Locale.ROOT), since);
        if (page.equals(SERVICE_PAGE)) {
            view += "&service=" + Marketplace.SERVICE;
        }
        String query = URLEncoder.encode(filter.query, StandardCharsets.UTF_8);
        return browser.open(
                api.address("/ui/" + view + (query.isEmpty() ? "" : "&q=" + query)), end);
    }

    private static double beginOf(List<Exchange> asked) {
        return asked.stream().mapToDouble(Exchange::began).min().orElse(0);
    }

    private int report(String page, MarketFilter filter, List<Exchange> asked, double cpuBefore) {
        double cpu = cpuSeconds.getAsDouble() - cpuBefore;
        double began = beginOf(asked);
        double ended = asked.stream().mapToDouble(Exchange::ended).max().orElse(0);
        String verdict;
        int faults = 0;
        try {
            MarketQuestions.require(!asked.isEmpty(), "the page has asked nothing");
            verdict = new PageCheck(market, filter).check(asked);
        } catch (IOException | MarketQuestions.WrongAnswerException e) {
            verdict = e.getMessage();
            faults = 1;
        }
        System.out.printf(
                "%-32s %6.2f %6.2f  %8d  %s%n",
                page + ", " + filter.label, ended - began, cpu, asked.size(), verdict);
        if (showsRequests) {
            asked.stream()
                    .sorted(Comparator.comparingDouble(Exchange::ended))
                    .forEach(
                            one ->
                                    System.out.printf(
                                            "    %6.2f to %6.2f  %s%n",
                                            one.began() - began,
                                            one.ended() - began,
                                            URLDecoder.decode(
                                                    one.uri()
                                                            .toString()
                                                            .replaceFirst("^.*?//[^/]*", ""),
                                                    StandardCharsets.UTF_8)));
        }
        return faults;
    }
}
