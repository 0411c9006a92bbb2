package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.ConnectionOptions;
import io.tempo.app.client.TempoApi;
import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.DisplayOptions;
import io.tempo.app.terminal.Terminal;
import io.tempo.app.terminal.TimeRange;

import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * What the parts of {@code tempo query} share: one request, shown as text or, with {@code --json},
 * as it came. The exit code is 0, 1 if the request failed, 2 if the command line was wrong.
 */
abstract class ApiCommand implements Callable<Integer> {

    @Spec private CommandSpec spec;
    @Mixin private ConnectionOptions connection;
    @Mixin private DisplayOptions display;

    @Option(names = "--json", description = "print the server's JSON response unchanged")
    private boolean json;

    private TempoApi api;

    /** What to ask; called once. */
    abstract ApiRequest request();

    /** Lines for standard error after an answer was shown as text. */
    List<String> advice(JsonNode answer, TempoApi api) {
        return List.of();
    }

    /**
     * Shows an answer.
     *
     * @throws CommandFailedException if it says that there is nothing to show
     */
    abstract void show(JsonNode answer, Terminal terminal, PrintWriter out)
            throws CommandFailedException;

    @Override
    public final Integer call() throws CommandFailedException {
        Terminal terminal = display.terminal();
        PrintWriter out = spec.commandLine().getOut();
        try (TempoApi opened = connection.open()) {
            api = opened;
            TempoApi.Answer answer = api.get(request());
            if (json) {
                out.println(terminal.unicode() ? answer.text() : ascii(answer.text()));
            } else {
                JsonNode shown = answer.json();
                show(shown, terminal, out);
                out.flush();
                advice(shown, api).forEach(this::note);
            }
            answer.partial().ifPresent(this::warn);
            return 0;
        } finally {
            out.flush();
        }
    }

    /** For {@link #request}: the query that a text stands for, which standard error shows. */
    final TypedQuery.Meant meant(String text, TimeRange range) {
        TypedQuery.Meant meant = TypedQuery.interpreted(text, range, api);
        meant.notes().forEach(this::note);
        return meant;
    }

    /** The same JSON for an output that cannot show it: only texts hold other characters. */
    private static String ascii(String json) {
        StringBuilder ascii = new StringBuilder(json.length());
        for (int i = 0; i < json.length(); i++) {
            char c = json.charAt(i);
            if (c < 0x7f) {
                ascii.append(c);
            } else {
                ascii.append(String.format("\\u%04x", (int) c));
            }
        }
        return ascii.toString();
    }

    /** One line beside the answer. */
    final void warn(String message) {
        note("warning: " + message);
    }

    private void note(String line) {
        spec.commandLine().getErr().println(Cells.clean(line));
    }

    /** The command line is wrong. */
    final ParameterException wrong(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
