package io.tempo.cost;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

class BudgetsTest {

    private static final String OTHER_JDK = "Some Vendor 25.0.1 on riscv64";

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

    @ParameterizedTest
    @ValueSource(strings = {"allocatedKB", "allocatedBytesPerSpan"})
    void allocationFailsOnlyOnTheJdkOfTheBudgets(String name) {
        Budgets ofThisJdk = new Budgets(figures(name, 1000));
        Budgets ofOtherJdk = new Budgets(figures(name, 1000), OTHER_JDK);
        Figures doubled = figures(name, 2000);
        String change = "a query: %s rose from 1000 to 2000 (+100.0%%)".formatted(name);

        assertThat(ofThisJdk.violations(doubled)).containsExactly(change);
        assertThat(ofThisJdk.tolerated(doubled)).isEmpty();
        assertThat(ofOtherJdk.violations(doubled)).isEmpty();
        assertThat(ofOtherJdk.tolerated(doubled)).containsExactly(change);
        assertThat(ofOtherJdk.tolerated(figures(name, 1010))).isEmpty();
    }

    @Test
    void otherCountsAndMissingBudgetsFailOnEveryJdk() {
        Budgets ofOtherJdk = new Budgets(figures("reads", 1000), OTHER_JDK);
        Figures costs = figures("reads", 2000);
        costs.put("a query", "allocatedKB", 5);

        assertThat(ofOtherJdk.violations(costs))
                .containsExactly(
                        "a query: reads rose from 1000 to 2000 (+100.0%)",
                        "a query: allocatedKB is 5, and has no budget");
        assertThat(ofOtherJdk.tolerated(costs)).isEmpty();
    }

    @Test
    void theFileRecordsItsJdk(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("budgets.txt");
        new Budgets(figures("reads", 7), OTHER_JDK).write(file, "# A header\n");

        assertThat(Budgets.read(file).jdk()).isEqualTo(OTHER_JDK);
        assertThat(Budgets.read(file).violations(figures("reads", 7))).isEmpty();

        figures("reads", 7).write(file, "# A header\n");
        assertThatThrownBy(() -> Budgets.read(file))
                .hasMessageContainingAll("budgets.txt", "# Measured with: ");
    }

    /** Otherwise no run of the workflow would enforce the budgets of allocation. */
    @Test
    void theCiWorkflowPinsTheJdkOfTheBudgets() throws IOException {
        String workflow = Files.readString(Path.of("../../.github/workflows/ci.yml"));
        Matcher pin =
                Pattern.compile("distribution: temurin, java-version: '([0-9.]+)'")
                        .matcher(workflow);

        assertThat(pin.find()).as("ci.yml pins a version of Temurin").isTrue();
        assertThat(Budgets.read(CostBudgetsTest.FILE).jdk())
                .as("the JDK of the budgets, which ci.yml must pin")
                .isEqualTo("Eclipse Adoptium %s on amd64", pin.group(1));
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
