package io.tempo.core.peers;

import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.model.TenantId;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Calls to other members. Each has a deadline, so its future always completes. Thread-safe. */
public interface PeerCalls {

    /**
     * Hands spans to a member, which {@linkplain Peer#accept stores} them itself.
     *
     * @param request an OTLP export request; not modified
     * @return fails with an {@link IngestBackpressureException} that says whether the spans may
     *     have been stored
     */
    CompletableFuture<PushResult> push(Member member, TenantId tenant, ByteBuffer request);

    /**
     * Makes the process at a member's address {@linkplain Peer#refresh read the member list}.
     *
     * @return the incarnation that has done so; empty if no process listens there. Fails if the
     *     outcome is unknown
     */
    CompletableFuture<Optional<UUID>> refresh(Member member);
}
