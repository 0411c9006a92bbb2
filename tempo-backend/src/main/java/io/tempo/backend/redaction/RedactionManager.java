package io.tempo.backend.redaction;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.UnsupportedConditionException;
import io.tempo.core.storage.lease.SharedState;
import io.tempo.core.traceql.engine.TraceQlEvaluationException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Clock;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Accepts redaction requests and reports their progress. Thread-safe. */
public final class RedactionManager {

    private static final Logger LOG = LoggerFactory.getLogger(RedactionManager.class);

    /** The field of the shared state that holds the redactions. */
    private static final String KEY = "redactions";

    /** Finished redactions stay in the list for this long. */
    private static final Duration REMEMBERED = Duration.ofDays(90);

    /** The limit of open redactions, over all tenants. */
    private static final int MOST = 100;

    private final State state;
    private final RedactionSelectorStore selectors;
    private final Clock clock;

    /** The state that the processes share. */
    public interface State {

        /** The current state. */
        ObjectNode read() throws IOException;

        /**
         * Changes the state.
         *
         * @param change may be called several times
         */
        void change(Consumer<ObjectNode> change) throws IOException;
    }

    /**
     * Redactions in a shared state.
     *
     * @param objects the store of the blocks
     */
    public RedactionManager(State state, ObjectStore objects, Clock clock) {
        this.state = state;
        this.selectors = new RedactionSelectorStore(objects);
        this.clock = clock;
    }

    /** Redactions that the backend-scheduler of another process carries out. */
    public static RedactionManager of(SharedState shared, ObjectStore objects, Clock clock) {
        return new RedactionManager(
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
                objects,
                clock);
    }

    /**
     * Submits a redaction. The backend-scheduler sees it within seconds.
     *
     * @param dryRun whether the traces are only counted
     * @param caller who submits the redaction, for the log
     * @throws TooManyRedactionsException if the limit of open redactions is reached
     * @throws IOException if the request cannot be stored; it may have been
     */
    public Redaction submit(
            TenantId tenant, RedactionSelector traces, boolean dryRun, String caller)
            throws IOException {
        Instant now = clock.instant();
        Redaction redaction = Redaction.of(tenant, traces, dryRun, now);
        selectors.put(redaction, traces);
        try {
            state.change(document -> add(document, redaction, now));
        } catch (TooManyRedactionsException | UnsupportedConditionException e) {
            selectors.delete(redaction);
            throw e;
        }
        LOG.info(
                "{} {} of tenant {} requested by {}: {}",
                dryRun ? "dry run of redaction" : "redaction",
                redaction.id(),
                tenant,
                caller,
                redaction.what());
        return redaction.withTraces(traces);
    }

    private static void add(ObjectNode document, Redaction redaction, Instant now) {
        List<Redaction> all = new ArrayList<>(read(document));
        all.removeIf(r -> r.done() != null && r.done().isBefore(now.minus(REMEMBERED)));
        if (all.stream().filter(r -> r.done() == null).count() >= MOST) {
            throw new TooManyRedactionsException(MOST);
        }
        all.add(redaction);
        write(all, document);
    }

    /**
     * The redactions of a tenant, newest first; open ones with their selectors.
     *
     * @throws IOException if the state cannot be read
     */
    public List<Redaction> of(TenantId tenant) throws IOException {
        return matching(redaction -> redaction.tenant().equals(tenant));
    }

    /**
     * Returns a version of the redactions that concern a trace, for a process that stores a copy of
     * it outside the blocks. If the version is the same before the trace is read and after the copy
     * is stored, no redaction can have missed the copy: one that is submitted later finds it in the
     * store.
     *
     * @param spans the trace's spans, as far as they are known yet
     * @return empty while a redaction may be removing the trace
     * @throws IOException if the state or a redaction's objects cannot be read
     */
    public Optional<String> version(TenantId tenant, TraceId trace, TracesData spans)
            throws IOException {
        StringBuilder version = new StringBuilder();
        for (Redaction redaction : matching(r -> r.tenant().equals(tenant) && !r.dryRun())) {
            if (redaction.done() == null
                    && !redaction.erased()
                    && mayRemove(redaction, trace, spans)) {
                return Optional.empty();
            }
            version.append(redaction.id()).append(redaction.hidden());
        }
        return Optional.of(version.toString());
    }

    private boolean mayRemove(Redaction redaction, TraceId trace, TracesData spans)
            throws IOException {
        RedactionSelector traces = redaction.traces();
        if (traces == null) {
            return true;
        }
        if (traces.keepLaterSpans() && redaction.hidden() != null) {
            return false;
        }
        try {
            // A trace that the search finds later, by other spans, loses its copy then.
            if (traces.needsSearch()
                    && redaction.search() != Redaction.Search.COMPLETE
                    && redaction.withoutLaterTraces(traces).selects(spans)) {
                return true;
            }
        } catch (IllegalArgumentException | TraceQlEvaluationException unknown) {
            return true;
        }
        return !selectors.chosen(redaction, traces, Set.of(trace)).isEmpty();
    }

    /** Finds one of a {@linkplain #of(TenantId) tenant's redactions} by its ID. */
    Optional<Redaction> find(TenantId tenant, String id) throws IOException {
        return matching(r -> r.tenant().equals(tenant) && r.id().toString().equals(id)).stream()
                .findAny();
    }

    private List<Redaction> matching(Predicate<Redaction> filter) throws IOException {
        List<Redaction> all;
        try {
            all = read(state.read());
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new IOException("the state of redactions is damaged: " + e.getMessage(), e);
        }
        List<Redaction> found = new ArrayList<>();
        for (Redaction redaction : all.reversed()) {
            if (filter.test(redaction)) {
                found.add(
                        redaction.done() == null
                                ? redaction.withTraces(selectors.get(redaction).orElse(null))
                                : redaction);
            }
        }
        return found;
    }

    /**
     * The redactions in the shared state, oldest first.
     *
     * @throws IllegalArgumentException or {@link DateTimeException}, if they are malformed
     */
    public static List<Redaction> read(JsonNode document) {
        List<Redaction> all = new ArrayList<>();
        for (JsonNode node : document.path(KEY)) {
            all.add(RedactionJson.read(node));
        }
        return all;
    }

    /** Replaces the redactions in the shared state. */
    public static void write(List<Redaction> redactions, ObjectNode document) {
        ArrayNode array = document.putArray(KEY);
        redactions.forEach(redaction -> array.add(RedactionJson.write(redaction)));
    }
}
