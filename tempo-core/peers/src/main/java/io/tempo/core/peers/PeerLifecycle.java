package io.tempo.core.peers;

import io.tempo.core.config.PeersConfig;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.peers.MemberStore.Heartbeat;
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
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The life cycle of this instance among its peers: joining, heartbeats, taking over missing
 * members, leaving. It has no threads: the caller runs {@link #heartbeat}, {@link #maintain} and
 * {@link #takeOverMissing} every {@link PeerTimings#tick}, independently of each other; the last
 * one may run more often. Thread-safe.
 */
public final class PeerLifecycle {
    /** The folder of all objects of peers. No tenant can have this name. */
    public static final String FOLDER = "@peers/";

    private static final Logger LOG = LoggerFactory.getLogger(PeerLifecycle.class);
    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final int LEAVE_CALLS = 6;

    private final MemberStore objects;
    private final Membership membership;
    private final MemberProber probes;
    private final TakeoverScheduler takeovers;
    private final PeerLocalSpans store;
    private final RecentRequests requests;
    private final PeerCalls calls;
    private final PeerTimings times;
    private final Supplier<UUID> ids;

    /** Read-locked while spans are stored, so that leaving can wait for them. */
    private final ReentrantReadWriteLock storing = new ReentrantReadWriteLock();

    private volatile Member self;
    private volatile SpanSink sink;
    private volatile boolean announced;
    private volatile boolean leaving;
    private volatile long lastHeartbeatNanos;

    /** A running member that publishes this one's address, and keeps it from being announced. */
    private volatile Optional<Member> rival = Optional.empty();

    private volatile boolean hasLeftovers = true;

    /** Whether the log of an earlier incarnation, with the requests in it, awaits its takeover. */
    private volatile boolean awaitsPredecessor;

    private volatile long firstHeartbeatNanos;

    /** The members at the last {@link #restoreRequests}; null before that of this incarnation. */
    private Set<UUID> restoredAmong;

    /** Guards {@link #restoredAmong}. */
    private final Object restoring = new Object();

    // For the thread of takeovers.
    private long pingedNanos;
    private long sweptNanos;

    // Guarded by this.
    private final Set<UUID> informed = new HashSet<>();
    private long heartbeats;
    private boolean left;

    /**
     * Creates an instance that has not joined yet.
     *
     * @param requests recognises repeated requests
     * @param ids gives each incarnation a random id
     */
    public PeerLifecycle(
            PeerSharedStorage backend,
            PeerLocalSpans store,
            RecentRequests requests,
            PeerCalls calls,
            PeerTimings times,
            Supplier<UUID> ids) {
        this.objects = new MemberStore(backend.objects());
        this.membership = new Membership(objects, backend, times);
        this.probes = new MemberProber(calls, membership, times);
        this.takeovers = new TakeoverScheduler(probes, times);
        this.pingedNanos = times.now() - times.tick().toNanos();
        this.store = store;
        this.requests = requests;
        this.calls = calls;
        this.times = times;
        this.ids = ids;
    }

    /** Whether a store has members, running or not. */
    public static boolean hasMembers(ObjectStore bucket) throws IOException {
        return !new MemberStore(bucket).list().isEmpty();
    }

    /** Returns a snapshot of the current members. */
    public MembershipSnapshot membership() {
        return membership.snapshot();
    }

    /** The current incarnation; empty before {@link #join}. */
    public Optional<Member> self() {
        return Optional.ofNullable(self);
    }

    /** Why a load balancer should not send requests here; empty if it should. */
    public Optional<String> unreadyReason() {
        return refusal().or(this::storeProblem);
    }

    /** Why this instance cannot use the bucket that holds its log; empty if it can. */
    private Optional<String> storeProblem() {
        Member now = self;
        // An idle log makes no requests, so only the heartbeat shows that the bucket is gone.
        if (now != null
                && now.log() == PeersConfig.Log.BUCKET
                && times.hasPassed(times.outdated().multipliedBy(2), lastHeartbeatNanos)) {
            return Optional.of("the instance cannot write its heartbeat to object storage");
        }
        return store.logProblem();
    }

    /** Why this instance does not store spans now; empty if it does. */
    private Optional<String> refusal() {
        if (leaving) {
            return Optional.of("the instance is stopping");
        }
        if (announced) {
            return awaitsPredecessor && !times.hasPassed(times.outdated(), firstHeartbeatNanos)
                    ? Optional.of("the instance is recovering the log of its predecessor")
                    : Optional.empty();
        }
        return rival.map(PeerLifecycle::describeRival)
                .or(() -> Optional.of("the instance is not yet known to all other instances"));
    }

    private static String describeRival(Member rival) {
        return "instance %s also publishes the address %s. Set peers.advertise_address of each instance to an address of its own"
                .formatted(rival.name(), rival.address());
    }

    /**
     * Starts the first incarnation. The gRPC listener must be open: other members conclude from a
     * refused connection that a member has ended. The next {@link #heartbeat} announces it.
     *
     * @param sink stores the spans that this instance owns in the {@link PeerLocalSpans}
     */
    public synchronized void join(
            String name, String address, PeersConfig.Log log, String version, SpanSink sink)
            throws IOException {
        this.sink = sink;
        become(new Member(ids.get(), name, address, log, version));
    }

    private void become(Member next) throws IOException {
        store.begin(next.id(), requests);
        membership.become(next);
        lastHeartbeatNanos = times.now();
        self = next;
        heartbeats = 0;
        informed.clear();
        synchronized (restoring) {
            restoredAmong = null;
        }
    }

    /**
     * Stores spans that another member has sent.
     *
     * @param incarnation the incarnation that the spans are addressed to
     */
    public PushOutcome receive(UUID incarnation, TenantId tenant, SpanBatch batch) {
        return self().filter(self -> self.id().equals(incarnation)).isPresent()
                ? accept(tenant, batch)
                : PushOutcome.of(
                        new IngestBackpressureException(
                                "the spans are meant for another instance at this address", RETRY));
    }

    /** Stores spans here, whichever member owns their traces, unless they are here already. */
    PushOutcome accept(TenantId tenant, SpanBatch batch) {
        storing.readLock().lock();
        try {
            PushResult result = requests.pushOnce(tenant, batch, this::append);
            store.syncLog();
            return new PushOutcome.Stored(result);
        } catch (IngestBackpressureException e) {
            return PushOutcome.of(e);
        } catch (IOException e) {
            return new PushOutcome.Stalled(logFailure(e));
        } finally {
            storing.readLock().unlock();
        }
    }

    private PushResult append(TenantId tenant, SpanBatch batch) throws IngestBackpressureException {
        Optional<String> refusal = refusal();
        if (refusal.isPresent()) {
            throw new IngestBackpressureException(refusal.get(), RETRY);
        }
        try {
            store.awaitLogRoom();
        } catch (IOException e) {
            // Nothing is stored, but a plain refusal would send the spans to a member whose log may
            // fail too. It would keep them, and the client's retry would store them here again.
            throw logFailure(e);
        }
        if (mayBeStoredElsewhere(batch)) {
            batch.markPossibleDuplicate();
        }
        return sink.push(tenant, batch);
    }

    /**
     * Whether another attempt of a request may have reached, or may yet reach, another member. Of
     * two copies, at least one is either away from its owner or follows a change of owners.
     */
    private boolean mayBeStoredElsewhere(SpanBatch batch) {
        return isPresumedGone()
                || !membership.isStableFor(RecentRequests.REMEMBERED.plus(times.outdated()))
                || !RendezvousHash.ownsAll(self, membership().active(), batch);
    }

    /** Whether the others may have owned this member's traces for longer than they doubt it. */
    private boolean isPresumedGone() {
        return times.hasPassed(RecentRequests.REMEMBERED, lastHeartbeatNanos);
    }

    /** Restores the requests of former members, at first and whenever a member has gone. */
    private void restoreRequests() throws IOException {
        synchronized (restoring) {
            Set<UUID> members = memberIds();
            if (restoredAmong == null || !members.containsAll(restoredAmong)) {
                store.restoreRequests(members, requests);
            }
            restoredAmong = members;
        }
    }

    private Set<UUID> memberIds() {
        return membership().members().stream().map(Member::id).collect(Collectors.toSet());
    }

    /** Whether the spans that any member received longer ago than this are known to be stored. */
    public boolean areAllStored(Duration age) {
        return membership.areAllStored(age);
    }

    private static IngestBackpressureException logFailure(IOException cause) {
        return new IngestBackpressureException(
                        "the log in the bucket cannot be written: " + cause.getMessage(), RETRY)
                .asUncertain();
    }

    /**
     * Whether this instance should store spans whose owner is stalled. If the bucket fails for all,
     * that would only make a second copy; the owner recognises the client's retry instead.
     */
    boolean canStandIn() {
        try {
            store.proveLog();
            return true;
        } catch (IOException e) {
            return false;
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
            awaitsPredecessor =
                    others().stream()
                            .anyMatch(m -> isPredecessor(m) && m.log() == PeersConfig.Log.BUCKET);
            restoreRequests();
            announce();
        } else if (overdue) {
            inform(others());
        }
    }

    private void reincarnate() throws IOException {
        LOG.warn(
                "another replica has taken over this replica's log, because it missed its"
                        + " heartbeats or did not respond at {}; rejoining with a new log",
                self.address());
        afterStoring(() -> {
            announced = false;
            requests.forgetAll();
        });
        probes.replaced(self);
        become(self.withId(ids.get()));
        // A write that was under way may have created a deleted object again.
        hasLeftovers = true;
    }

    private void renew() throws IOException {
        long began = times.now();
        objects.write(new Heartbeat(self, heartbeats + 1, store.unstoredAge()));
        if (isPresumedGone()) {
            membership.noteChange();
        }
        if (heartbeats++ == 0) {
            firstHeartbeatNanos = times.now();
        }
        lastHeartbeatNanos = began;
    }

    /** Starts to accept spans once no member can answer a query without asking this one. */
    private void announce() {
        List<Member> others = others();
        Optional<Member> found =
                membership().active().stream()
                        .filter(other -> !other.equals(self))
                        .filter(other -> other.address().equals(self.address()))
                        .filter(probes::runsElsewhere)
                        .findAny();
        if (found.isPresent() && !found.equals(rival)) {
            LOG.error("this instance is not ready: {}", describeRival(found.get()));
        }
        rival = found;
        if (found.isPresent()) {
            return;
        }
        for (Member other : others) {
            // A predecessor's host may be gone, and a call to it would hang.
            if (isPredecessor(other)) {
                informed.add(other.id());
            }
        }
        informed.addAll(inform(others.stream().filter(m -> !informed.contains(m.id())).toList()));
        announced =
                others.stream().allMatch(other -> informed.contains(other.id()))
                        || times.hasPassed(times.outdated(), firstHeartbeatNanos);
    }

    private boolean isPredecessor(Member other) {
        return other.name().equals(self.name()) || other.address().equals(self.address());
    }

    private List<Member> others() {
        return membership().entries().stream()
                .filter(entry -> entry.state() != MembershipSnapshot.State.SELF)
                .map(MembershipSnapshot.Entry::member)
                .toList();
    }

    /**
     * Asks members to reread the member list; returns those that have done so, or are not running.
     */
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
        membership.dropLeft();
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
        if (leaving) {
            return;
        }
        if (times.hasPassed(times.tick(), pingedNanos)
                || others().stream().anyMatch(calls::isUnreachable)) {
            pingedNanos = times.now();
            probes.pingAll(self, others());
        }
        takeovers.run(self, announced, membership(), this::remove);
        Set<UUID> members = memberIds();
        store.retainTakeovers(members);
        if (announced) {
            restoreRequests();
            // Also after a failed takeover: refusing spans would be worse than storing them twice.
            awaitsPredecessor = false;
        }
        if (hasLeftovers || times.hasPassed(times.removal(), sweptNanos)) {
            hasLeftovers = false;
            sweptNanos = times.now();
            store.deleteLeftovers(members);
        }
    }

    /**
     * Whether every other member is running, so that no log is waiting for a takeover or a restart.
     * Calls all of them.
     */
    public boolean areAllRunning() {
        return self != null && membership().doubt().isEmpty() && probes.pingAll(self, others());
    }

    private void remove(Member member) throws IOException {
        // A member that has just left refuses connections, too.
        membership.refresh();
        if (leaving || !membership.isListed(member)) {
            membership.dropLeft();
            return;
        }
        if (member.log() == PeersConfig.Log.BUCKET) {
            LOG.info("taking over the log of {}", member);
            store.takeOver(member.id());
            hasLeftovers = true;
        } else if (!member.name().equals(self.name())) {
            LOG.warn(
                    "removing {}, which has been missing for {} min. Spans that it had not flushed"
                            + " are absent from query results until it restarts with its disk;"
                            + " peers.log: bucket prevents this",
                    member,
                    times.removal().toMinutes());
        }
        objects.delete(member.id());
        refresh();
        List<Member> others = others();
        if (inform(others).size() == others.size()) {
            objects.deleteHandover(member.id());
        }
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
     * blocks and no longer query this instance, and its disk has no copies of them.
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
            List<Member> active = membership().active();
            uninformed.removeIf(member -> done.contains(member.id()) || !active.contains(member));
        }
        if (uninformed.isEmpty()) {
            objects.deleteHandover(self.id());
        }
        store.deleteLocalBlocks();
    }
}
