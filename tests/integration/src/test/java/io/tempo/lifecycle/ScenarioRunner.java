package io.tempo.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ascii;

import io.tempo.lifecycle.Scenario.Outcome;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Runs scenarios, and reports a failure with a shortened scenario that repeats it. */
final class ScenarioRunner {

    private static final int RUNS_TO_SHORTEN = 25;
    private static final int MAX_MESSAGE_LENGTH = 2000;

    /** Of all scenarios that have run. */
    final Coverage coverage = new Coverage();

    /** Runs a scenario. It must reach these mechanisms, without which it would test nothing. */
    void check(String scenario, Mechanism... mechanisms) throws IOException {
        Outcome outcome = check(Scenario.parse(scenario));
        assertThat(outcome.coverage().reached()).as(scenario).containsAll(List.of(mechanisms));
    }

    Outcome check(Scenario scenario) throws IOException {
        Outcome outcome = scenario.run();
        coverage.addAll(outcome.coverage());
        if (outcome.failure().isEmpty()) {
            return outcome;
        }
        boolean shortens = !"false".equals(System.getProperty("model.shorten"));
        Scenario shorter = scenario.shorten(outcome, shortens ? RUNS_TO_SHORTEN : 0);
        Outcome again = shortens ? shorter.run() : outcome;
        Outcome shown = again.failure().isPresent() ? again : outcome;
        Throwable failure = shown.failure().orElseThrow();
        Path report =
                Path.of("target", "model-%s-%d.log".formatted(scenario.mode(), scenario.seed()));
        Files.createDirectories(report.getParent());
        Files.writeString(
                report,
                String.join(
                        "\n\n",
                        failure.toString(),
                        String.join("\n", shown.log()),
                        String.join("\n", shown.bucket())));
        throw new AssertionError(
                """
                Seed %d fails in mode %s: %s
                The log and the bucket are in %s. Repeat the shortened sequence with
                  -Dtest=LifecycleModelTest#given -Dmodel.scenario=%s\
                """
                        .formatted(
                                scenario.seed(),
                                scenario.mode(),
                                Ascii.truncate(
                                        String.valueOf(failure.getMessage()),
                                        MAX_MESSAGE_LENGTH,
                                        "..."),
                                report.toAbsolutePath(),
                                shorter),
                failure);
    }
}
