package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Table;
import io.tempo.app.terminal.Terminal;

import picocli.CommandLine.Command;

import java.io.PrintWriter;
import java.util.List;

/** The command {@code tempo query map}, which prints the service map. */
@Command(
        name = "map",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Lists what each service calls, the failing connections first.")
final class MapCommand extends FilteredTracesCommand {

    @Override
    ApiRequest request() {
        return selecting(times.range(), "api", "map");
    }

    @Override
    void show(JsonNode answer, Terminal terminal, PrintWriter out) {
        showFailingNodes(answer, terminal, out);
        if (answer.path("edges").isEmpty()) {
            out.println("no calls found");
            return;
        }
        Table table =
                new Table(
                        new Table.Column("FROM", false, 12),
                        new Table.Column("TO", false, 12),
                        new Table.Column("CALLS", true, 0),
                        new Table.Column("FAILED", true, 0),
                        new Table.Column("UNANSWERED", true, 0),
                        new Table.Column("REFUSED", true, 0),
                        new Table.Column("P95", true, 0));
        for (JsonNode edge : answer.path("edges")) {
            String from = name(edge.path("from"));
            String to = name(edge.path("to"));
            if (edge.path("linked").asBoolean()) {
                table.add(from, to, "linked", "", "", "", "");
            } else {
                table.add(
                        from,
                        to,
                        (edge.path("lacksSuccesses").asBoolean() ? "at least " : "")
                                + figure(edge, "calls")
                                + (edge.path("stopped").asBoolean() ? ", stopped" : ""),
                        figure(edge, "failed"),
                        figure(edge, "unanswered"),
                        figure(edge, "refused"),
                        Quantity.duration(Math.round(edge.path("p95Ms").asDouble() * 1e6)));
            }
        }
        table.print(terminal, out);
    }

    /**
     * Prints the failing services, since a worker or a gateway can fail without any failed call.
     */
    private static void showFailingNodes(JsonNode answer, Terminal terminal, PrintWriter out) {
        List<JsonNode> failing =
                answer.path("nodes")
                        .valueStream()
                        .filter(node -> node.path("failed").asLong() > 0)
                        .toList();
        if (failing.isEmpty()) {
            return;
        }
        Table table =
                new Table(
                        new Table.Column("FAILING", false, 12),
                        new Table.Column("REQUESTS", true, 0),
                        new Table.Column("FAILED", true, 0));
        for (JsonNode node : failing) {
            table.add(
                    node.path("name").asText(),
                    node.path("requests").asText(),
                    node.path("failed").asText());
        }
        table.print(terminal, out);
        out.println();
    }

    private static String name(JsonNode id) {
        return id.asText().substring(id.asText().indexOf(':') + 1);
    }
}
