package io.tempo.cost;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.ChildJvm;
import io.tempo.cost.Measurement.Plan;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Fails if the product does more work than its budgets allow, or far less. */
@Order(1)
@EnabledOnOs(value = OS.LINUX, disabledReason = "files and sockets allocate differently here")
class CostBudgetsTest {

    static final Path FILE = Path.of("cost-budgets.txt");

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
    void costsAreWithinTheirBudgets(@TempDir Path folder) throws Exception {
        Figures costs = measure(folder);
        if ("rewrite".equals(System.getProperty("budgets"))) {
            new Budgets(Budgets.read(FILE).rewritten(costs)).write(FILE, HEADER);
        }
        Budgets budgets = Budgets.read(FILE);

        List<String> tolerated = budgets.tolerated(costs);
        if (!tolerated.isEmpty()) {
            System.out.printf(
                    "The cost budgets were measured with %s, and this is %s. These differences in"
                            + " allocation therefore fail nothing:%n  %s%n",
                    budgets.jdk(), Budgets.CURRENT_JDK, String.join("\n  ", tolerated));
        }
        List<String> violations = budgets.violations(costs);
        assertThat(violations)
                .withFailMessage(
                        "Costs differ from %s:%n  %s%nIf that is intended, run this, and give the"
                                + " reason in the commit message:%n  %s",
                        FILE.toAbsolutePath(), String.join("\n  ", violations), REWRITE)
                .isEmpty();
    }

    private static Figures measure(Path folder) throws Exception {
        Path first = Files.createDirectory(folder.resolve("monolithic"));
        Path second = Files.createDirectory(folder.resolve("microservices"));
        Path third = Files.createDirectory(folder.resolve("blocks"));
        // A simulation runs one thread at a time, so they run side by side.
        try (ChildJvm monolithic = Measurement.start(Plan.MONOLITHIC, first);
                ChildJvm microservices = Measurement.start(Plan.MICROSERVICES, second);
                ChildJvm blocks = Measurement.start(Plan.GENERATED_BLOCKS, third)) {
            Figures recent = new Figures();
            RecentSpans.measure(Files.createDirectory(folder.resolve("recent")), recent);
            Figures costs = Measurement.await(monolithic, first);
            costs.values().putAll(Measurement.await(microservices, second).values());
            costs.values().putAll(Measurement.await(blocks, third).values());
            costs.values().putAll(recent.values());
            return costs;
        }
    }
}
