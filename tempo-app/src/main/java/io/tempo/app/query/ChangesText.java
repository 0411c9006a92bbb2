package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Table;
import io.tempo.app.terminal.Terminal;

import java.io.PrintWriter;
import java.util.function.Function;

/** The answer of {@code /api/changes} as a list of findings, and its call tree as a table. */
final class ChangesText {

    private static final int MAX_INDENT = 20;

    private ChangesText() {}

    static void print(JsonNode answer, boolean withTree, Terminal terminal, PrintWriter out) {
        printSides(answer, terminal, out);
        if (answer.path("findings").isEmpty() && answer.path("errors").isEmpty()) {
            out.println(withoutFindings(answer));
        }
        int rank = 0;
        for (JsonNode finding : answer.path("findings")) {
            out.printf("%2d. %s%n", ++rank, plain(finding.path("text").asText(), terminal));
            if (!finding.path("message").asText().isEmpty()) {
                out.println("    " + Cells.clean(finding.path("message").asText()));
            }
            JsonNode example =
                    finding.path(
                            finding.path("example").isObject() ? "example" : "baselineExample");
            out.println(
                    Cells.clean(
                            "    service %s, trace %s"
                                    .formatted(
                                            finding.path("service").asText(),
                                            example.path("traceID").asText())));
            finding.path("shared")
                    .forEach(field -> out.println("    " + share(field, "other calls")));
            if (finding.path("usual").asBoolean()) {
                out.println("    always so: it was the same before this time");
            }
        }
        printOmitted(answer.path("omittedFindings"), "smaller change", out);
        for (JsonNode error : answer.path("errors")) {
            if (!error.path("inFindings").asBoolean()) {
                printError(error, terminal, out);
            }
        }
        for (JsonNode field : answer.path("attributes")) {
            out.println(
                    "differs in "
                            + Cells.clean(field.path("service").asText())
                            + ": "
                            + share(field, "baseline"));
        }
        if (withTree && !answer.path("tree").isEmpty()) {
            out.println();
            tree(answer.path("tree"), terminal).print(terminal, out);
            printOmitted(answer.path("omittedNodes"), "shorter call", out);
        }
    }

    private static void printSides(JsonNode answer, Terminal terminal, PrintWriter out) {
        JsonNode runs = answer.path("runs");
        String newest = "";
        String previous = "";
        if (runs.isObject()) {
            int skipped = runs.path("skippedRuns").asInt();
            newest = "the newest run of " + Cells.clean(runs.path("service").asText()) + ", ";
            previous =
                    skipped == 0
                            ? "the previous run, "
                            : "the previous run (skipping " + skipped + " with only jobs), ";
        }
        out.println("selected: " + side(answer.path("current")));
        out.println("          " + newest + period(answer.path("current"), terminal));
        out.println("baseline: " + side(answer.path("baseline")));
        out.println("          " + previous + period(answer.path("baseline"), terminal));
        out.println();
    }

    private static String period(JsonNode side, Terminal terminal) {
        return IncidentsCommand.time(side.path("startUnixMs"), terminal)
                + " to "
                + IncidentsCommand.time(side.path("endUnixMs"), terminal);
    }

    private static String withoutFindings(JsonNode answer) {
        if (answer.at("/current/empty").asBoolean()) {
            return "nothing to compare: the "
                    + (answer.hasNonNull("runs") ? "newest run" : "selection")
                    + " is empty";
        }
        return answer.at("/baseline/empty").asBoolean()
                ? "nothing to compare: the baseline is empty"
                : "no changes found";
    }

    private static void printError(JsonNode error, Terminal terminal, PrintWriter out) {
        String line =
                "%s: %s %s: %s"
                        .formatted(
                                error.path("kind").asText().equals("new")
                                        ? "new error"
                                        : "error gone",
                                error.path("service").asText(),
                                error.path("operation").asText(),
                                error.path("text").asText());
        out.println(plain(line, terminal));
        out.println("    " + Cells.clean(error.path("message").asText()));
        out.println("    trace " + Cells.clean(error.at("/example/traceID").asText()));
    }

    static String share(JsonNode field, String others) {
        JsonNode value = field.at("/values/0");
        return Cells.clean(
                "%s = %s in %s (%s %s)"
                        .formatted(
                                field.path("key").asText(),
                                value.path("value").asText(),
                                percent(value.path("share")),
                                others,
                                percent(value.path("othersShare"))));
    }

    private static void printOmitted(JsonNode count, String noun, PrintWriter out) {
        if (count.asInt() > 0) {
            out.println(Quantity.count(count.asInt(), noun) + " not shown");
        }
    }

    private static String side(JsonNode side) {
        JsonNode sample = side.path("sample");
        String traces = Quantity.count(sample.path("traces").asLong(), "trace");
        if (sample.path("traces").asLong() == 0) {
            return traces;
        }
        return "%s, median %s, p95 %s, %s failed"
                .formatted(
                        sample.path("sampled").asBoolean()
                                ? "a sample of "
                                        + traces
                                        + " of about "
                                        + sample.path("total").asLong()
                                : traces,
                        duration(side.path("medianMs")),
                        duration(side.path("p95Ms")),
                        percent(side.path("failedShare")));
    }

    private static Table tree(JsonNode nodes, Terminal terminal) {
        Table table =
                new Table(
                        new Table.Column("OPERATION", false, 20),
                        new Table.Column("CALLS", true, 0),
                        new Table.Column("SELF TIME", true, 0),
                        new Table.Column("FAILED", true, 0));
        for (JsonNode node : nodes) {
            String peer = node.path("peer").asText();
            String operation =
                    " ".repeat(Math.min(MAX_INDENT, node.path("depth").asInt()))
                            + node.path("service").asText()
                            + " "
                            + node.path("operation").asText()
                            + (peer.isEmpty() ? "" : " to " + peer);
            table.add(
                    plain(operation, terminal),
                    plain(
                            both(node, "calls", calls -> Quantity.number(calls.asDouble())),
                            terminal),
                    plain(both(node, "selfMs", ChangesText::duration), terminal),
                    plain(both(node, "errorShare", ChangesText::percent), terminal));
        }
        return table;
    }

    private static String both(JsonNode node, String field, Function<JsonNode, String> format) {
        JsonNode before = node.path("baseline").path(field);
        JsonNode after = node.path("current").path(field);
        String first = before.isNumber() ? format.apply(before) : "-";
        String second = after.isNumber() ? format.apply(after) : "-";
        return first.equals(second) ? first : first + " → " + second;
    }

    private static String duration(JsonNode millis) {
        return Quantity.duration(Math.round(millis.asDouble() * 1e6));
    }

    /** A share from 0 to 1; "-" if it is absent. */
    static String percent(JsonNode share) {
        if (!share.isNumber()) {
            return "-";
        }
        double percent = 100 * share.asDouble();
        return percent > 0 && percent < 1 ? "<1%" : Math.round(percent) + "%";
    }

    static String plain(String text, Terminal terminal) {
        return Cells.clean(terminal.unicode() ? text : text.replace("→", "->").replace('−', '-'));
    }
}
