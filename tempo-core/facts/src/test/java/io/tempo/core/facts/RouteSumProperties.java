package io.tempo.core.facts;

import static org.assertj.core.api.Assertions.assertThat;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Compares the merging of sorted cells with the hash table of {@link RouteSeries.Builder}. */
class RouteSumProperties {
    private static final long START = 1_767_225_600;

    /** Some of eight series, in a period that may precede, overlap or follow those of others. */
    private static RouteSeries term(Random random) {
        List<Integer> routes = new ArrayList<>(List.of(0, 1, 2, 3, 4, 5, 6, 7));
        Collections.shuffle(routes, random);
        long first = random.nextInt(10) == 0 ? 0 : START + random.nextInt(2_000);
        int seconds = 1 << random.nextInt(12);
        RouteSeries.Builder term = new RouteSeries.Builder(RouteSeries.STEP_SECONDS);
        for (int route : routes.subList(0, random.nextInt(routes.size()))) {
            int series =
                    term.append(
                            RouteSeriesKey.of("cart", "/" + route, RouteSeriesKey.Kind.DATABASE));
            int buckets = random.nextBoolean() ? 2 : RouteSeries.BUCKETS;
            for (int left = random.nextInt(1 << random.nextInt(8)); left > 0; left--) {
                term.add(
                        series,
                        first + random.nextInt(seconds),
                        random.nextInt(buckets),
                        random.nextInt(1, 300),
                        random.nextInt(3),
                        random.nextInt(500) == 0 ? Long.MAX_VALUE : random.nextInt(1_000_000));
            }
        }
        return term.build();
    }

    @Property(tries = 200)
    void aSumHasTheBytesAndTheSizeOfAHashedSum(@ForAll long seed) {
        Random random = new Random(seed);
        int step = SummedFacts.ROUTE_STEPS.get(random.nextInt(SummedFacts.ROUTE_STEPS.size()));
        RouteSum sum = new RouteSum(step);
        RouteSeries.Builder expected = new RouteSeries.Builder(step);
        Map<RouteSeriesKey, Integer> numbers = new HashMap<>();
        for (int left = random.nextInt(7); left > 0; left--) {
            RouteSeries term = term(random);
            sum.add(term);
            for (int series = 0; series < term.keys().size(); series++) {
                RouteSeriesKey key = term.keys().get(series);
                expected.add(numbers.computeIfAbsent(key, expected::append), term, series);
            }
            int maxCells = random.nextInt(600);
            assertThat(sum.fits(maxCells)).isEqualTo(expected.fits(maxCells));
        }

        assertThat(SummedFacts.toBytes(sum.build()))
                .isEqualTo(SummedFacts.toBytes(expected.build()));
    }

    @Property(tries = 100)
    void theCellsOfALongerStepAreCountedWithoutASum(@ForAll long seed) {
        RouteSeries term = term(new Random(seed));

        for (int step : SummedFacts.ROUTE_STEPS) {
            assertThat(term.cellCountIn(step))
                    .isEqualTo(RouteSeries.sum(List.of(term), step, Integer.MAX_VALUE).cellCount());
        }
    }
}
