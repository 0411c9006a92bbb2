package io.tempo.app.query;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.Confirmation;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Table;
import io.tempo.app.terminal.Terminal;
import io.tempo.core.json.Json;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The command {@code tempo pin}, which keeps traces beyond their retention. */
@Command(
        name = "pin",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Pins a trace, so that it outlives the retention.",
            "Without arguments it lists the pins."
        })
public final class PinCommand extends ClientCommand {

    @Parameters(paramLabel = "TRACE_ID", arity = "0..1", description = "in hex")
    private String trace;

    @Option(names = "--note", paramLabel = "TEXT", description = "why it is kept, such as a ticket")
    private String note;

    @Option(names = "--remove", description = "unpin the trace")
    private boolean remove;

    @Option(
            names = "--yes",
            description = "do not ask before removing several pins, or the last copy")
    private boolean yes;

    @Override
    void run(TempoApiClient api, boolean json, Terminal terminal, PrintWriter out)
            throws CommandFailedException {
        TempoApiClient.Answer answer = send(api, terminal, out);
        notices.report(answer.announced());
        JsonNode pins = answer.json().path("pins");
        if (json) {
            printJson(answer.text(), terminal, out);
        } else if (pins.isEmpty()) {
            out.println(remove ? "unpinned" : "no pins");
        } else {
            show(pins, terminal, out);
        }
    }

    private TempoApiClient.Answer send(TempoApiClient api, Terminal terminal, PrintWriter out)
            throws CommandFailedException {
        if (trace == null ? remove || note != null : trace.isBlank()) {
            throw usageError("expected a trace id");
        }
        if (remove ? note != null : yes) {
            throw usageError(remove ? "--note does not go with --remove" : "--yes needs --remove");
        }
        if (trace == null) {
            return api.get(new ApiRequest("api", "pins"));
        }
        ApiRequest request = new ApiRequest("api", "pins", trace);
        if (remove) {
            if (!yes
                    && Confirmation.isPossible()
                    && !confirmsSeveral(api, request, terminal, out)) {
                throw new CommandFailedException("nothing was deleted");
            }
            return api.delete(request, () -> yes || confirmsLoss());
        }
        String text = note == null ? "" : note;
        return api.post(request, Json.MAPPER.createObjectNode().put("note", text).toString());
    }

    /** If the trace has several pins, shows them and asks whether to remove all. */
    private boolean confirmsSeveral(
            TempoApiClient api, ApiRequest request, Terminal terminal, PrintWriter out) {
        try {
            JsonNode pins = api.get(request).json().path("pins");
            if (pins.size() <= 1) {
                return true;
            }
            show(pins, terminal, out);
        } catch (CommandFailedException e) {
            // A token with only the role admin may remove pins, but not list them.
            out.println("cannot list the pins: " + e.getMessage());
        }
        out.flush();
        return confirms("Remove all pins of this trace, with their notes?", "add --yes");
    }

    private boolean confirmsLoss() {
        return confirms(
                "The pin may be the last copy of this trace. Delete it for good?",
                "the pin may be the last copy of this trace: add --yes to delete it for good");
    }

    private static void show(JsonNode pins, Terminal terminal, PrintWriter out) {
        Table table =
                new Table(
                        new Table.Column("TRACE ID", false, 0),
                        new Table.Column("START", false, 0),
                        new Table.Column("SERVICE", false, 12),
                        new Table.Column("OPERATION", false, 16),
                        new Table.Column("SIZE", true, 0));
        Map<String, List<JsonNode>> byTrace =
                pins.valueStream()
                        .collect(
                                groupingBy(
                                        pin -> pin.path("traceID").asText(),
                                        LinkedHashMap::new,
                                        toList()));
        byTrace.forEach((id, ofTrace) -> {
            // Damaged pins, which do not describe the trace, come last.
            JsonNode newest = ofTrace.getFirst();
            table.add(
                    id,
                    isReadable(newest)
                            ? IncidentsCommand.time(newest.path("startUnixMs"), terminal)
                            : "",
                    newest.path("service").asText(),
                    newest.path("operation").asText(),
                    Quantity.bytes(
                            ofTrace.stream().mapToLong(pin -> pin.path("bytes").asLong()).sum()));
            ofTrace.stream()
                    .filter(PinCommand::isReadable)
                    .map(pin -> noteLine(pin, terminal))
                    .distinct()
                    .forEach(line -> table.addWrapped(line, terminal.width()));
        });
        table.print(terminal, out);
    }

    private static boolean isReadable(JsonNode pin) {
        return pin.has("pinnedUnixMs");
    }

    private static String noteLine(JsonNode pin, Terminal terminal) {
        String note = pin.path("note").asText();
        return "  pinned %s by %s%s"
                .formatted(
                        IncidentsCommand.time(pin.path("pinnedUnixMs"), terminal),
                        pin.path("pinnedBy").asText(),
                        note.isEmpty() ? "" : ": " + note);
    }
}
