package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Table;
import io.tempo.app.terminal.Terminal;

import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;

/** Prints the response of {@code /status/cluster}. */
record StatusText(Terminal terminal, PrintWriter out) {

    void print(JsonNode status) {
        out.println(
                switch (text(status, "verdict")) {
                            case "healthy" -> terminal.paint(Terminal.Style.GREEN, "Healthy");
                            case "degraded" -> terminal.paint(Terminal.Style.RED, "Degraded");
                            default ->
                                    terminal.paint(Terminal.Style.YELLOW, unknownHeadline(status));
                        }
                        + " ("
                        + text(status, "mode")
                        + ")");
        for (JsonNode problem : status.path("problems")) {
            out.printf(
                    "%n%s%n  %s%n  %s%n",
                    terminal.paint(Terminal.Style.BOLD, text(problem, "cause")),
                    text(problem, "effect"),
                    text(problem, "nextStep"));
        }
        if (status.has("unknown")) {
            out.printf("%n%s%n", text(status, "unknown"));
        }
        status.path("hints").forEach(hint -> out.printf("%nHint: %s%n", text(hint, "text")));
        if (!status.path("endedProblems").isEmpty()) {
            out.printf("%nEnded problems%n");
        }
        for (JsonNode problem : status.path("endedProblems")) {
            out.printf(
                    "  %s to %s  %s%n",
                    text(problem, "since"), text(problem, "until"), text(problem, "cause"));
        }
        if (status.has("kafka")) {
            printComponents(status);
        }
        printInstances(status.path("instances"));
        if (!status.path("services").isEmpty()) {
            printServices(status.path("services"));
        }
        JsonNode storage = status.path("storage");
        out.printf(
                "%nStorage: %s, %s in %s, retention %s%n",
                text(storage, "state"),
                bytes(storage, "bytes"),
                Quantity.count(storage.path("blocks").asLong(), "block"),
                storage.path("retentionSeconds").asLong() == 0
                        ? "unlimited"
                        : time(storage, "retentionSeconds"));
    }

    /** Returns the headline for a status that is not known yet. */
    private static String unknownHeadline(JsonNode status) {
        return status.path("components")
                .valueStream()
                .filter(row -> text(row, "state").equals("waiting"))
                .map(row -> "Waiting for a " + text(row, "target"))
                .findFirst()
                .orElse("Unknown");
    }

    private void printComponents(JsonNode status) {
        Table table =
                new Table(
                        left("COMPONENT"),
                        left("STATE"),
                        right("INSTANCES"),
                        right("THROUGHPUT"),
                        right("LAG"));
        for (JsonNode row : status.path("components")) {
            table.add(
                    text(row, "target"),
                    text(row, "state"),
                    text(row, "instances"),
                    throughput(row),
                    lag(row));
        }
        table.add("Kafka", text(status.path("kafka"), "state"), "", "", "");
        printTable(table);
    }

    private void printInstances(JsonNode instances) {
        Table table =
                new Table(
                        left("TARGET"),
                        left("INSTANCE"),
                        left("ZONE"),
                        left("STATE"),
                        left("VERSION"),
                        right("UPTIME"),
                        right("CORES"),
                        right("HEAP"),
                        right("THROUGHPUT"),
                        right("LAG"));
        for (JsonNode row : instances) {
            boolean reports = row.has("uptimeSeconds");
            table.add(
                    text(row, "target"),
                    text(row, "instance"),
                    text(row, "zone"),
                    text(row, "state"),
                    text(row, "version"),
                    time(row, "uptimeSeconds"),
                    reports ? number(row, "cpuCores") + " of " + text(row, "cpuLimitCores") : "",
                    reports ? bytes(row, "heapBytes") + " of " + bytes(row, "heapLimitBytes") : "",
                    throughput(row),
                    lag(row));
            if (!text(row, "reason").isEmpty()) {
                table.addWrapped("    " + text(row, "reason"), terminal.width());
            }
        }
        printTable(table);
    }

    private void printServices(JsonNode services) {
        Table table =
                new Table(
                        new Table.Column("SERVICE", false, 20),
                        left("TENANT"),
                        right("SPANS/S"),
                        right("BYTES/S"),
                        right("REFUSED/S"));
        for (JsonNode row : services) {
            table.add(
                    text(row, "service"),
                    text(row, "tenant"),
                    number(row, "spansPerSecond"),
                    bytes(row, "bytesPerSecond"),
                    number(row, "refusedPerSecond"));
        }
        printTable(table);
    }

    private void printTable(Table table) {
        out.println();
        table.print(terminal, out);
    }

    private static Table.Column left(String heading) {
        return new Table.Column(heading, false, 0);
    }

    private static Table.Column right(String heading) {
        return new Table.Column(heading, true, 0);
    }

    private static String throughput(JsonNode row) {
        if (!row.has("perSecond")) {
            return "";
        }
        String unit = text(row, "unit");
        return (unit.equals("bytes")
                        ? bytes(row, "perSecond")
                        : number(row, "perSecond") + " " + unit)
                + "/s";
    }

    private static String lag(JsonNode row) {
        return row.has("lagRecords") && !row.has("lagSeconds")
                ? Quantity.count(row.path("lagRecords").asLong(), "record")
                : time(row, "lagSeconds");
    }

    private static String time(JsonNode row, String key) {
        if (!row.has(key)) {
            return "";
        }
        long seconds = row.path(key).asLong();
        return seconds == 0 ? "0s" : Quantity.duration(TimeUnit.SECONDS.toNanos(seconds));
    }

    private static String bytes(JsonNode row, String key) {
        return Quantity.binaryBytes(row.path(key).asLong());
    }

    private static String number(JsonNode row, String key) {
        return Quantity.number(row.path(key).asDouble());
    }

    private static String text(JsonNode row, String key) {
        return Cells.clean(row.path(key).asText());
    }
}
