package io.tempo.cost;

import com.google.common.collect.Sets;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The rules for comparing measured costs with their budgets.
 *
 * @param jdk the vendor, version and architecture of the JDK that measured the budgets. Allocation
 *     depends on these, so it is enforced only on that JDK
 */
record Budgets(Figures figures, String jdk) {

    static final String CURRENT_JDK =
            "%s %s on %s"
                    .formatted(
                            System.getProperty("java.vendor"),
                            System.getProperty("java.version"),
                            System.getProperty("os.arch"));

    private static final String JDK_LINE = "# Measured with: ";

    private static final double MAX_ABOVE = 0.03;
    private static final double MAX_BELOW = 0.10;

    /** A rewrite keeps a budget that is this close, so that its diff shows only real changes. */
    private static final double MAX_KEPT = 0.005;

    /** The threads of HTTP and gRPC allocate a little more or less in each run. */
    private static final long NOISE_KB = 150;

    /** The allocation of some pages differs by this much between JVMs. */
    private static final double NOISE_SHARE = 0.02;

    /** Budgets that were measured with the current JDK. */
    Budgets(Figures figures) {
        this(figures, CURRENT_JDK);
    }

    static Budgets read(Path file) throws IOException {
        for (String line : Files.readAllLines(file)) {
            if (line.startsWith(JDK_LINE)) {
                return new Budgets(Figures.read(file), line.substring(JDK_LINE.length()));
            }
        }
        throw new IOException(
                "%s: expected a line such as \"%s%s\"".formatted(file, JDK_LINE, CURRENT_JDK));
    }

    void write(Path file, String header) throws IOException {
        figures.write(file, header + JDK_LINE + jdk);
    }

    /**
     * A line for each cost that has no budget, was not measured, or is outside its margins and not
     * {@link #tolerated}.
     */
    List<String> violations(Figures measured) {
        Map<Figures.Key, Long> budgets = figures.values();
        Map<Figures.Key, Long> costs = measured.values();
        List<String> violations = new ArrayList<>();
        for (Figures.Key key : Sets.union(costs.keySet(), budgets.keySet())) {
            Long budget = budgets.get(key);
            Long cost = costs.get(key);
            if (budget == null) {
                violations.add("%s is %d, and has no budget".formatted(key, cost));
            } else if (cost == null) {
                violations.add("%s has a budget of %d, but is not measured".formatted(key, budget));
            } else if (isEnforced(key) && isOutsideMargins(key, budget, cost)) {
                violations.add(change(key, budget, cost));
            }
        }
        return violations;
    }

    /** A line for each allocation that is outside its margins, if the budgets have another JDK. */
    List<String> tolerated(Figures measured) {
        List<String> changes = new ArrayList<>();
        for (Map.Entry<Figures.Key, Long> cost : measured.values().entrySet()) {
            Figures.Key key = cost.getKey();
            Long budget = figures.values().get(key);
            if (budget != null
                    && !isEnforced(key)
                    && isOutsideMargins(key, budget, cost.getValue())) {
                changes.add(change(key, budget, cost.getValue()));
            }
        }
        return changes;
    }

    private boolean isEnforced(Figures.Key key) {
        return jdk.equals(CURRENT_JDK) || !key.name().startsWith("allocated");
    }

    private static boolean isOutsideMargins(Figures.Key key, long budget, long cost) {
        return cost > budget * (1 + MAX_ABOVE) + noise(key, budget)
                || cost < budget * (1 - MAX_BELOW) - noise(key, budget);
    }

    /** The budgets for these costs. */
    Figures rewritten(Figures measured) {
        Figures rewritten = new Figures();
        measured.values()
                .forEach((key, cost) -> {
                    long old = figures.values().getOrDefault(key, cost);
                    boolean isClose = Math.abs(cost - old) <= old * MAX_KEPT + noise(key, old) / 4;
                    rewritten.values().put(key, isClose ? old : cost);
                });
        return rewritten;
    }

    private static double noise(Figures.Key key, long budget) {
        return key.name().equals("allocatedKB") ? NOISE_KB + budget * NOISE_SHARE : 0;
    }

    private static String change(Figures.Key key, long budget, long cost) {
        String change =
                "%s %s from %d to %d".formatted(key, cost > budget ? "rose" : "fell", budget, cost);
        return budget == 0
                ? change
                : change
                        + String.format(
                                Locale.ROOT, " (%+.1f%%)", 100.0 * (cost - budget) / budget);
    }
}
