package io.tempo.cost;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.ChildJvm;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Fails if the product does more work than its budgets allow, or far less. */
@Order(1)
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

    private static Figures costs;
    private static Figures regressedCosts;

    @BeforeAll
    static void measure(@TempDir Path folder) throws IOException {
        try (ChildJvm measurement = Measurement.start(folder)) {
            int exitCode = measurement.awaitEnd(Duration.ofMinutes(15));
            assertThat(exitCode).as("%s", measurement).isZero();
        }
        costs = Figures.read(folder.resolve(Measurement.COSTS));
        regressedCosts = Figures.read(folder.resolve(Measurement.REGRESSED_COSTS));
    }

    @Test
    void costsAreWithinTheirBudgets() throws IOException {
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

    @Test
    void aDoubledReadIsCaught() {
        assertThat(new Budgets(costs).violations(regressedCosts))
                .anyMatch(line -> line.contains("first: reads rose"))
                .anyMatch(line -> line.contains("first: readBytes rose"))
                .noneMatch(line -> line.contains("jobs rose"));
    }

    @Test
    void anExtraAllocationPerSpanIsCaught() {
        assertThat(new Budgets(costs).violations(regressedCosts))
                .anyMatch(
                        line -> line.contains("narrow spans, ingest: allocatedBytesPerSpan rose"));
    }
}
