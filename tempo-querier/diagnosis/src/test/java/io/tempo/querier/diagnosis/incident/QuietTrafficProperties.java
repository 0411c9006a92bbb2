package io.tempo.querier.diagnosis.incident;

import static io.tempo.querier.diagnosis.incident.GeneratedSeries.DAY;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.HOUR;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.MINUTE;
import static io.tempo.querier.diagnosis.incident.GeneratedSeries.ZERO;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Seeds;
import io.tempo.querier.diagnosis.incident.RandomRoute.Durations;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntToDoubleFunction;

/**
 * Traffic without a fault sends no alert. Each simulated service has long-tailed durations that
 * never change, a daily rhythm, rare failures, and routes that appear, vanish or become popular.
 */
class QuietTrafficProperties {

    private static final int DAYS_OF_SERVICE = 2;
    private static final int END = DAYS_OF_SERVICE * DAY;
    private static final double LEAST_RATE = 1.0 / HOUR;
    private static final double MOST_RATE = 300;

    @Test
    void tenDaysWithoutAFaultSendNoAlert() throws Exception {
        assertThat(alertsIn(10)).isEmpty();
    }

    @Test
    @FullSuite
    void twoHundredDaysWithoutAFaultSendNoAlert() throws Exception {
        assertThat(alertsIn(200)).isEmpty();
    }

    private static List<String> alertsIn(int days) throws Exception {
        SplittableRandom random = new SplittableRandom(Seeds.ofRun());
        int count = days / DAYS_OF_SERVICE;
        List<Callable<List<String>>> services = new ArrayList<>();
        for (int service = 0; service < count; service++) {
            double rate = LEAST_RATE * Math.pow(MOST_RATE / LEAST_RATE, service / (count - 1.0));
            SplittableRandom own = random.split();
            services.add(() -> alertsOfService(rate, own));
        }
        List<String> alerts = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(2)) {
            for (Future<List<String>> ofService : threads.invokeAll(services)) {
                alerts.addAll(ofService.get());
            }
        }
        return alerts;
    }

    private static List<String> alertsOfService(double rate, SplittableRandom random)
            throws InterruptedException {
        double failing = random.nextBoolean() ? 0 : logUniform(random, 0.0001, 0.01);
        GeneratedSeries series = new GeneratedSeries();
        series.add(
                new RandomRoute("GET /", random)
                        .serve(0, END, daily(rate), durations(random), failing));
        List<Integer> changes = new ArrayList<>();
        for (int route = 0; route < 2 * DAYS_OF_SERVICE; route++) {
            int from = 10 * random.nextInt(HOUR / 10, (END - HOUR) / 10);
            int to = Math.min(END, from + 10 * random.nextInt(HOUR / 20, 8 * HOUR / 10));
            IntToDoubleFunction peak =
                    daily(Math.clamp(rate * logUniform(random, 0.05, 20), LEAST_RATE, MOST_RATE));
            // Half of the routes are new. The others have had a hundredth of their traffic.
            double before = route % 2 == 0 ? 0 : 0.01;
            // A service that suddenly loses most of its traffic has a silence, so busy routes fade.
            double fading = peak.applyAsDouble(0) > daily(rate).applyAsDouble(0) ? HOUR : 1;
            IntToDoubleFunction perSecond =
                    second ->
                            peak.applyAsDouble(second)
                                    * (second < from
                                            ? before
                                            : Math.exp(Math.min(0, to - second) / fading));
            series.add(
                    new RandomRoute("GET /" + route, random)
                            .serve(
                                    Math.max(0, from - 2 * HOUR),
                                    Math.min(END, to + 5 * (int) fading),
                                    perSecond,
                                    durations(random),
                                    failing));
            changes.add(from);
        }
        List<RatedIncident> found = new ArrayList<>();
        for (int start = 0; start < END; start += 6 * HOUR) {
            found.addAll(series.between(start, start + 6 * HOUR));
        }
        // An alert is sent on what is known at the time, which later requests may refute.
        for (int change : changes) {
            found.addAll(series.between(change, change + 10 * random.nextInt(20, 4 * MINUTE)));
        }
        Map<Long, String> byHour = new TreeMap<>();
        for (RatedIncident one : found) {
            if (one.severity() != Severity.MINOR) {
                long start = one.first().start() - ZERO;
                byHour.put(
                        start / HOUR,
                        "%s of %s at %d s, with %.4f requests per second"
                                .formatted(
                                        one.rating().anomaly().kind(),
                                        one.rating().anomaly().buckets().keySet().stream()
                                                .map(RouteSeriesKey::route)
                                                .toList(),
                                        start,
                                        rate));
            }
        }
        return List.copyOf(byHour.values());
    }

    private static IntToDoubleFunction daily(double highest) {
        return second -> highest * (0.6 + 0.4 * Math.sin(2 * Math.PI * second / DAY));
    }

    private static Durations durations(SplittableRandom random) {
        return new Durations(
                logUniform(random, 5, 2000),
                random.nextDouble(0.2, 1.5),
                random.nextInt(3) == 0 ? random.nextDouble(0.2) : 0);
    }

    private static double logUniform(SplittableRandom random, double least, double most) {
        return least * Math.pow(most / least, random.nextDouble());
    }
}
