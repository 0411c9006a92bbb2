package io.tempo.core.peers;

import io.tempo.core.model.TenantId;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/** Calls to other members. Each has a deadline, so its future always completes. Thread-safe. */
public interface PeerCalls {

    /**
     * Hands spans to a member, which {@linkplain PeerLifecycle#receive stores} them itself. No
     * other process at its address does.
     *
     * @param request an OTLP export request; not modified
     * @return never fails
     */
    CompletableFuture<PushOutcome> push(Member member, TenantId tenant, ByteBuffer request);

    /**
     * Asks whether a member runs.
     *
     * @return false if its port refuses connections, or another incarnation answers there. Fails if
     *     there is no answer
     */
    CompletableFuture<Boolean> ping(Member member);

    /** Pings a member, which first {@linkplain PeerLifecycle#refresh reads the member list}. */
    CompletableFuture<Boolean> refresh(Member member);

    /** Whether the last call to a member has failed. */
    boolean isUnreachable(Member member);
}
