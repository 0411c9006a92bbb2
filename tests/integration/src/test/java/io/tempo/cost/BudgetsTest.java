package io.tempo.cost;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

class BudgetsTest {

    private final Budgets budgets = new Budgets(figures("reads", 1000));

    private static Figures figures(String name, long value) {
        Figures figures = new Figures();
        figures.put("a query", name, value);
        return figures;
    }

    @Test
    void aCostMoreThanThreePercentAboveItsBudgetFails() {
        assertThat(budgets.violations(figures("reads", 1030))).isEmpty();
        assertThat(budgets.violations(figures("reads", 1031)))
                .containsExactly("a query: reads rose from 1000 to 1031 (+3.1%)");
        assertThat(new Budgets(figures("reads", 0)).violations(figures("reads", 1)))
                .containsExactly("a query: reads rose from 0 to 1");
    }

    @Test
    void aCostMoreThanTenPercentBelowItsBudgetFails() {
        assertThat(budgets.violations(figures("reads", 900))).isEmpty();
        assertThat(budgets.violations(figures("reads", 899)))
                .containsExactly("a query: reads fell from 1000 to 899 (-10.1%)");
    }

    @Test
    void newAndMissingCostsFail() {
        assertThat(budgets.violations(figures("jobs", 2)))
                .containsExactly(
                        "a query: jobs is 2, and has no budget",
                        "a query: reads has a budget of 1000, but is not measured");
    }

    @Test
    void aRewriteIgnoresNoiseAndDropsUnusedBudgets() {
        assertThat(budgets.rewritten(figures("reads", 1004)).values().values())
                .containsExactly(1000L);
        assertThat(budgets.rewritten(figures("reads", 1020)).values().values())
                .containsExactly(1020L);
        assertThat(budgets.rewritten(figures("jobs", 2)).values())
                .isEqualTo(figures("jobs", 2).values());
    }

    @Test
    void aMergeConflictInTheFileIsRefused(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("budgets.txt"), "<<<<<<< HEAD\n");

        assertThatThrownBy(() -> Figures.read(file))
                .hasMessageContainingAll("budgets.txt", "ROW | name=number", "<<<<<<< HEAD");
    }
}
