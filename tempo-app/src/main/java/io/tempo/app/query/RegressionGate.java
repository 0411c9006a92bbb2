package io.tempo.app.query;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.ExitCodes;
import io.tempo.app.terminal.Quantity;
import io.tempo.core.search.Caveats;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.changes.ChangeReport.Change;
import io.tempo.querier.diagnosis.changes.ChangeReport.Finding;
import io.tempo.querier.diagnosis.changes.ChangeReport.Node;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides whether a comparison of two versions passes, for {@code --fail-on}.
 *
 * @param kinds the kinds of regression that fail the gate
 * @param thresholdPercent the increase above which a change counts as a regression
 */
record RegressionGate(Set<Kind> kinds, double thresholdPercent) {

    /** With fewer requests on a side, even a large change may not be statistically significant. */
    static final int MIN_REQUESTS = 20;

    /**
     * Additional calls count as slowing a request if they add more than this share of its duration.
     */
    private static final double MIN_ADDED_TIME = 0.2;

    /** The kinds of regression, each with its {@code kind} in a finding. */
    enum Kind {
        SLOWER("slower"),
        ERRORS("errors"),
        CALLS("more_calls");

        private final String inFindings;

        Kind(String inFindings) {
            this.inFindings = inFindings;
        }
    }

    /**
     * Throws an exception unless the comparison passes.
     *
     * @param caveats the server's warnings about the report
     * @throws CommandFailedException with the exit code for a regression, or for a report that
     *     cannot rule one out
     */
    void check(ChangeReport report, Caveats caveats) throws CommandFailedException {
        List<Finding> failing =
                report.findings().stream().filter(one -> fails(one, report)).toList();
        if (!failing.isEmpty()) {
            throw new CommandFailedException(
                    Cells.clean("the gate fails: " + failing.getFirst().text().replace("→", "->"))
                            + (failing.size() == 1
                                    ? ""
                                    : " (and %d more)".formatted(failing.size() - 1)),
                    ExitCodes.REGRESSION);
        }
        if (caveats.isPartial()) {
            throw undecided("not all data could be read", ExitCodes.PARTIAL);
        }
        if (!caveats.missing().isEmpty()) {
            throw undecided("the result is incomplete", ExitCodes.UNKNOWN);
        }
        if (!hasEnoughRequests(report)) {
            throw undecided(
                    "most requests of each side must begin with an operation that has at least %d requests on both"
                            .formatted(MIN_REQUESTS),
                    ExitCodes.UNKNOWN);
        }
        // Improvements come last, so no regression is omitted after one.
        if (report.omittedFindings() > 0 && isRegression(report.findings().getLast().kind())) {
            throw undecided(
                    "the server has left out %s"
                            .formatted(Quantity.count(report.omittedFindings(), "smaller change")),
                    ExitCodes.UNKNOWN);
        }
    }

    private boolean fails(Finding finding, ChangeReport report) {
        // A root's call count is just the rate at which the tests sent requests.
        boolean isRoot =
                report.tree().stream()
                        .anyMatch(node ->
                                node.parent() == null
                                        && finding.nodes().equals(List.of(node.id())));
        return Stream.concat(
                        Stream.of(new Change(finding.kind(), finding.before(), finding.after())),
                        finding.further().stream())
                .filter(change -> !(isRoot && change.kind().equals(Kind.CALLS.inFindings)))
                .flatMap(change ->
                        change.kind().equals(Kind.CALLS.inFindings)
                                ? Stream.concat(Stream.of(change), slowerRequests(finding, report))
                                : Stream.of(change))
                .filter(change ->
                        kinds.stream().anyMatch(kind -> kind.inFindings.equals(change.kind())))
                .anyMatch(change ->
                        thresholdPercent == 0
                                || change.after() > change.before() * (1 + thresholdPercent / 100));
    }

    /**
     * The requests that take longer because of a finding's further calls. Calls that run in
     * parallel, or replace others, may add nothing, so the request's own time must have grown too.
     */
    private static Stream<Change> slowerRequests(Finding finding, ChangeReport report) {
        List<Change> slower = new ArrayList<>();
        Node root = null;
        // The tree is in depth-first order.
        for (Node node : report.tree()) {
            root = node.parent() == null ? node : root;
            if (finding.nodes().contains(node.id())
                    && root.baseline() != null
                    && root.current() != null) {
                double before = root.baseline().totalMs();
                double added = Math.min(finding.deltaMs(), root.current().totalMs() - before);
                if (added > MIN_ADDED_TIME * before) {
                    slower.add(new Change(Kind.SLOWER.inFindings, before, before + added));
                }
            }
        }
        return slower.stream();
    }

    private static boolean isRegression(String kindInFindings) {
        return Stream.of(Kind.values()).anyMatch(kind -> kind.inFindings.equals(kindInFindings));
    }

    private static boolean hasEnoughRequests(ChangeReport report) {
        int ofCurrent = 0;
        int ofBaseline = 0;
        for (Node node : report.tree()) {
            if (node.parent() == null
                    && node.current() != null
                    && node.baseline() != null
                    && Math.min(node.current().requests(), node.baseline().requests())
                            >= MIN_REQUESTS) {
                ofCurrent += node.current().requests();
                ofBaseline += node.baseline().requests();
            }
        }
        // Tests that have stopped early leave most of the baseline without a counterpart.
        return 2 * ofCurrent > report.current().sample().traces()
                && 2 * ofBaseline > report.baseline().sample().traces()
                && !report.current().empty()
                && !report.baseline().empty();
    }

    private static CommandFailedException undecided(String reason, int exitCode) {
        return new CommandFailedException("the gate cannot decide: " + reason, exitCode);
    }
}
