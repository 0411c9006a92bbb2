package io.tempo.app;

import static io.opentelemetry.proto.trace.v1.Status.StatusCode.STATUS_CODE_UNSET;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multimap;

import io.tempo.core.json.Json;
import io.tempo.core.testing.Eventually;
import io.tempo.integration.PinnedTraces;
import io.tempo.integration.RootSpans;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Redactions that are submitted just before a process is replaced. Each removes the traces of one
 * account, of which half were sent at the start and half just now. One of the old ones is pinned.
 * For one thread.
 */
final class OpenRedactions {

    private static final int TRACES = 20;

    private final TempoClient frontend;
    private final Consumer<byte[]> sender;

    /** The account with this number is never redacted. */
    private final int keptAccount;

    /** The id of the redaction of each account so far. */
    private final List<String> ids = new ArrayList<>();

    /** For each account, the id of an old trace and then of a recent one. */
    private final Multimap<Integer, String> traceIds = ArrayListMultimap.create();

    /** Sends the old traces for so many redactions. */
    OpenRedactions(int redactions, TempoClient frontend, Consumer<byte[]> sender)
            throws IOException, InterruptedException {
        this.frontend = frontend;
        this.sender = sender;
        this.keptAccount = redactions;
        for (int account = 0; account <= keptAccount; account++) {
            send(account, 120);
        }
        for (String id : traceIds.values()) {
            Eventually.until(
                    "the trace has arrived",
                    () -> frontend.get("/api/traces/" + id).statusCode() == 200);
            assertThat(PinnedTraces.pin(frontend, id, "").statusCode()).isEqualTo(200);
        }
    }

    private void send(int account, int secondsAgo) {
        long end = Instant.now().getEpochSecond() - secondsAgo;
        traceIds.put(account, RootSpans.traceId("accounts", route(account), end - 1));
        sender.accept(
                RootSpans.request(
                        "accounts", route(account), end - TRACES, end, STATUS_CODE_UNSET));
    }

    private static String route(int account) {
        return "GET /account-" + (char) ('a' + account);
    }

    private static String query(int account) {
        return "{ name = \"%s\" }".formatted(route(account));
    }

    /** The aggregate joins fragments, which drops the duplicates of the previous release. */
    private long count(int account) throws IOException, InterruptedException {
        String query = TestTempo.encode(query(account) + " | count() > 0 | count_over_time()");
        return frontend.json("/api/metrics/query?since=2h&q=" + query)
                .at("/series/0/value")
                .asLong();
    }

    /** Sends the recent traces of the next account, and submits its redaction. */
    void submitNext() throws IOException, InterruptedException {
        int account = ids.size();
        send(account, 1);
        Eventually.passes(
                "the account's traces are found",
                () -> assertThat(count(account)).isEqualTo(2 * TRACES));
        byte[] body = Json.MAPPER.writeValueAsBytes(Map.of("query", query(account)));
        HttpResponse<String> response =
                frontend.http()
                        .send(
                                frontend.request("/api/redactions")
                                        .POST(HttpRequest.BodyPublishers.ofByteArray(body))
                                        .build(),
                                HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(202);
        ids.add(Json.MAPPER.readTree(response.body()).path("id").asText());
    }

    /**
     * Checks that no trace is found that a redaction has reported as hidden, and that the accounts
     * without a redaction have all their traces. Returns the state of each redaction.
     */
    List<String> check() throws IOException, InterruptedException {
        List<String> states = new ArrayList<>();
        for (int account = 0; account < ids.size(); account++) {
            JsonNode redaction = frontend.json("/api/redactions/" + ids.get(account));
            String state = redaction.path("state").asText();
            assertThat(state).as("%s", redaction).isIn("rewriting", "deleting", "done");
            if (!state.equals("rewriting")) {
                assertThat(count(account)).as("traces of %s", redaction).isZero();
                checkLookups(account, 404);
            }
            states.add(state);
        }
        for (int account = ids.size(); account <= keptAccount; account++) {
            assertThat(count(account)).as(query(account)).isEqualTo(TRACES);
            checkLookups(account, 200);
            String pinned = Iterables.getOnlyElement(traceIds.get(account));
            assertThat(frontend.json("/api/pins/" + pinned).path("pins")).hasSize(1);
        }
        return states;
    }

    private void checkLookups(int account, int status) throws IOException, InterruptedException {
        for (String id : traceIds.get(account)) {
            assertThat(frontend.get("/api/traces/" + id).statusCode()).as(id).isEqualTo(status);
        }
    }

    /** Waits until all redactions are done. The test's timeout ends a wait that is in vain. */
    void awaitDone() throws IOException, InterruptedException {
        for (List<String> states = check();
                !states.stream().allMatch("done"::equals);
                states = check()) {
            System.out.println("the redactions are " + states);
            Thread.sleep(10_000);
        }
    }
}
