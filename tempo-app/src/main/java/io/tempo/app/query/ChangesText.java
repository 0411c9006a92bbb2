package io.tempo.app.query;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Table;
import io.tempo.app.terminal.Terminal;
import io.tempo.app.terminal.Times;
import io.tempo.querier.diagnosis.SampleSize;
import io.tempo.querier.diagnosis.changes.AppRuns;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorImpact;

import java.io.PrintWriter;
import java.util.List;
import java.util.function.Function;

/**
 * Prints the response of {@code /api/changes} as a list of findings, and its call tree as a table.
 */
final class ChangesText {

    private static final int MAX_INDENT = 20;

    private ChangesText() {}

    static void print(ChangeReport report, boolean withTree, Terminal terminal, PrintWriter out) {
        printSides(report, terminal, out);
        if (report.findings().isEmpty() && report.errors().isEmpty()) {
            out.println(withoutFindings(report));
        }
        int rank = 0;
        for (ChangeReport.Finding finding : report.findings()) {
            out.printf("%2d. %s%n", ++rank, plain(finding.text(), terminal));
            if (!finding.message().isEmpty()) {
                out.println("    " + Cells.clean(finding.message()));
            }
            String trace =
                    traceOf(
                            finding.example() != null
                                    ? finding.example()
                                    : finding.baselineExample());
            out.println(
                    Cells.clean("    service %s, trace %s".formatted(finding.service(), trace)));
            finding.shared().forEach(field -> out.println("    " + share(field, "other calls")));
            if (finding.usual()) {
                out.println("    always so: it was the same before this time");
            }
        }
        printOmitted(report.omittedFindings(), "smaller change", out);
        report.errors().stream()
                .filter(error -> !error.inFindings())
                .forEach(error -> printError(error, terminal, out));
        for (ErrorImpact.Field field : report.attributes()) {
            out.println(
                    "differs in " + Cells.clean(field.service()) + ": " + share(field, "baseline"));
        }
        if (withTree && !report.tree().isEmpty()) {
            out.println();
            tree(report.tree(), terminal).print(terminal, out);
            printOmitted(report.omittedNodes(), "shorter call", out);
        }
    }

    private static String traceOf(ChangeReport.Example example) {
        return example == null ? "" : example.traceID();
    }

    private static void printSides(ChangeReport report, Terminal terminal, PrintWriter out) {
        AppRuns runs = report.runs();
        String newest = "";
        String previous = "";
        if (runs != null) {
            newest = "the newest run of " + Cells.clean(runs.service()) + ", ";
            previous =
                    runs.skippedRuns() == 0
                            ? "the previous run, "
                            : "the previous run (skipping "
                                    + runs.skippedRuns()
                                    + " with only jobs), ";
        }
        out.println("selected: " + side(report.current()));
        out.println("          " + newest + period(report.current(), terminal));
        out.println("baseline: " + side(report.baseline()));
        out.println("          " + previous + period(report.baseline(), terminal));
        out.println();
    }

    private static String period(ChangeReport.Side side, Terminal terminal) {
        return Times.seconds(side.startUnixMs() * 1_000_000, terminal.zone())
                + " to "
                + Times.seconds(side.endUnixMs() * 1_000_000, terminal.zone());
    }

    private static String withoutFindings(ChangeReport report) {
        if (report.current().empty()) {
            return "nothing to compare: the "
                    + (report.runs() != null ? "newest run" : "selection")
                    + " is empty";
        }
        return report.baseline().empty()
                ? "nothing to compare: the baseline is empty"
                : "no changes found";
    }

    private static void printError(
            ChangeReport.ChangedError error, Terminal terminal, PrintWriter out) {
        String kind = error.kind().equals("new") ? "new error" : "error gone";
        out.println(
                plain(
                        "%s: %s %s: %s"
                                .formatted(kind, error.service(), error.operation(), error.text()),
                        terminal));
        out.println("    " + Cells.clean(error.message()));
        out.println("    trace " + Cells.clean(traceOf(error.example())));
    }

    static String share(ErrorImpact.Field field, String others) {
        ErrorImpact.Value value = field.values().getFirst();
        return Cells.clean(
                "%s = %s in %s (%s %s)"
                        .formatted(
                                field.key(),
                                value.value(),
                                percent(value.share()),
                                others,
                                percent(value.othersShare())));
    }

    private static void printOmitted(int count, String noun, PrintWriter out) {
        if (count > 0) {
            out.println(Quantity.count(count, noun) + " not shown");
        }
    }

    private static String side(ChangeReport.Side side) {
        SampleSize sample = side.sample();
        String traces = Quantity.count(sample.traces(), "trace");
        if (sample.traces() == 0) {
            return traces;
        }
        return "%s, median %s, p95 %s, %s failed"
                .formatted(
                        sample.sampled()
                                ? "a sample of " + traces + " of about " + sample.total()
                                : traces,
                        duration(side.medianMs()),
                        duration(side.p95Ms()),
                        percent(side.failedShare()));
    }

    private static Table tree(List<ChangeReport.Node> nodes, Terminal terminal) {
        Table table =
                new Table(
                        new Table.Column("OPERATION", false, 20),
                        new Table.Column("CALLS", true, 0),
                        new Table.Column("SELF TIME", true, 0),
                        new Table.Column("FAILED", true, 0));
        for (ChangeReport.Node node : nodes) {
            String operation =
                    " ".repeat(Math.min(MAX_INDENT, node.depth()))
                            + node.service()
                            + " "
                            + node.operation()
                            + (node.peer().isEmpty() ? "" : " to " + node.peer());
            table.add(
                    plain(operation, terminal),
                    plain(both(node, stats -> Quantity.number(stats.calls())), terminal),
                    plain(both(node, stats -> duration(stats.selfMs())), terminal),
                    plain(both(node, stats -> percent(stats.errorShare())), terminal));
        }
        return table;
    }

    private static String both(
            ChangeReport.Node node, Function<ChangeReport.Stats, String> format) {
        String before = node.baseline() == null ? "-" : format.apply(node.baseline());
        String after = node.current() == null ? "-" : format.apply(node.current());
        return before.equals(after) ? before : before + " → " + after;
    }

    private static String duration(double millis) {
        return Quantity.duration(Math.round(millis * 1e6));
    }

    /** Formats a share from 0 to 1 as a percentage; "-" for null. */
    static String percent(Double share) {
        if (share == null) {
            return "-";
        }
        double percent = 100 * share;
        return percent > 0 && percent < 1 ? "<1%" : Math.round(percent) + "%";
    }

    static String plain(String text, Terminal terminal) {
        return Cells.clean(terminal.unicode() ? text : text.replace("→", "->").replace('−', '-'));
    }
}
