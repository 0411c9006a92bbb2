package io.tempo.cost;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.ChildJvm;
import io.tempo.cost.Measurement.Plan;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;

/** Fails if the product does more work than its budgets allow, or far less. */
@Order(1)
@EnabledOnOs(value = OS.LINUX, disabledReason = "files and sockets allocate differently here")
class CostBudgetsTest {

    private static final Path FILE = Path.of("cost-budgets.txt");

    private static final String REWRITE =
            "./build -pl tests/integration -am test -Dtest=CostBudgetsTest -Dbudgets=rewrite";

    private static final String HEADER =
            """
            # The cost budgets; see CONTRIBUTING.md. Raise one only with a reason in the commit message.
            # This command rewrites the file:
            #   %s
            """
                    .formatted(REWRITE);

    @Test
    void costsAreWithinTheirBudgets(@TempDir Path first, @TempDir Path second, @TempDir Path third)
            throws Exception {
        Figures costs;
        // A simulation runs one thread at a time, so two of them halve the time.
        try (ChildJvm monolithic = Measurement.start(Plan.MONOLITHIC, first);
                ChildJvm microservices = Measurement.start(Plan.MICROSERVICES, second)) {
            Figures ofParts = new Figures();
            LongRangeIncidents.measure(ofParts);
            MovedRanges.measure(ofParts);
            RecentSpans.measure(third, ofParts);
            costs = Measurement.await(monolithic, first);
            costs.values().putAll(Measurement.await(microservices, second).values());
            costs.values().putAll(ofParts.values());
        }
        if ("rewrite".equals(System.getProperty("budgets"))) {
            new Budgets(Figures.read(FILE)).rewritten(costs).write(FILE, HEADER);
        }

        List<String> violations = new Budgets(Figures.read(FILE)).violations(costs);

        assertThat(violations)
                .withFailMessage(
                        "Costs differ from %s:%n  %s%nIf that is intended, run this, and give the"
                                + " reason in the commit message:%n  %s",
                        FILE.toAbsolutePath(), String.join("\n  ", violations), REWRITE)
                .isEmpty();
    }
}
