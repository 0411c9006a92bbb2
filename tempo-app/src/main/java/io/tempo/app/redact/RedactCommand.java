package io.tempo.app.redact;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.ConnectionOptions;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.query.CommandLineQuery;
import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.CommandWarnings;
import io.tempo.app.terminal.Confirmation;
import io.tempo.app.terminal.ExitCodes;
import io.tempo.app.terminal.QueryFileOption;
import io.tempo.app.terminal.TimeExpression;
import io.tempo.app.terminal.TimeRange;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** The command {@code tempo redact}, which permanently deletes traces. */
@Command(
        name = "redact",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Removes traces permanently, from all blocks, recent data and pins.",
            "Without arguments it lists the redactions and their progress."
        })
public final class RedactCommand implements Callable<Integer> {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    @Spec private CommandSpec spec;
    @Mixin private ConnectionOptions connection;

    @Parameters(
            paramLabel = "TRACES",
            arity = "0..*",
            description = "trace ids, or one TraceQL query such as '{ span.user.id = \"7\" }'")
    private List<String> traces = new ArrayList<>();

    @Mixin QueryFileOption queryFile;

    @Option(
            names = "--start",
            paramLabel = "TIME",
            converter = TimeExpression.Converter.class,
            description = "only traces that end after this time: now-7d, RFC 3339, …")
    private TimeExpression start;

    @Option(
            names = "--end",
            paramLabel = "TIME",
            converter = TimeExpression.Converter.class,
            description = "only traces that begin before this time")
    private TimeExpression end;

    @Option(names = "--dry-run", description = "only count the traces; waits for the count")
    private boolean dryRun;

    @Option(names = "--yes", description = "do not ask for confirmation")
    private boolean yes;

    @Option(names = "--wait", description = "wait until no query finds the traces any more")
    private boolean wait;

    @Override
    public Integer call() throws CommandFailedException {
        PrintWriter out = spec.commandLine().getOut();
        boolean redacts = dryRun || yes || wait || start != null || end != null;
        if (traces.isEmpty() ? redacts : traces.stream().anyMatch(String::isBlank)) {
            // This happens if a script passes an empty variable.
            throw new ParameterException(spec.commandLine(), "expected trace ids or a query");
        }
        try (TempoApiClient api = connection.open()) {
            if (traces.isEmpty()) {
                list(api, out);
                return ExitCodes.SUCCESS;
            }
            ObjectNode request = request();
            if (!dryRun && !yes && !isConfirmed()) {
                return ExitCodes.FAILURE;
            }
            JsonNode redaction =
                    api.post(new ApiRequest("api", "redactions"), request.toString()).json();
            if (!dryRun) {
                show(redaction, out);
            }
            CommandWarnings notices = new CommandWarnings(spec.commandLine().getErr());
            return wait || dryRun
                    ? conclude(await(api, redaction.path("id").asText(), notices), api, notices)
                    : ExitCodes.SUCCESS;
        } finally {
            out.flush();
        }
    }

    private ObjectNode request() {
        ObjectNode request = JsonNodeFactory.instance.objectNode();
        if (isQuery()) {
            if (traces.size() > 1) {
                throw new ParameterException(
                        spec.commandLine(),
                        "a query is one argument: put quotes around it, got " + traces.size());
            }
            request.put("query", traces.getFirst());
        } else {
            ArrayNode ids = request.putArray("traceIds");
            traces.forEach(ids::add);
        }
        Instant now = Instant.now();
        if (start != null) {
            request.put("start", start.at(now).toString());
        }
        if (end != null) {
            request.put("end", end.at(now).toString());
        }
        return request.put("dryRun", dryRun);
    }

    private boolean isQuery() {
        return traces.getFirst().contains("{");
    }

    private boolean isConfirmed() {
        return Confirmation.ask(
                spec.commandLine(),
                "Redacted traces cannot be restored. Remove them?",
                "redacted traces cannot be restored: add --yes, or count them with --dry-run");
    }

    private static void list(TempoApiClient api, PrintWriter out) throws CommandFailedException {
        JsonNode all = api.get(new ApiRequest("api", "redactions")).json().path("redactions");
        if (all.isEmpty()) {
            out.println("no redactions");
        }
        all.forEach(redaction -> show(redaction, out));
    }

    private static void show(JsonNode redaction, PrintWriter out) {
        boolean counting = redaction.path("dryRun").asBoolean();
        boolean foundAny = redaction.path("found").asLong() > 0;
        String state =
                switch (redaction.path("state").asText()) {
                    case "rewriting" -> counting ? "counting" : "removing them from blocks";
                    case "failed" -> "not done: " + redaction.path("problem").asText();
                    case String _ when counting -> "dry run, nothing was removed";
                    case String _ when !foundAny -> "nothing was removed";
                    case "deleting" -> "no query finds them; old blocks are still to be deleted";
                    case "done" -> "gone";
                    case String other -> other;
                };
        // The count says nothing while blocks are still being searched.
        String found =
                redaction.path("state").asText().equals("rewriting")
                        ? ""
                        : " (%d found)".formatted(redaction.path("found").asLong());
        out.printf(
                "%s  %s  %s: %s%s%s%s%n",
                Cells.clean(redaction.path("id").asText()),
                Cells.clean(redaction.path("requested").asText()),
                Cells.clean(redaction.path("what").asText()),
                Cells.clean(state),
                found,
                note(redaction, "waitingFor", "; waiting: "),
                note(redaction, "warning", "; warning: "));
        out.flush();
    }

    private static String note(JsonNode redaction, String key, String prefix) {
        return redaction.has(key) ? prefix + Cells.clean(redaction.get(key).asText()) : "";
    }

    /** Shows the outcome, and returns the exit code. */
    private int conclude(JsonNode redaction, TempoApiClient api, CommandWarnings notices)
            throws CommandFailedException {
        show(redaction, spec.commandLine().getOut());
        if (redaction.path("state").asText().equals("failed")) {
            return ExitCodes.FAILURE;
        }
        if (redaction.has("warning")) {
            notices.partial(redaction.get("warning").asText());
        }
        if (redaction.path("found").asLong() == 0) {
            if (isQuery() && !notices.isPartial()) {
                Instant now = Instant.now();
                TimeRange range =
                        new TimeRange(
                                start == null ? 1 : start.at(now).getEpochSecond(),
                                (end == null ? now : end.at(now)).getEpochSecond() + 1);
                CommandLineQuery.suggestions(traces.getFirst(), range, api).forEach(notices::note);
            }
            if (!dryRun) {
                throw notices.notFound("no trace was found, so nothing was removed");
            }
        }
        return notices.exitCode();
    }

    /**
     * Waits for the end of rewriting or counting, and returns the redaction.
     *
     * @throws CommandFailedException if the redaction is waiting for a damaged block, whose repair
     *     may take arbitrarily long
     */
    private static JsonNode await(TempoApiClient api, String id, CommandWarnings notices)
            throws CommandFailedException {
        String shown = "";
        while (true) {
            TempoApiClient.Answer answer = api.get(new ApiRequest("api", "redactions", id));
            JsonNode redaction = answer.json();
            String state = redaction.path("state").asText();
            if (!state.equals("rewriting")) {
                return redaction;
            }
            if (answer.announced().isPartial()) {
                notices.report(answer.announced());
                throw new CommandFailedException(
                        "queries may still find the traces. The server keeps trying: repair or"
                                + " delete a damaged block, and follow it with 'tempo redact'",
                        ExitCodes.PARTIAL);
            }
            String waiting = note(redaction, "waitingFor", "waiting: ");
            if (!waiting.isEmpty() && !waiting.equals(shown)) {
                notices.note(waiting);
                shown = waiting;
            }
            try {
                TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL.toMillis());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CommandFailedException(
                        "interrupted; the redaction continues on the server");
            }
        }
    }
}
