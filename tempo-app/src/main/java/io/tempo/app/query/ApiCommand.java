package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.Terminal;
import io.tempo.core.search.Caveats;

import java.io.PrintWriter;
import java.util.Optional;

/** A command with one request, shown as text or, with {@code --json}, as it came. */
abstract class ApiCommand extends ClientCommand {

    private TempoApiClient.Answer response;

    /** The response, for {@link #show} and {@link #conclude} to bind it to a record. */
    final TempoApiClient.Answer response() {
        return response;
    }

    /** What to ask; called once. */
    abstract ApiRequest request();

    @Override
    void run(TempoApiClient api, boolean json, Terminal terminal, PrintWriter out)
            throws CommandFailedException {
        TempoApiClient.Answer answer = api.get(request());
        response = answer;
        JsonNode body = answer.json();
        if (json) {
            printJson(answer.text(), terminal, out);
        } else {
            show(body, terminal, out);
        }
        out.flush();
        Caveats caveats = caveats(answer, body);
        notices.report(caveats);
        more(body, caveats).ifPresent(notices::note);
        conclude(body, json, api);
    }

    /** What the result lacks. */
    Caveats caveats(TempoApiClient.Answer answer, JsonNode body) {
        return answer.caveats(body);
    }

    /** How to get more, if the answer has reached the request's limit. */
    Optional<String> more(JsonNode answer, Caveats caveats) {
        return caveats.limited().containsAll(Caveats.LIMIT_REACHED.limited())
                ? Optional.of("more may match: raise --limit")
                : Optional.empty();
    }

    /**
     * Follows the output, in either form.
     *
     * @throws CommandFailedException if the answer lacks what was asked for
     */
    void conclude(JsonNode answer, boolean json, TempoApiClient api) throws CommandFailedException {}

    /**
     * Shows an answer.
     *
     * @throws CommandFailedException if it is malformed
     */
    abstract void show(JsonNode answer, Terminal terminal, PrintWriter out)
            throws CommandFailedException;
}
