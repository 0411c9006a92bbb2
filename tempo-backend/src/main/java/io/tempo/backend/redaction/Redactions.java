package io.tempo.backend.redaction;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.backend.job.TraceSelector;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.lease.SharedState;

import java.io.IOException;
import java.time.Clock;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Takes wishes that traces be gone, and says how far they are. Thread-safe. */
public final class Redactions {

    /** Where they are in the shared state. */
    private static final String KEY = "redactions";

    /** For as long it is remembered that a redaction was done. */
    static final Duration REMEMBERED = Duration.ofDays(90);

    /** So many can be under way at a time, of all tenants. */
    static final int MOST = 100;

    private final State state;
    private final Clock clock;

    /** The state that the processes share. */
    public interface State {

        /** The state as it is now. */
        ObjectNode read() throws IOException;

        /**
         * Changes it.
         *
         * @param change may be called several times
         */
        void change(Consumer<ObjectNode> change) throws IOException;
    }

    /** Wishes that go into a shared state. */
    public Redactions(State state, Clock clock) {
        this.state = state;
        this.clock = clock;
    }

    /** Wishes that the backend-scheduler of another process sees to. */
    public static Redactions of(SharedState shared, Clock clock) {
        return new Redactions(
                new State() {
                    @Override
                    public ObjectNode read() throws IOException {
                        return shared.state();
                    }

                    @Override
                    public void change(Consumer<ObjectNode> change) throws IOException {
                        shared.update(change);
                    }
                },
                clock);
    }

    /**
     * Asks for traces to be gone. The backend-scheduler sees it within seconds.
     *
     * @param dryRun whether the traces are only counted
     * @throws IllegalStateException if too many redactions are under way
     * @throws IOException if it cannot be written down; it may have been
     */
    public Redaction submit(TenantId tenant, TraceSelector traces, boolean dryRun)
            throws IOException {
        Instant now = clock.instant();
        Redaction redaction = Redaction.of(tenant, traces, dryRun, now);
        state.change(document -> add(document, redaction, now));
        return redaction;
    }

    private static void add(ObjectNode document, Redaction redaction, Instant now) {
        List<Redaction> all = new ArrayList<>(read(document));
        all.removeIf(r -> r.done() != null && r.done().isBefore(now.minus(REMEMBERED)));
        if (all.stream().filter(r -> r.done() == null).count() >= MOST) {
            throw new IllegalStateException(
                    MOST + " redactions are under way: wait until one is done");
        }
        all.add(redaction);
        write(all, document);
    }

    /**
     * The redactions of a tenant, the newest first.
     *
     * @throws IOException if the state cannot be read
     */
    public List<Redaction> of(TenantId tenant) throws IOException {
        try {
            return read(state.read()).stream()
                    .filter(redaction -> redaction.tenant().equals(tenant))
                    .toList()
                    .reversed();
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new IOException("the state of redactions is damaged: " + e.getMessage(), e);
        }
    }

    /**
     * Those in the shared state, the oldest first.
     *
     * @throws IllegalArgumentException or {@link DateTimeException}, if they are damaged
     */
    public static List<Redaction> read(JsonNode document) {
        List<Redaction> all = new ArrayList<>();
        for (JsonNode node : document.path(KEY)) {
            all.add(RedactionJson.read(node));
        }
        return all;
    }

    /** Puts them into the shared state, in place of all that are there. */
    public static void write(List<Redaction> redactions, ObjectNode document) {
        ArrayNode array = document.putArray(KEY);
        redactions.forEach(redaction -> array.add(RedactionJson.write(redaction)));
    }
}
