package io.tempo.laws;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.Tries;
import io.tempo.simulation.Deployment.Mode;
import io.tempo.simulation.InSimulation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.ExtendWith;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Generated queries obey the {@link Laws}. {@code docs/internals/query-laws.md} says how to run
 * fresh seeds.
 */
@ExtendWith(InSimulation.class)
class QueryLawsTest {

    private static final int FIXED_ROUNDS = 5;
    private static final int FRESH_ROUNDS = 60;

    @Test
    void inMonolithicMode() throws IOException {
        checkFixedSeed(Mode.MONOLITHIC);
    }

    @Test
    @FullSuite
    void inMicroservicesMode() throws IOException {
        checkFixedSeed(Mode.MICROSERVICES);
    }

    private static void checkFixedSeed(Mode mode) throws IOException {
        Laws laws = run(mode, Seeds.ofRun(), Tries.of(FIXED_ROUNDS));
        assertThat(laws.violations()).isEmpty();
        assertThat(laws.matches).as("results that are not empty").isGreaterThan(laws.requests / 3);
    }

    /** Runs consecutive seeds, from that of the test run, each in all modes. At least one runs. */
    @Test
    @EnabledIfSystemProperty(named = "laws.minutes", matches = "[0-9]+")
    void freshSeeds() throws IOException {
        List<Mode> modes =
                Stream.of(
                                System.getProperty("laws.modes", "MONOLITHIC,MICROSERVICES")
                                        .split(",", -1))
                        .map(Mode::valueOf)
                        .toList();
        long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("laws.minutes")).toNanos();
        List<String> failures = new ArrayList<>();
        long seed = Seeds.ofRun();
        do {
            for (Mode mode : modes) {
                String options = "-Dtest.seed=%d -Dlaws.modes=%s".formatted(seed, mode);
                Laws laws = run(mode, seed, FRESH_ROUNDS);
                System.out.printf(
                        "%s: %d requests, %d with matches, %d violations%n",
                        options, laws.requests, laws.matches, laws.violations().size());
                laws.violations().forEach(System.out::println);
                if (!laws.violations().isEmpty()) {
                    failures.add(options);
                }
            }
            seed++;
        } while (System.nanoTime() - end < 0);
        assertThat(failures)
                .withFailMessage(
                        "see above, and repeat with -Dlaws.minutes=0 and one of %s", failures)
                .isEmpty();
    }

    private static Laws run(Mode mode, long seed, int rounds) throws IOException {
        Random seeds = new Random(new Random(seed).nextLong());
        Choices ofData = new Choices(new Random(seeds.nextLong()));
        try (StoredTraces stored = new StoredTraces(mode, seed, ofData)) {
            stored.store(new RandomTraces(ofData, StoredTraces.END).spans);
            Laws laws = new Laws(stored, new Choices(new Random(seeds.nextLong())));
            laws.checkValuesOfIntrinsics();
            laws.checkRollupsOfEachFunction();
            for (int round = 0; round < rounds; round++) {
                laws.checkRound();
            }
            return laws;
        } catch (AssertionError e) {
            throw new AssertionError("seed %d fails in mode %s: %s".formatted(seed, mode, e), e);
        }
    }
}
