package io.tempo.core.peers;

import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;

/** The outcome of forwarding spans to another replica. */
public sealed interface PushOutcome {

    /** The spans are durable, except those that a limit has rejected. */
    record Stored(PushResult result) implements PushOutcome {}

    /** No span was stored, so another member can take them. */
    record Refused(IngestBackpressureException reason) implements PushOutcome {}

    /** The member hangs, or cannot write its log. It may store them if it recovers. */
    record Stalled(IngestBackpressureException reason) implements PushOutcome {}

    /** The call broke off, as when the member crashes. They may be stored. */
    record Unknown(IngestBackpressureException reason) implements PushOutcome {}

    /** The outcome that a member's own refusal stands for. */
    static PushOutcome of(IngestBackpressureException refusal) {
        return refusal.mayBeStored() ? new Stalled(refusal) : new Refused(refusal);
    }
}
