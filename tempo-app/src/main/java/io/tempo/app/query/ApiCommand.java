package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApi;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.Terminal;

import java.io.PrintWriter;
import java.util.List;

/** A command with one request, shown as text or, with {@code --json}, as it came. */
abstract class ApiCommand extends ClientCommand {

    /** What to ask; called once. */
    abstract ApiRequest request();

    @Override
    void run(TempoApi api, boolean json, Terminal terminal, PrintWriter out)
            throws CommandFailedException {
        TempoApi.Answer answer = api.get(request());
        if (json) {
            printJson(answer.text(), terminal, out);
        } else {
            JsonNode shown = answer.json();
            show(shown, terminal, out);
            out.flush();
            advice(shown, api).forEach(this::note);
        }
        answer.partial().ifPresent(this::warn);
    }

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
}
