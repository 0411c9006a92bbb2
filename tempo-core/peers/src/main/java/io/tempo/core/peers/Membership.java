package io.tempo.core.peers;

import io.tempo.core.config.PeersConfig;
import io.tempo.core.peers.MemberStore.Heartbeat;
import io.tempo.core.storage.Concurrently;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** Reads the member list and keeps the {@link MembershipSnapshot} of this instance. Thread-safe. */
final class Membership {
    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    private final MemberStore objects;
    private final PeerSharedStorage backend;
    private final PeerTimings times;

    /** Held while the store is read; {@code this} guards the fields and is held only briefly. */
    private final Object refreshing = new Object();

    /** Held during a poll, so that callers with the same reason share it. */
    private final Object settling = new Object();

    /** Held while handovers are read, which must not wait for a poll. */
    private final Object learning = new Object();

    private final Map<UUID, Seen> members = new LinkedHashMap<>();
    private Member self;

    /** The name of a running process that writes to the store without being a member. */
    private Optional<String> nonMember = Optional.empty();

    /** Successful reads of the list, and when the last one began. */
    private long reads;

    private long readNanos;

    /** The last read that showed that a process may have stored blocks and gone unnoticed. */
    private long gapRead;

    /** The last read that found a reason to poll the block list. */
    private long pollWanted;

    /** The block list was polled after this read. */
    private long polledAfter;

    /** The members that take spans, and when they last changed. */
    private List<Member> owners = List.of();

    private long changedNanos;

    /**
     * A member's state when it was last read.
     *
     * @param goneAt the read that found its object deleted; 0 while it exists
     * @param writtenAfterNanos the last read that did not find this heartbeat yet, if there was one
     */
    private record Seen(
            Heartbeat heartbeat, Duration silence, long goneAt, OptionalLong writtenAfterNanos) {}

    @FunctionalInterface
    private interface Read {
        void run() throws IOException;
    }

    Membership(MemberStore objects, PeerSharedStorage backend, PeerTimings times) {
        this.objects = objects;
        this.backend = backend;
        this.times = times;
    }

    /** Sets the incarnation of this instance. The previous one becomes an ordinary member. */
    synchronized void become(Member next) {
        if (self != null) {
            members.putIfAbsent(
                    self.id(),
                    new Seen(
                            new Heartbeat(self, 0, Duration.ZERO),
                            Duration.ZERO,
                            0,
                            OptionalLong.empty()));
        }
        self = next;
        noteChange();
    }

    /** Records that the owners of traces have changed, here or for other members. */
    synchronized void noteChange() {
        changedNanos = times.now();
    }

    /** Whether the owners of traces are known to have been the same for some time. */
    synchronized boolean isStableFor(Duration time) {
        return !isOutdated() && times.hasPassed(time, changedNanos);
    }

    /**
     * Implements {@link PeerLifecycle#areAllStored}. It stays false while a missing member has not
     * been removed.
     */
    synchronized boolean areAllStored(Duration age) {
        return !isOutdated()
                && members.values().stream()
                        .allMatch(seen -> seen.goneAt > 0 || hasStored(seen, age));
    }

    private boolean hasStored(Seen seen, Duration age) {
        return seen.writtenAfterNanos.isPresent()
                && Duration.ofNanos(times.now() - seen.writtenAfterNanos.getAsLong())
                                .plus(seen.heartbeat.unstored())
                                .compareTo(age)
                        <= 0;
    }

    /** Whether the last read found the object of a member. */
    synchronized boolean isListed(Member member) {
        Seen seen = members.get(member.id());
        return seen != null && seen.goneAt == 0;
    }

    /** The last heartbeat that was read of a member; 0 if it is unknown. */
    synchronized long heartbeat(Member member) {
        Seen seen = members.get(member.id());
        return seen == null ? 0 : seen.heartbeat.count();
    }

    /** Reads all members' objects. After a failure the snapshot is unchanged, and ages. */
    void refresh() throws IOException {
        synchronized (refreshing) {
            long began = times.now();
            // Known members are read even if the listing lacks them: it may be incomplete.
            Set<UUID> ids = knownIds();
            Set<UUID> joined = new LinkedHashSet<>();
            Map<UUID, Optional<Heartbeat>> found = new ConcurrentHashMap<>();
            List<Read> requests = new ArrayList<>();
            requests.add(() -> joined.addAll(objects.list()));
            requests.add(backend.lease()::read);
            ids.forEach(id -> requests.add(() -> found.put(id, objects.read(id))));
            Concurrently.forEach(requests, backend.parallelRequests(), Read::run);
            joined.removeAll(ids);
            Concurrently.forEach(
                    joined, backend.parallelRequests(), id -> found.put(id, objects.read(id)));
            apply(found, began);
        }
    }

    private synchronized Set<UUID> knownIds() {
        return new LinkedHashSet<>(members.keySet());
    }

    private synchronized void apply(Map<UUID, Optional<Heartbeat>> found, long began) {
        boolean afterGap = isOutdated();
        // A long gap counts as a short one: the store may have been down for everyone, or be slow.
        Duration observed =
                Duration.ofNanos(Math.min(began - readNanos, times.outdated().toNanos()));
        long lastReadNanos = readNanos;
        reads++;
        readNanos = began;
        if (afterGap) {
            gapRead = reads;
            pollWanted = reads;
        }
        found.forEach((id, heartbeat) -> {
            if (heartbeat.isPresent()) {
                members.put(id, present(members.get(id), heartbeat.get(), observed, lastReadNanos));
            } else if (members.computeIfPresent(id, (_, seen) -> gone(seen)) == null) {
                // A member that was never read may have stored blocks.
                pollWanted = reads;
            }
        });
        applyLease();
        List<Member> active = snapshot().active();
        if (!active.equals(owners)) {
            owners = active;
            noteChange();
        }
    }

    private void applyLease() {
        Optional<String> now = backend.lease().nonMember(times);
        if (now.isPresent() && !now.equals(nonMember)) {
            LOG.warn("query results are partial: {}", describeNonMember(now.get()));
        } else if (now.isEmpty() && nonMember.isPresent()) {
            LOG.info("process {} has ended; listing its blocks", nonMember.get());
            gapRead = reads;
            pollWanted = reads;
        }
        nonMember = now;
    }

    private static String describeNonMember(String name) {
        return "process %s uses this store without peers.enabled, so its recent spans cannot be queried"
                .formatted(name);
    }

    private Seen present(Seen before, Heartbeat now, Duration observed, long lastReadNanos) {
        Member member = now.member();
        if (before == null || before.goneAt > 0 || !before.heartbeat.equals(now)) {
            if ((before == null || isMissing(before)) && !member.equals(self)) {
                LOG.info("{} {}", member, before == null ? "is a member" : "is back");
            }
            return new Seen(
                    now,
                    Duration.ZERO,
                    0,
                    before == null ? OptionalLong.empty() : OptionalLong.of(lastReadNanos));
        }
        Seen after = new Seen(now, before.silence.plus(observed), 0, before.writtenAfterNanos);
        if (isMissing(after) && !isMissing(before) && !member.equals(self)) {
            LOG.warn(
                    "{} is missing: no heartbeat for {} s; check that replica and its access to"
                            + " object storage",
                    member,
                    after.silence.toSeconds());
            if (member.log() == PeersConfig.Log.LOCAL) {
                // No takeover will name the blocks that it has flushed lately.
                pollWanted = reads;
            }
        }
        return after;
    }

    private Seen gone(Seen seen) {
        return seen.goneAt > 0
                ? seen
                : new Seen(seen.heartbeat, seen.silence, reads, seen.writtenAfterNanos);
    }

    private boolean isMissing(Seen seen) {
        return seen.silence.compareTo(times.timeout()) >= 0;
    }

    private boolean isOutdated() {
        return reads == 0 || times.hasPassed(times.outdated(), readNanos);
    }

    /** Drops the members that have left, and polls the block list if there is a reason. */
    void settle() throws IOException {
        applyHandovers();
        synchronized (settling) {
            pollIfWanted();
        }
    }

    /** Drops the members that have left; polls only if one of them has not named its blocks. */
    void dropLeft() throws IOException {
        if (!applyHandovers()) {
            synchronized (settling) {
                pollIfWanted();
            }
        }
    }

    /** Returns whether all members that have left are dropped. */
    private boolean applyHandovers() {
        synchronized (learning) {
            boolean all = true;
            for (Seen seen : left()) {
                boolean added = addBlocks(seen.heartbeat.member());
                synchronized (this) {
                    if (added) {
                        drop(seen);
                    } else {
                        pollWanted = reads;
                    }
                }
                all &= added;
            }
            return all;
        }
    }

    private synchronized List<Seen> left() {
        return members.values().stream().filter(seen -> seen.goneAt > 0).toList();
    }

    private boolean addBlocks(Member member) {
        try {
            Optional<BlockHandover> handover =
                    BlockHandover.read(backend.objects(), member.id())
                            .filter(BlockHandover::complete);
            if (handover.isPresent()) {
                backend.blocks().addPublished(handover.get().blocks());
            }
            return handover.isPresent();
        } catch (IOException e) {
            LOG.warn(
                    "cannot add the new blocks of replica {} to the block list, will list the"
                            + " bucket instead: {}",
                    member,
                    e.getMessage());
            return false;
        }
    }

    private void drop(Seen seen) {
        if (members.remove(seen.heartbeat.member().id(), seen)) {
            LOG.info("{} has left", seen.heartbeat.member());
        }
    }

    private void pollIfWanted() throws IOException {
        long after;
        synchronized (this) {
            if (pollWanted <= polledAfter) {
                return;
            }
            after = reads;
        }
        backend.blocks().pollForNewBlocks();
        synchronized (this) {
            polledAfter = Math.max(polledAfter, after);
            left().stream().filter(seen -> seen.goneAt <= after).forEach(this::drop);
        }
    }

    synchronized MembershipSnapshot snapshot() {
        List<MembershipSnapshot.Entry> entries = new ArrayList<>();
        if (self != null) {
            entries.add(
                    new MembershipSnapshot.Entry(
                            self, MembershipSnapshot.State.SELF, Duration.ZERO));
        }
        for (Seen seen : members.values()) {
            Member member = seen.heartbeat.member();
            if (self == null || !member.id().equals(self.id())) {
                entries.add(new MembershipSnapshot.Entry(member, state(seen), seen.silence));
            }
        }
        entries.sort(
                Comparator.comparing((MembershipSnapshot.Entry entry) -> entry.member().name())
                        .thenComparing(entry -> entry.member().id()));
        return new MembershipSnapshot(entries, doubt());
    }

    private MembershipSnapshot.State state(Seen seen) {
        if (seen.goneAt > 0) {
            return MembershipSnapshot.State.LEAVING;
        }
        return isMissing(seen) ? MembershipSnapshot.State.MISSING : MembershipSnapshot.State.ACTIVE;
    }

    private Optional<String> doubt() {
        if (reads == 0) {
            return Optional.of("the list of instances has not been read yet");
        }
        if (isOutdated()) {
            return Optional.of(
                    "the list of instances was last read from object storage %d s ago"
                            .formatted(Duration.ofNanos(times.now() - readNanos).toSeconds()));
        }
        if (nonMember.isPresent()) {
            return nonMember.map(Membership::describeNonMember);
        }
        return gapRead > polledAfter
                ? Optional.of("the blocks of other instances have not been listed yet")
                : Optional.empty();
    }
}
