package io.tempo.core.peers;

import io.tempo.core.config.PeersConfig;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.peers.MemberObjects.Heartbeat;
import io.tempo.core.storage.ObjectStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;

/**
 * The life cycle of this instance among its peers: joining, heartbeats, taking over missing
 * members, leaving. It has no threads: the caller runs {@link #heartbeat}, {@link #maintain} and
 * {@link #takeOverMissing} every {@link PeerTimes#tick}, independently of each other. Thread-safe.
 */
public final class Peer {
    /** The folder of all objects of peers. No tenant can have this name. */
    public static final String FOLDER = "@peers/";

    private static final Logger LOG = LoggerFactory.getLogger(Peer.class);
    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final int LEAVE_CALLS = 4;

    private final MemberObjects objects;
    private final Membership membership;
    private final PeerStore store;
    private final PeerCalls calls;
    private final PeerTimes times;
    private final Supplier<UUID> ids;

    /** Read-locked while spans are stored, so that leaving can wait for them. */
    private final ReentrantReadWriteLock storing = new ReentrantReadWriteLock();

    /** Earlier incarnations of this instance, which need no timeout to be known as ended. */
    private final Set<UUID> predecessors = ConcurrentHashMap.newKeySet();

    private volatile Member self;
    private volatile SpanSink sink;
    private volatile boolean announced;
    private volatile boolean leaving;

    // Guarded by this.
    private final Set<UUID> informed = new HashSet<>();
    private long heartbeats;
    private long firstHeartbeatNanos;
    private long lastHeartbeatNanos;
    private boolean left;

    /** Brings the block list up to date by listing the store. */
    @FunctionalInterface
    public interface BlockPoll {
        void poll() throws IOException;
    }

    /**
     * An instance that has not joined yet.
     *
     * @param ids gives each incarnation a random id
     */
    public Peer(
            ObjectStore bucket,
            BlockPoll blocks,
            PeerStore store,
            PeerCalls calls,
            PeerTimes times,
            Supplier<UUID> ids) {
        this.objects = new MemberObjects(bucket);
        this.membership = new Membership(objects, blocks, times);
        this.store = store;
        this.calls = calls;
        this.times = times;
        this.ids = ids;
    }

    /** Whether a store has members, running or not. */
    public static boolean hasMembers(ObjectStore bucket) throws IOException {
        return !new MemberObjects(bucket).list().isEmpty();
    }

    /** The members now. */
    public Roster roster() {
        return membership.roster();
    }

    /** The current incarnation; empty before {@link #join}. */
    public Optional<Member> self() {
        return Optional.ofNullable(self);
    }

    /** Why this instance does not store spans now; empty if it does. */
    public Optional<String> unreadyReason() {
        if (leaving) {
            return Optional.of("the instance is stopping");
        }
        return announced
                ? Optional.empty()
                : Optional.of("the instance is not yet known to all other instances");
    }

    /**
     * Starts the first incarnation. The gRPC listener must be open: other members conclude from a
     * refused connection that a member has ended. The next {@link #heartbeat} announces it.
     *
     * @param sink stores the spans that this instance owns in the {@link PeerStore}
     */
    public synchronized void join(
            String name, String address, PeersConfig.Log log, String version, SpanSink sink)
            throws IOException {
        this.sink = sink;
        become(new Member(ids.get(), name, address, log, version));
    }

    private void become(Member next) throws IOException {
        store.begin(next.id());
        membership.become(next);
        self = next;
        heartbeats = 0;
        informed.clear();
    }

    /**
     * Stores spans here, whichever member owns their traces.
     *
     * @throws IngestBackpressureException also while this instance joins or leaves
     */
    public PushResult accept(TenantId tenant, SpanBatch batch) throws IngestBackpressureException {
        storing.readLock().lock();
        try {
            Optional<String> refusal = unreadyReason();
            if (refusal.isPresent()) {
                throw new IngestBackpressureException(refusal.get(), RETRY);
            }
            return sink.push(tenant, batch);
        } finally {
            storing.readLock().unlock();
        }
    }

    /** Renews this member's object and reads the others'. */
    public synchronized void heartbeat() throws IOException {
        if (left) {
            return;
        }
        boolean overdue =
                heartbeats > 0
                        && (!membership.isListed(self)
                                || times.hasPassed(times.outdated(), lastHeartbeatNanos));
        if (overdue) {
            store.checkFence();
        }
        if (store.isFenced()) {
            if (leaving) {
                return;
            }
            reincarnate();
        }
        if (heartbeats == 0 || overdue || times.hasPassed(times.renewal(), lastHeartbeatNanos)) {
            renew();
        }
        membership.refresh();
        if (!announced) {
            announce();
        } else if (overdue) {
            inform(others());
        }
    }

    private void reincarnate() throws IOException {
        LOG.warn(
                "another instance has taken over the log of this one, which had missed its"
                        + " heartbeats; joining again with a new log");
        afterStoring(() -> announced = false);
        Member old = self;
        predecessors.add(old.id());
        become(new Member(ids.get(), old.name(), old.address(), old.log(), old.version()));
    }

    private void renew() throws IOException {
        long began = times.now();
        objects.write(new Heartbeat(self, heartbeats + 1));
        if (heartbeats++ == 0) {
            firstHeartbeatNanos = times.now();
        }
        lastHeartbeatNanos = began;
    }

    /** Starts to accept spans once no member can answer a query without asking this one. */
    private void announce() {
        List<Member> others = others();
        for (Member other : others) {
            boolean sameDisk = other.name().equals(self.name());
            // Fencing is safe even if the address is shared by mistake.
            boolean replaced =
                    other.log() == PeersConfig.Log.BUCKET && other.address().equals(self.address());
            if (sameDisk || replaced) {
                predecessors.add(other.id());
                informed.add(other.id());
            }
        }
        informed.addAll(inform(others.stream().filter(m -> !informed.contains(m.id())).toList()));
        announced =
                others.stream().allMatch(other -> informed.contains(other.id()))
                        || times.hasPassed(times.outdated(), firstHeartbeatNanos);
    }

    private List<Member> others() {
        return roster().entries().stream()
                .filter(entry -> entry.state() != Roster.State.SELF)
                .map(Roster.Entry::member)
                .toList();
    }

    /** Makes members read the list; returns those that have done so, or do not run. */
    private Set<UUID> inform(List<Member> members) {
        Map<UUID, CompletableFuture<Boolean>> answers = new LinkedHashMap<>();
        for (Member member : members) {
            answers.put(member.id(), calls.refresh(member).handle((_, failure) -> failure == null));
        }
        answers.values().removeIf(answer -> !answer.join());
        return answers.keySet();
    }

    /** Reads the member list now, because another member has joined or left. */
    public void refresh() throws IOException {
        membership.refresh();
        membership.settle();
    }

    /** Drops members that have left, and trims this instance's log. */
    public void maintain() throws IOException {
        try {
            membership.settle();
        } finally {
            store.trimLog();
        }
    }

    /** Recovers the spans of members that have ended without leaving, and removes these members. */
    public void takeOverMissing() throws IOException {
        IOException failure = null;
        Roster roster = roster();
        for (Roster.Entry entry : roster.entries()) {
            try {
                if (!leaving && isToBeRemoved(entry, roster)) {
                    remove(entry.member());
                }
            } catch (IOException e) {
                // One log that cannot be recovered must not hold up the others.
                failure = new IOException(entry.member() + ": " + e.getMessage(), e);
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    private boolean isToBeRemoved(Roster.Entry entry, Roster roster) {
        Member member = entry.member();
        if (entry.state() == Roster.State.SELF || entry.state() == Roster.State.LEAVING) {
            return false;
        }
        if (predecessors.contains(member.id())) {
            // The spans of a local log are here now, so the others must know this member first.
            return (announced || member.log() == PeersConfig.Log.BUCKET) && hasEnded(member);
        }
        if (member.log() == PeersConfig.Log.LOCAL) {
            return entry.silence().compareTo(times.removal()) >= 0 && !answers(member);
        }
        // Members step in one after another, so that usually only one does the work.
        Duration turn = times.outdated().multipliedBy(Math.max(0, roster.active().indexOf(self)));
        return entry.silence().compareTo(times.timeout().plus(turn)) >= 0;
    }

    /**
     * Checks a presumed predecessor: a machine cloned with its disk has the same name, but runs.
     */
    private boolean hasEnded(Member predecessor) {
        if (!answers(predecessor)) {
            return true;
        }
        predecessors.remove(predecessor.id());
        LOG.warn(
                "{} is running with the name or address of this instance. If live_store.wal.path"
                        + " was copied, stop one of the two and delete peers/name in it",
                predecessor);
        return false;
    }

    /**
     * Whether every other member is running, so that no log is waiting for a takeover or a restart.
     * Calls all of them.
     */
    public boolean areAllRunning() {
        return roster().doubt().isEmpty() && others().stream().allMatch(this::answers);
    }

    private boolean answers(Member member) {
        return calls.refresh(member)
                .exceptionally(_ -> Optional.empty())
                .join()
                .equals(Optional.of(member.id()));
    }

    private void remove(Member member) throws IOException {
        if (member.log() == PeersConfig.Log.BUCKET) {
            LOG.info("taking over the log of {}", member);
            store.takeOver(member.id());
        } else if (!predecessors.contains(member.id())) {
            LOG.warn(
                    "removing {}, which has been missing for {} min. Spans that it had not flushed"
                            + " are absent from answers until it restarts with its disk;"
                            + " peers.log: bucket prevents this",
                    member,
                    times.removal().toMinutes());
        }
        objects.delete(member.id());
        refresh();
        inform(others());
    }

    /** Refuses further spans, which other members then take, and waits for those being stored. */
    public void stopAccepting() {
        afterStoring(() -> leaving = true);
    }

    private void afterStoring(Runnable change) {
        storing.writeLock().lock();
        try {
            change.run();
        } finally {
            storing.writeLock().unlock();
        }
    }

    /**
     * Stores all spans in blocks and leaves. When this returns, the reachable members know these
     * blocks and no longer query this instance.
     *
     * @throws IOException if spans remain in the log; this instance then counts as missing
     */
    public void leave() throws IOException {
        stopAccepting();
        if (self == null) {
            return;
        }
        boolean drained = false;
        try {
            drained = store.drain();
        } finally {
            synchronized (this) {
                left = true;
            }
        }
        if (!drained) {
            throw new IOException(
                    self.log() == PeersConfig.Log.BUCKET
                            ? "some spans are only in the log; another instance will take it over"
                            : "some spans are only on this disk; restart the instance with it");
        }
        objects.delete(self.id());
        // A member with many blocks may need longer to list them than one call waits.
        List<Member> uninformed = new ArrayList<>(others());
        for (int call = 0; call < LEAVE_CALLS && !uninformed.isEmpty(); call++) {
            Set<UUID> done = inform(uninformed);
            List<Member> active = roster().active();
            uninformed.removeIf(member -> done.contains(member.id()) || !active.contains(member));
        }
    }
}
