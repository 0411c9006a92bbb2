package io.tempo.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Seeds;
import io.tempo.lifecycle.Scenario.Outcome;
import io.tempo.lifecycle.Scenario.Step;
import io.tempo.simulation.Deployment.Mode;
import io.tempo.simulation.InSimulation;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * No span is lost or doubled, and deleted data stays deleted, whatever happens in whichever order.
 * {@code CONTRIBUTING.md} says how to run fresh seeds, and how to repeat a failure.
 */
@Order(1)
@ExtendWith(InSimulation.class)
class LifecycleModelTest {

    private static final int RUNS_TO_SHORTEN = 25;

    private final Coverage coverage = new Coverage();

    @ParameterizedTest
    @ValueSource(strings = {"MONOLITHIC", "MICROSERVICES"})
    void seededScenarioKeepsAllPromises(String mode) throws IOException {
        check(Scenario.generate(Mode.valueOf(mode), Seeds.ofRun()));
    }

    @Test
    @FullSuite
    void secondSeedKeepsAllPromises() throws IOException {
        check(Scenario.generate(Mode.MONOLITHIC, Seeds.ofRun() + 1));
    }

    @Test
    @FullSuite
    void scenarioRepeatsFromItsText() throws IOException {
        Scenario scenario =
                Scenario.parse(
                        "MONOLITHIC,7,PUSH_BURST:1,CRASH_DURING_WRITES:2,REDACT_USER:3,KILL:4,AWAIT_REDACTIONS:5");

        Outcome first = check(scenario);
        Outcome second = check(Scenario.parse(scenario.toString()));

        assertThat(second.bucket()).isNotEmpty().isEqualTo(first.bucket());
    }

    /** Fails if a changed threshold keeps the model's small data from reaching a mechanism. */
    @ParameterizedTest
    @ValueSource(strings = {"MONOLITHIC", "MICROSERVICES"})
    @FullSuite
    void eventsReachAllMechanisms(String name) throws IOException {
        Mode mode = Mode.valueOf(name);
        List<Step> steps = new ArrayList<>();
        for (Event event : Event.values()) {
            if (event.weight(mode) > 0) {
                steps.add(new Step(event, 0));
            }
        }

        check(new Scenario(mode, 1, steps));

        assertThat(coverage.reached())
                .contains(
                        "expired blocks",
                        "finished redactions",
                        "groups with sums",
                        "merged blocks",
                        "removed duplicates",
                        "sampled charts",
                        "values in block indexes",
                        "values in day files");
        if (mode == Mode.MICROSERVICES) {
            assertThat(coverage.reached()).contains("merges within hash ranges");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"MONOLITHIC", "MICROSERVICES"})
    @FullSuite
    void bucketStopsGrowingOverSixWeeks(String mode) throws IOException {
        check(Scenario.parse(mode + ",1,PASS_SIX_WEEKS,PASS_UNTIL_ALL_HAS_EXPIRED"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"MONOLITHIC", "MICROSERVICES"})
    @FullSuite
    void redactionKeepsLaterSpansIfAsked(String mode) throws IOException {
        check(Scenario.parse(mode + ",1,PUSH_BURST:2,CLEAR:2,CHECK_AT_REST"));
    }

    /** Each of these has failed, and stays whatever the generator draws. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "MONOLITHIC,1,PRODUCE_BACKLOG,RUN_MINUTES:1,RESTART,CHECK_AT_REST",
                "MONOLITHIC,880121,PRODUCE_BACKLOG:864,SET_CLOCK_AHEAD:517,PASS_UNTIL_ALL_HAS_EXPIRED",
                "MONOLITHIC,1,OVERTAKE_RECEIVER,ADD_RECEIVER_PARTITION,CHECK_AT_REST",
                "MONOLITHIC,1,STORE_TEMPO_2_BLOCKS:1,PASS_HOURS,CHECK_AT_REST",
                "MONOLITHIC,1,STORE_TEMPO_2_BLOCKS:28,CHECK_AT_REST",
                "MONOLITHIC,1,PUSH_BURST,PASS_HOURS,REDACT_LOGGING_SERVICE:1,AWAIT_REDACTIONS",
                "MONOLITHIC,21,PUSH_BURST,PASS_HOURS:1,PASS_HOURS:2,PASS_HOURS:3,PASS_HOURS:4,"
                        + "CHANGE_POLICY:6,PASS_UNTIL_ALL_HAS_EXPIRED",
                "MONOLITHIC,1,PUSH_EVEN_TRAFFIC:1",
                "MONOLITHIC,1,PUSH_BURST,DELETE_FOLDER_OF_LOG:1,PUSH:2,KILL,CHECK_AT_REST",
                "MONOLITHIC,840814909,PUSH_BURST:904,PASS_HOURS:910,LOSE_A_META:604,PUSH:812,"
                        + "PUSH:939,FAIL_REQUESTS:616,SET_CLOCK_AHEAD:342,PASS_HOURS:870,"
                        + "STORE_TEMPO_2_BLOCKS:288,FAIL_TO_DELETE_ONE_BLOCK:841",
                "MONOLITHIC,2,FAIL_TO_DELETE_ONE_BLOCK:1",
                "MICROSERVICES,1020248,PRODUCE_BACKLOG:470,PASS_HOURS:398,CRASH_DURING_WRITES:665,"
                        + "PASS_DAYS:55",
                "MONOLITHIC,4096,PUSH:1,RUN_MINUTES,REDACT_BY_ID:1,PUSH:2,AWAIT_REDACTIONS,"
                        + "RETRY:1,RETRY:2,RETRY:3,QUERY:1"
            })
    @FullSuite
    void fixedBugStaysFixed(String scenario) throws IOException {
        check(Scenario.parse(scenario));
    }

    @Test
    @EnabledIfSystemProperty(named = "model.scenario", matches = ".+")
    void given() throws IOException {
        check(Scenario.parse(System.getProperty("model.scenario")));
    }

    /** Runs consecutive seeds, from that of the test run, in both modes. */
    @Test
    @EnabledIfSystemProperty(named = "model.minutes", matches = "[0-9]+")
    void freshSeeds() throws IOException {
        long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("model.minutes")).toNanos();
        Duration simulated = Duration.ZERO;
        int scenarios = 0;
        for (long seed = Seeds.ofRun(); System.nanoTime() - end < 0; seed++, scenarios++) {
            // A scenario in microservices mode takes three times as long.
            Mode mode = seed % 4 == 0 ? Mode.MICROSERVICES : Mode.MONOLITHIC;
            simulated = simulated.plus(check(Scenario.generate(mode, seed)).simulated());
        }
        System.out.printf(
                "%d seeds from %d on have passed, with %d simulated days. They have reached: %s%n",
                scenarios, Seeds.ofRun(), simulated.toDays(), coverage.reached());
    }

    private Outcome check(Scenario scenario) throws IOException {
        Outcome outcome = scenario.run(coverage);
        if (outcome.failure().isEmpty()) {
            return outcome;
        }
        Scenario shorter = scenario.shorten(outcome, RUNS_TO_SHORTEN);
        Outcome again = shorter.run(coverage);
        Outcome shown = again.failure().isPresent() ? again : outcome;
        Path report =
                Path.of("target", "model-%s-%d.log".formatted(scenario.mode(), scenario.seed()));
        Files.createDirectories(report.getParent());
        Files.writeString(
                report,
                String.join("\n", shown.log()) + "\n\n" + String.join("\n", shown.bucket()));
        Throwable failure = shown.failure().orElseThrow();
        throw new AssertionError(
                """
                Seed %d fails in mode %s: %s
                The log and the bucket are in %s. Repeat the shortened sequence with
                  -Dtest=LifecycleModelTest#given -Dmodel.scenario=%s\
                """
                        .formatted(
                                scenario.seed(),
                                scenario.mode(),
                                failure.getMessage(),
                                report.toAbsolutePath(),
                                shorter),
                failure);
    }
}
