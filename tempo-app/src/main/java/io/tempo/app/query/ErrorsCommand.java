package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Table;
import io.tempo.app.terminal.Terminal;
import io.tempo.app.terminal.Times;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.PrintWriter;
import java.util.List;

/** The command {@code tempo query errors}, which lists the error groups of a time range. */
@Command(
        name = "errors",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Groups errors by where and how they began, and shows who is affected.")
final class ErrorsCommand extends FilteredTracesCommand {

    @Option(
            names = "--group",
            paramLabel = "ID",
            description =
                    "show who is affected by this group, or by several with commas between them")
    private String group;

    @Override
    ApiRequest request() {
        if (group != null && !group.matches("[0-9a-f]{16}(?:,[0-9a-f]{16})*+")) {
            throw usageError(
                    "--group takes the 16 hex digits of a group: got " + Cells.clean(group));
        }
        return group == null
                ? selecting(times.range(), "api", "errors")
                : selecting(times.range(), "api", "errors", group);
    }

    @Override
    void show(JsonNode answer, Terminal terminal, PrintWriter out) {
        if (group == null) {
            showGroups(answer, terminal, out);
        } else {
            showImpact(answer, terminal, out);
        }
    }

    private static void showGroups(JsonNode answer, Terminal terminal, PrintWriter out) {
        if (answer.path("groups").isEmpty()) {
            out.println("no errors found");
            return;
        }
        Table table =
                new Table(
                        new Table.Column("GROUP", false, 0),
                        new Table.Column("FAILED", true, 0),
                        new Table.Column("REFUSED", true, 0),
                        new Table.Column("HANDLED", true, 0),
                        new Table.Column("UNDECIDED", true, 0),
                        new Table.Column("LAST", false, 0),
                        new Table.Column("MOSTLY IN", false, 12));
        for (JsonNode group : answer.path("groups")) {
            table.add(
                    group.path("id").asText(),
                    figure(group, "failed"),
                    figure(group, "refused"),
                    figure(group, "handled"),
                    figure(group, "undecided"),
                    Times.seconds(group.path("lastUnixMs").asLong() * 1_000_000, terminal.zone()),
                    group.at("/roots/0/operation").asText());
            String trend = group.path("trend").asText();
            long cancelled = group.path("cancelled").asLong();
            long background = group.path("background").asLong();
            table.addWrapped(
                    "  "
                            + (trend.isEmpty() ? "" : "[" + trend + "] ")
                            + error(group)
                            + (cancelled == 0 ? "" : " (" + cancelled + " cancelled)")
                            + (background == 0 ? "" : " (" + background + " in the background)"),
                    terminal.width());
        }
        table.print(terminal, out);
        out.printf(
                "%n%s%s failed, %d refused, %d had only handled errors, %d undecided, %d"
                        + " cancelled%n",
                answer.path("estimated").asBoolean() ? "about " : "",
                Quantity.count(answer.path("failedRequests").asLong(), "request"),
                answer.path("refusedRequests").asLong(),
                answer.path("handledRequests").asLong(),
                answer.path("undecidedRequests").asLong(),
                answer.path("cancelledRequests").asLong());
        if (answer.path("incompleteRequests").asLong() > 0) {
            out.println(
                    Quantity.count(answer.path("incompleteRequests").asLong(), "request")
                            + " in no group because the span of the cause has not arrived");
        }

        if (answer.path("omittedGroups").asInt() > 0) {
            out.println(
                    Quantity.count(answer.path("omittedGroups").asInt(), "rarer group")
                            + " not shown");
        }
    }

    private static void showImpact(JsonNode answer, Terminal terminal, PrintWriter out) {
        if (answer.path("parts").isEmpty()) {
            out.println(Cells.clean(error(answer.path("group"))));
        }
        for (JsonNode part : answer.path("parts")) {
            out.println(Cells.clean(figure(part, "requests") + " x " + error(part)));
        }
        out.println(Cells.clean(answer.path("text").asText()));
        out.println(
                "example: trace " + Cells.clean(answer.at("/group/examples/0/traceID").asText()));
        if (answer.path("stackTraces").size() > 1) {
            for (JsonNode one : answer.path("stackTraces")) {
                out.printf(
                        "stack trace of %s in the sample: trace %s%n",
                        Quantity.count(one.path("traces").asLong(), "trace"),
                        Cells.clean(one.path("traceID").asText()));
            }
        }
        JsonNode roots = answer.at("/group/roots");
        printAll(
                "requests",
                roots.valueStream().map(ErrorsCommand::root).toList(),
                roots.size() + answer.at("/group/omittedRoots").asInt(),
                out);
        for (JsonNode field : answer.path("fields")) {
            if (field.path("role").asText().matches("tenant|user")) {
                List<String> values = field.path("values").findValuesAsText("value");
                printAll(field.path("key").asText(), values, field.path("distinct").asInt(), out);
            }
        }
        if (answer.path("fields").isEmpty()) {
            return;
        }
        Table table =
                new Table(
                        new Table.Column("FIELD", false, 12),
                        new Table.Column("SERVICE", false, 8),
                        new Table.Column("VALUES", true, 0),
                        new Table.Column("TOP VALUE", false, 12),
                        new Table.Column("SHARE", true, 0),
                        new Table.Column("OTHERS", true, 0));
        for (JsonNode field : answer.path("fields")) {
            table.add(
                    field.path("key").asText(),
                    field.path("service").asText(),
                    field.path("distinct").asText(),
                    field.at("/values/0/value").asText(),
                    ChangesText.percent(field.at("/values/0/share").doubleValue()),
                    ChangesText.percent(
                            field.at("/values/0/othersShare").isNumber()
                                    ? field.at("/values/0/othersShare").doubleValue()
                                    : null));
        }
        out.println();
        table.print(terminal, out);
    }

    private static String root(JsonNode root) {
        return root.path("service").asText() + " " + root.path("operation").asText();
    }

    /**
     * Prints a list of values. A single value is skipped, since the summary or the table already
     * shows it.
     */
    private static void printAll(String name, List<String> values, int total, PrintWriter out) {
        if (total > 1) {
            String rest = total > values.size() ? " and " + (total - values.size()) + " more" : "";
            out.println(Cells.clean(name + ": " + String.join(", ", values) + rest));
        }
    }

    private static String error(JsonNode group) {
        return RootCauseText.error(
                group.path("service").asText(),
                group.path("operation").asText(),
                group.path("exceptionType").asText(),
                group.path("message").asText(),
                group.path("peer").asText(),
                group.path("waitingFor").asText());
    }
}
