package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ConnectionOptions;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.DisplayOptions;
import io.tempo.app.terminal.ExitCodes;
import io.tempo.app.terminal.Terminal;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.io.PrintWriter;
import java.util.Map;
import java.util.concurrent.Callable;

/** The command {@code tempo status}, which prints the status of the cluster. */
@Command(
        name = "status",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Shows what is down, what lags, and what to scale.",
            "Exits with 0 if healthy, 1 if unreachable or refused, 3 if degraded, and 4 if unknown."
        })
public final class StatusCommand implements Callable<Integer> {

    private static final int WIDTH = 140;
    private static final Map<String, Integer> EXIT_CODES =
            Map.of(
                    "healthy", ExitCodes.SUCCESS,
                    "degraded", ExitCodes.PARTIAL,
                    "unknown", ExitCodes.UNKNOWN);

    @Spec private CommandSpec spec;
    @Mixin private ConnectionOptions connection;
    @Mixin private DisplayOptions display;

    @Option(names = "--json", description = "print the server's JSON response unchanged")
    private boolean json;

    @Override
    public Integer call() throws CommandFailedException {
        Terminal terminal = display.terminal(WIDTH);
        TempoApiClient.Answer answer;
        try (TempoApiClient api = connection.open()) {
            answer = api.clusterStatus();
        }
        JsonNode status = answer.json();
        Integer exitCode = EXIT_CODES.get(status.path("verdict").asText());
        if (exitCode == null) {
            throw new CommandFailedException(
                    answer.address() + " did not respond with a verdict: is it a Tempo server?");
        }
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            ClientCommand.printJson(answer.text().strip(), terminal, out);
        } else {
            new StatusText(terminal, out).print(status);
        }
        out.flush();
        return exitCode;
    }
}
