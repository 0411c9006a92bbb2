package io.tempo.core.facts;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.columns.SpanTable;
import io.tempo.core.counts.CountKey;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.UnaryOperator;

class RouteSeriesTest {
    private static final RouteSeriesKey FREQUENT =
            RouteSeriesKey.of("cart", "GET /cart", RouteSeriesKey.Kind.REQUESTS);
    private static final int ROOM_FOR_ALL = 100_000;

    private final Random random = new Random(Seeds.ofRun());

    @ParameterizedTest
    @ValueSource(ints = {ROOM_FOR_ALL, 20_000, 2_000, 1})
    void aSumKeepsItsTotalsAndItsFrequentNamesWithinAnyLimit(int maxCells) {
        List<RouteSeries> terms = List.of(randomSeries(), randomSeries(), randomSeries());

        RouteSeries sum = RouteSeries.sum(terms, 20, maxCells);

        UnaryOperator<RouteSeriesKey> withoutNames =
                key -> RouteSeriesKey.of(key.service(), "", key.kind());
        assertThat(sum.keys()).doesNotHaveDuplicates().contains(FREQUENT);
        assertThat(counts(List.of(sum), withoutNames)).isEqualTo(counts(terms, withoutNames));
        if (maxCells == ROOM_FOR_ALL) {
            assertThat(counts(List.of(sum), key -> key)).isEqualTo(counts(terms, key -> key));
        } else {
            assertThat(sum.keys()).anyMatch(key -> key.route().equals(CountKey.OTHER_OPERATIONS));
            assertThat(sum.cellCount()).isLessThan(Math.max(maxCells, 200));
        }
    }

    private RouteSeries randomSeries() {
        RouteSeries.Builder series = new RouteSeries.Builder(10);
        series.add(series.append(FREQUENT), 0, 0, 100_000, 0, 0);
        for (int route = 0; route < 500; route++) {
            RouteSeriesKey key =
                    RouteSeriesKey.of(
                                    route % 2 == 0 ? "cart" : "shop",
                                    "GET /" + route,
                                    RouteSeriesKey.Kind.DATABASE)
                            .withPeer("db-" + random.nextInt(20));
            int number = series.append(key);
            for (int cell = 0; cell < 5; cell++) {
                series.add(
                        number,
                        random.nextInt(60),
                        random.nextInt(4),
                        random.nextInt(1, 9),
                        1,
                        1000);
            }
        }
        return series.build();
    }

    /** The requests by key, step of 20 seconds and bucket. Also checks the order of the cells. */
    private static Map<List<Object>, Long> counts(
            List<RouteSeries> all, UnaryOperator<RouteSeriesKey> grouping) {
        Map<List<Object>, Long> counts = new HashMap<>();
        for (RouteSeries one : all) {
            for (int series = 0; series < one.keys().size(); series++) {
                RouteSeriesKey key = grouping.apply(one.keys().get(series));
                List<Long> order = new ArrayList<>();
                one.forEach(
                        series,
                        (step, bucket, requests, _, _) -> {
                            order.add(step * RouteSeries.BUCKETS + bucket);
                            counts.merge(
                                    List.of(key, step * one.stepSeconds() / 20, bucket),
                                    requests,
                                    Long::sum);
                        });
                assertThat(order).isSorted().doesNotHaveDuplicates();
            }
        }
        return counts;
    }

    @Test
    void aSumThatIsPackedInSeveralPartsHasEveryCell() {
        RouteSeries.Builder builder = new RouteSeries.Builder(10);
        Map<List<Object>, Long> expected = new HashMap<>();
        for (int route = 0; route < 30; route++) {
            RouteSeriesKey key =
                    RouteSeriesKey.of("cart", "GET /" + route, RouteSeriesKey.Kind.REQUESTS);
            int series = builder.append(key);
            for (long step = 0; step < 800; step++) {
                long requests = random.nextLong(1, 2L << route);
                builder.add(series, 20 * step, 3, requests, 0, 0);
                expected.put(List.of(key, step, 3), 2 * requests);
            }
        }
        RouteSeries term = builder.build();

        RouteSeries sum = RouteSeries.sum(List.of(term, term), 20, ROOM_FOR_ALL);

        assertThat(counts(List.of(sum), key -> key)).isEqualTo(expected);
    }

    @Test
    void endlessServicesAreMergedAndEveryRequestCounts() throws IOException {
        int services = 6 * RareNameMerger.MAX_SERVICES;
        TestSpans spans = new TestSpans();
        for (int request = 1; request <= services + 100; request++) {
            spans.service(request <= services ? "pod-" + request : "cart");
            // The first trace alone has more series than a counter holds.
            spans.begin(Math.max(request, services / 2), request, 0).name("GET /cart");
            spans.kind(TestSpans.SERVER).time(1_000_000_000, 1000).end();
        }

        RouteSeries all = RouteSeries.of(TableFacts.of(new SpanTable(spans.columns())));

        Map<String, Long> requests = new HashMap<>();
        for (int series = 0; series < all.keys().size(); series++) {
            RouteSeriesKey key = all.keys().get(series);
            if (key.kind() == RouteSeriesKey.Kind.REQUESTS) {
                requests.merge(key.service(), all.requests(series), Long::sum);
            }
        }
        assertThat(requests.size()).isLessThanOrEqualTo(RareNameMerger.MAX_SERVICES + 1);
        assertThat(requests.get("cart")).isEqualTo(100);
        assertThat(requests.values().stream().mapToLong(n -> n).sum()).isEqualTo(services + 100);
    }

    @Test
    void aListThatCannotFitSaysSoAndKeepsAllCounts() {
        List<RouteSeries> terms = List.of(randomSeries(), randomSeries(), randomSeries());
        RouteSeriesAccumulator list = new RouteSeriesAccumulator(20, 10);

        terms.forEach(list::add);

        UnaryOperator<RouteSeriesKey> withoutNames =
                key -> RouteSeriesKey.of(key.service(), "", key.kind());
        assertThat(list.isOverfull()).isTrue();
        assertThat(counts(list.terms(), withoutNames)).isEqualTo(counts(terms, withoutNames));
    }
}
