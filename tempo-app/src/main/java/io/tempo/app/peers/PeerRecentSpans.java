package io.tempo.app.peers;

import com.google.common.base.Suppliers;

import io.tempo.backend.redaction.RecentSpans;
import io.tempo.backend.redaction.ReplicaSnapshot;
import io.tempo.core.config.PeersConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.MembershipSnapshot;
import io.tempo.core.peers.PeerLifecycle;
import io.tempo.livestore.LiveStore;
import io.tempo.livestore.PeerLiveStore;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Tells a redaction which of a replica's spans are not in stored blocks yet. Each running replica
 * reports its own spans. This class also makes the redaction wait for stopped replicas whose logs
 * still have spans. Thread-safe.
 */
public final class PeerRecentSpans implements RecentSpans {
    private final PeerLifecycle peer;
    private final PeerLiveStore store;
    private final Function<LiveStore, RecentSpans> spansOf;

    private LiveStore liveStore;
    private RecentSpans own;

    /**
     * Creates the recent spans of this replica.
     *
     * @param spansOf returns the recent spans in one incarnation's live store
     */
    public PeerRecentSpans(
            PeerLifecycle peer, PeerLiveStore store, Function<LiveStore, RecentSpans> spansOf) {
        this.spansOf = spansOf;
        this.peer = peer;
        this.store = store;
    }

    private synchronized RecentSpans own() throws IOException {
        LiveStore now =
                store.liveStore().orElseThrow(() -> new IOException("the live-store is starting"));
        if (now != liveStore) {
            liveStore = now;
            own = spansOf.apply(now);
        }
        return own;
    }

    @Override
    public String mark(TenantId tenant) throws IOException {
        return own().mark(tenant);
    }

    @Override
    public boolean areStored(TenantId tenant, String mark) throws IOException {
        return own().areStored(tenant, mark) && peer.areAllRunning();
    }

    @Override
    public Requests requests(TenantId tenant) throws IOException {
        Requests here = own().requests(tenant);
        return () -> {
            // Forget the requests in the bucket first, so that they cannot be restored afterwards.
            store.forgetStoredRequests(tenant);
            here.forget();
        };
    }

    @Override
    public Copies copies(TenantId tenant) throws IOException {
        RecentSpans incarnation = own();
        Copies blocks = incarnation.copies(tenant);
        Supplier<BooleanSupplier> logPurge = Suppliers.memoize(store::purgeLog);
        return () -> {
            // A later incarnation has deleted the folder of this one.
            Optional<String> local = own().equals(incarnation) ? blocks.purge() : Optional.empty();
            return local.isPresent() ? local : purgeLogs(logPurge.get());
        };
    }

    private Optional<String> purgeLogs(BooleanSupplier isOwnLogTrimmed) throws IOException {
        if (!isOwnLogTrimmed.getAsBoolean()) {
            return Optional.of(
                    "the log in " + PeerLifecycle.FOLDER + "log/ has not been trimmed yet");
        }
        if (!peer.areAllRunning()) {
            return Optional.of("a replica is missing; see /status/peers");
        }
        store.purgeLeftovers();
        return Optional.empty();
    }

    @Override
    public Optional<ReplicaSnapshot> instances() {
        MembershipSnapshot snapshot = peer.membership();
        Optional<Member> self = peer.self();
        List<ReplicaSnapshot.Instance> others =
                snapshot.members().stream()
                        .filter(member -> !self.equals(Optional.of(member)))
                        .map(PeerRecentSpans::instance)
                        .toList();
        return Optional.of(
                new ReplicaSnapshot(
                        self.map(PeerRecentSpans::instance), others, snapshot.doubt().isEmpty()));
    }

    private static ReplicaSnapshot.Instance instance(Member member) {
        return new ReplicaSnapshot.Instance(
                member.name(), member.id(), member.log() == PeersConfig.Log.LOCAL);
    }

    @Override
    public boolean areAllStored(Duration age) {
        return peer.areAllStored(age);
    }

    @Override
    public boolean awaitsTakeover() {
        return !peer.areAllRunning();
    }
}
