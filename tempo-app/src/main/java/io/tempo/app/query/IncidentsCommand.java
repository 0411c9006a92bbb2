package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.Terminal;
import io.tempo.app.terminal.Times;
import io.tempo.querier.diagnosis.errors.ErrorImpact;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;

/** The command {@code tempo query incidents}, which lists the detected incidents. */
@Command(
        name = "incidents",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Lists incidents, with their times and root causes.")
final class IncidentsCommand extends FilteredTracesCommand {

    @Option(
            names = "--id",
            paramLabel = "ID",
            description = "only the incident with this id, whatever the time range")
    private String id;

    @Override
    ApiRequest request() {
        return id == null
                ? selecting(times.range(), "api", "incidents")
                : selecting(times.range(), "api", "incidents", id);
    }

    @Override
    void show(JsonNode answer, Terminal terminal, PrintWriter out) {
        if (answer.path("incidents").isEmpty()) {
            out.println("no incidents found");
        }
        int rank = 0;
        for (JsonNode incident : answer.path("incidents")) {
            out.printf(
                    "%2d. %s%n",
                    ++rank, ChangesText.plain(incident.path("text").asText(), terminal));
            details(incident, terminal)
                    .forEach(line -> out.println("    " + ChangesText.plain(line, terminal)));
        }
    }

    private static List<String> details(JsonNode incident, Terminal terminal) {
        List<String> lines = new ArrayList<>();
        lines.add(
                "from %s, %s; %s; id %s"
                        .formatted(
                                time(incident.path("startUnixMs"), terminal),
                                end(incident, terminal),
                                incident.path("severity").asText(),
                                incident.path("id").asText()));
        JsonNode cause = incident.path("cause");
        if (cause.isObject()) {
            String error =
                    cause.path("exceptionType").asText() + " " + cause.path("message").asText();
            lines.add(
                    "cause: %s (group %s)".formatted(error.strip(), cause.path("group").asText()));
            List<String> groups = cause.path("groups").valueStream().map(JsonNode::asText).toList();
            if (groups.size() > 1) {
                lines.add("all its groups: " + String.join(",", groups));
            }
        }
        incident.path("shared")
                .forEach(field ->
                        lines.add(
                                ChangesText.share(
                                        TempoApiClient.bind(field, ErrorImpact.Field.class),
                                        "other calls")));
        JsonNode release = incident.path("release");
        if (release.isObject()) {
            lines.add(
                    "release: %s at %s"
                            .formatted(
                                    release.path("version").asText(),
                                    time(release.path("startUnixMs"), terminal)));
        }
        incident.path("consequences").forEach(text -> lines.add("also: " + text.asText()));
        if (incident.path("example").isObject()) {
            lines.add("example: trace " + incident.at("/example/traceID").asText());
        }
        return lines;
    }

    private static String end(JsonNode incident, Terminal terminal) {
        String end = time(incident.path("endUnixMs"), terminal);
        if (incident.path("withoutTraffic").asBoolean()) {
            return "few or no requests since " + end;
        }
        return incident.path("ongoing").asBoolean() ? "ongoing" : "until " + end;
    }

    static String time(JsonNode unixMillis, Terminal terminal) {
        return Times.seconds(unixMillis.asLong() * 1_000_000, terminal.zone());
    }
}
