package io.tempo.core.peers.remote;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.UnsafeByteOperations;

import io.tempo.core.model.TenantId;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.PeerCalls;
import io.tempo.core.peers.PushOutcome;
import io.tempo.core.peerspb.PushRequest;
import io.tempo.core.server.GrpcChannels;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Calls other members. One whose connection or ping has failed is {@linkplain #unreachable
 * unreachable} until it answers again. Thread-safe.
 */
public final class PeerClient implements PeerCalls, AutoCloseable {
    private final GrpcChannels channels;
    private final Duration patience;
    private final Duration pushSpacing;
    private final Map<Member, Remote> members = new ConcurrentHashMap<>();
    private volatile boolean closed;

    private record Remote(PeerLink link, PeerPushes pushes) {}

    /**
     * Creates a client, which closes the channels when it is closed.
     *
     * @param patience {@link io.tempo.core.peers.PeerTimings#patience}
     * @param pushSpacing how long spans may wait to be batched with others
     */
    public PeerClient(GrpcChannels channels, Duration patience, Duration pushSpacing) {
        this.channels = channels;
        this.patience = patience;
        this.pushSpacing = pushSpacing;
    }

    private Remote remote(Member member) {
        Remote remote = members.computeIfAbsent(member, this::connect);
        if (closed) {
            remote.link.close();
        }
        return remote;
    }

    private Remote connect(Member member) {
        PeerLink link = new PeerLink(member, channels, patience);
        return new Remote(link, new PeerPushes(link, pushSpacing));
    }

    private PeerLink link(Member member) {
        return remote(member).link;
    }

    /** Forgets all other members, and stops pinging them. */
    public void retain(Collection<Member> kept) {
        for (Member member : List.copyOf(members.keySet())) {
            if (!kept.contains(member)) {
                Optional.ofNullable(members.remove(member)).ifPresent(gone -> gone.link.close());
            }
        }
    }

    @Override
    public CompletableFuture<PushOutcome> push(Member member, TenantId tenant, ByteBuffer spans) {
        PushRequest request =
                PushRequest.newBuilder()
                        .setTenant(tenant.value())
                        .setSpans(UnsafeByteOperations.unsafeWrap(spans))
                        .build();
        return remote(member).pushes.push(request);
    }

    @Override
    public CompletableFuture<Boolean> ping(Member member) {
        return link(member).ping();
    }

    @Override
    public CompletableFuture<Boolean> refresh(Member member) {
        return link(member).refresh();
    }

    @Override
    public boolean isUnreachable(Member member) {
        return unreachable(member).isPresent();
    }

    /** Why a member is not called now; empty if it is. */
    public Optional<String> unreachable(Member member) {
        return Optional.ofNullable(members.get(member)).flatMap(remote -> remote.link.problem());
    }

    /** The largest answer that a member may send, in bytes. */
    public int maxReceiveBytes() {
        return channels.maxReceiveBytes();
    }

    /**
     * A gRPC stub for a member.
     *
     * @throws IOException if the member's address is invalid
     */
    public <T> T stub(Member member, Class<T> type) throws IOException {
        return link(member).stub(type);
    }

    /**
     * Waits for a call for as long as its member answers pings.
     *
     * @return fails if the call does or the member hangs. Cancelling it cancels the call
     */
    public <T> CompletableFuture<T> watch(Member member, ListenableFuture<T> call) {
        return link(member).watch(GrpcFutures.completable(call));
    }

    /**
     * Records that a call has failed, and starts to ping the member.
     *
     * @return the reason, in a few words
     */
    public String failed(Member member, Throwable failure) {
        return link(member).failed(failure);
    }

    /** Whether a member is reachable, and has not failed a {@link #checkStore} lately. */
    public boolean canReadStore(Member member) {
        return link(member).canReadStore();
    }

    /**
     * Checks, without blocking, on a member whose reads of the store a caller is waiting for. If
     * they take long, the member is periodically asked to read the member list, which distinguishes
     * a long job from a hanging store.
     *
     * @param sinceNanos when the caller began to wait, by {@link System#nanoTime}
     * @return {@link #canReadStore}
     */
    public boolean checkStore(Member member, long sinceNanos) {
        return link(member).checkStore(sinceNanos);
    }

    @Override
    public void close() {
        closed = true;
        retain(List.of());
        channels.close();
    }
}
