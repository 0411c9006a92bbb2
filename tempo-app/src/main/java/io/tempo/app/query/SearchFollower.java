package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.ServerUnavailableException;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.CommandWarnings;
import io.tempo.app.terminal.TimeRange;
import io.tempo.core.cause.DetailsHint;

import java.time.Duration;
import java.time.Instant;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Follows new traces by repeating a search with a cursor. A server remembers arrivals only for
 * seconds, so after an outage the gap is searched by span time instead. Not thread-safe.
 */
final class SearchFollower {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final int MAX_NEW_TRACES = 1000;
    private static final String NO_CURSOR = "0";

    /** Spans that ended this long before an outage may have been sent during it. */
    private static final long MAX_EXPORT_DELAY_SECONDS = 60;

    private final TempoApiClient api;
    private final String query;
    private final CommandWarnings notices;
    private final FollowedTraceDeduplicator traces = new FollowedTraceDeduplicator();
    private final long beganSeconds = Instant.now().getEpochSecond();
    private long answeredSeconds;
    private String cursor = NO_CURSOR;

    SearchFollower(TempoApiClient api, String query, CommandWarnings notices) {
        this.api = api;
        this.query = DetailsHint.addedTo(query);
        this.notices = notices;
    }

    /**
     * Prints the newest traces, and then each new one, until it is done or interrupted.
     *
     * @throws CommandFailedException if the first request fails, or a later one is refused
     */
    void run(int newest, Consumer<JsonNode> print, BooleanSupplier isDone)
            throws CommandFailedException {
        search(request(newest), print);
        while (!isDone.getAsBoolean() && pause()) {
            boolean isConnected = !cursor.equals(NO_CURSOR);
            try {
                ApiRequest request = request(MAX_NEW_TRACES);
                search(isConnected ? request : request.with(missedTime()), print);
                if (!isConnected) {
                    notices.note(
                            "reconnected, and searched the missed time; traces whose spans arrived"
                                    + " late may be missing");
                }
            } catch (ServerUnavailableException e) {
                cursor = NO_CURSOR;
                if (isConnected) {
                    notices.note(e.getMessage() + "; reconnecting");
                }
            }
        }
    }

    private ApiRequest request(int limit) {
        return new ApiRequest("api", "search")
                .with("q", query)
                .with("limit", limit)
                .with("cursor", cursor);
    }

    private TimeRange missedTime() {
        long start = Math.max(beganSeconds, answeredSeconds - MAX_EXPORT_DELAY_SECONDS);
        // A sender's clock may be ahead.
        return new TimeRange(start, Instant.now().getEpochSecond() + MAX_EXPORT_DELAY_SECONDS);
    }

    private void search(ApiRequest request, Consumer<JsonNode> print)
            throws CommandFailedException {
        long askedSeconds = Instant.now().getEpochSecond();
        TempoApiClient.Answer response = api.get(request);
        JsonNode answer = response.json();
        if (!answer.has("cursor")) {
            throw new CommandFailedException("this server cannot follow new traces");
        }
        cursor = answer.get("cursor").asText();
        answeredSeconds = askedSeconds;
        traces.next(answer).forEach(print);
        notices.report(response.caveats(answer));
        if (answer.path("traces").size() >= MAX_NEW_TRACES) {
            notices.note("warning: more traces arrive than are shown: narrow the query");
        }
    }

    private static boolean pause() {
        try {
            Thread.sleep(POLL_INTERVAL);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
