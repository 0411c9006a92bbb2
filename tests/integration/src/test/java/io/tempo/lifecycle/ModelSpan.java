package io.tempo.lifecycle;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** A span of the model, or a log record with an exception, and what has happened to it. */
final class ModelSpan {

    enum State {
        UNSENT,
        /** It is in the Kafka receiver's topic, and no query has found it yet. */
        QUEUED,
        STORED,
        /** It may be stored or not, as while its redaction is running. */
        IN_DOUBT,
        /** Its redaction says that no query finds it. */
        HIDDEN,
        /** Its redaction is done. */
        ERASED
    }

    final ModelTrace trace;

    /** Null for a root. For a log record, the span in which it was logged. */
    final ModelSpan parent;

    final long id;
    final String service;
    final String name;
    final Instant start;

    /** A text that only this span has. It identifies the span in results and in stored bytes. */
    final String value;

    final Map<String, String> attributes = new LinkedHashMap<>();
    boolean isError;
    boolean isLogRecord;

    /** The ID of a redaction that must keep it, although it selects its trace; empty if none. */
    String keptBy = "";

    State state = State.UNSENT;

    // The bounds of the time from which its retention counts.
    Instant earliestArrival = Instant.MAX;
    Instant latestArrival = Instant.MAX;

    /** Since when a retention policy has allowed to drop it; empty if none has. */
    Optional<Instant> expirableSince = Optional.empty();

    /** How often Tempo 2 has stored it. Only a result with a warning may count these copies. */
    int copies = 1;

    /** How many further copies replicas may have stored of retries. These too need a warning. */
    int repeats;

    /**
     * Whether the Kafka receiver may repeat it, which can be later than replicas expect a retry.
     */
    boolean mayRepeatLate;

    ModelSpan(
            ModelTrace trace,
            ModelSpan parent,
            String service,
            String name,
            Instant start,
            String value) {
        this.trace = trace;
        this.parent = parent;
        this.id = trace.spans.size() + 1L;
        this.service = service;
        this.name = name;
        this.start = start;
        this.value = value;
        trace.spans.add(this);
    }

    boolean has(String key, String text) {
        return text.equals(attributes.get(key));
    }

    void arrives(State next, Instant time) {
        state = next;
        earliestArrival = time;
        latestArrival = time;
        expirableSince = Optional.empty();
    }

    @Override
    public String toString() {
        return "%s (%s of %s in trace %s of %s, starts %s, arrived %s, %s)"
                .formatted(
                        value, name, service, trace.id, trace.tenant, start, latestArrival, state);
    }
}
