package io.tempo.core.peers;

import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;

/** What became of spans that were handed to a member. */
public sealed interface PushOutcome {

    /** They are durable, except those that a limit kept out. */
    record Stored(PushResult result) implements PushOutcome {}

    /** None was stored, so another member can take them. */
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
