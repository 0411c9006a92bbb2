package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApi;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Table;
import io.tempo.app.terminal.Terminal;
import io.tempo.core.json.Json;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.PrintWriter;

/** {@code tempo pin}. */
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

    @Option(names = "--yes", description = "do not ask if the pin is the trace's last copy")
    private boolean yes;

    @Override
    void run(TempoApi api, boolean json, Terminal terminal, PrintWriter out)
            throws CommandFailedException {
        TempoApi.Answer answer = send(api);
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

    private TempoApi.Answer send(TempoApi api) throws CommandFailedException {
        if (trace == null ? remove || note != null : trace.isBlank()) {
            throw wrong("expected a trace id");
        }
        if (remove ? note != null : yes) {
            throw wrong(remove ? "--note does not go with --remove" : "--yes needs --remove");
        }
        if (trace == null) {
            return api.get(new ApiRequest("api", "pins"));
        }
        ApiRequest request = new ApiRequest("api", "pins", trace);
        if (remove) {
            return api.delete(request, () -> yes || confirmsLoss());
        }
        String text = note == null ? "" : note;
        return api.post(request, Json.MAPPER.createObjectNode().put("note", text).toString());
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
        for (JsonNode pin : pins) {
            boolean isReadable = pin.has("pinnedUnixMs");
            table.add(
                    pin.path("traceID").asText(),
                    isReadable ? IncidentsCommand.time(pin.path("startUnixMs"), terminal) : "",
                    pin.path("service").asText(),
                    pin.path("operation").asText(),
                    Quantity.bytes(pin.path("bytes").asLong()));
            if (isReadable) {
                String note = pin.path("note").asText();
                table.addWrapped(
                        "  pinned %s by %s%s"
                                .formatted(
                                        IncidentsCommand.time(pin.path("pinnedUnixMs"), terminal),
                                        pin.path("pinnedBy").asText(),
                                        note.isEmpty() ? "" : ": " + note),
                        terminal.width());
            }
        }
        table.print(terminal, out);
    }
}
