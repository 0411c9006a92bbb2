package io.tempo.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.Map;
import java.util.stream.Stream;

final class PhaseCostTest {

    @Test
    void theTableHasRatiosAndSumsUpSmallPools() {
        PhaseCost old =
                new PhaseCost(
                        100,
                        Map.of(
                                "querier: JIT compiler",
                                20.0,
                                "garbage collector",
                                10.0,
                                "api",
                                68.0,
                                "tiny",
                                1.0),
                        4e9,
                        100 << 20,
                        500,
                        1000);
        PhaseCost current =
                new PhaseCost(
                        80,
                        Map.of(
                                "querier: JIT compiler",
                                20.0,
                                "garbage collector",
                                5.0,
                                "api",
                                34.0,
                                "added",
                                18.0),
                        1e9,
                        120 << 20,
                        550,
                        900);

        assertThat(
                        PhaseCost.compare("Queries", old, current)
                                .strip()
                                .lines()
                                .map(line -> line.strip().replaceAll(" {2,}", "|")))
                .containsExactly(
                        "Queries|old|new|new / old",
                        "CPU seconds|100.0|80.0|0.80",
                        "without the JIT compiler|80.0|60.0|0.75",
                        "without it and the garbage collector|70.0|55.0|0.79",
                        "allocated MB|4000.0|1000.0|0.25",
                        "live heap MiB at the end|100.0|120.0|1.20",
                        "mean resident MiB|500.0|550.0|1.10",
                        "peak resident MiB|1000.0|900.0|0.90",
                        "CPU seconds by thread pool",
                        "api|68.0|34.0|0.50",
                        "querier: JIT compiler|20.0|20.0|1.00",
                        "added|0.0|18.0|-",
                        "garbage collector|10.0|5.0|0.50",
                        "other threads|2.0|3.0|1.50");
    }

    @Test
    void threadsOfOnePoolShareItsName() {
        assertThat(
                        Stream.of(
                                        "GC Thread#1",
                                        "G1 Conc#0",
                                        "C2 CompilerThre",
                                        "ForkJoinPool-1-",
                                        "querier-12",
                                        "api")
                                .map(CostMeter::poolOf))
                .containsExactly(
                        "garbage collector",
                        "garbage collector",
                        "JIT compiler",
                        "virtual threads",
                        "querier",
                        "api");
    }
}
