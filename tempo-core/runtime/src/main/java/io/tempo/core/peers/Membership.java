package io.tempo.core.peers;

import io.tempo.core.peers.MemberObjects.Heartbeat;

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
import java.util.Set;
import java.util.UUID;

/** Reads the member list and keeps the {@link Roster} of this instance. Thread-safe. */
final class Membership {
    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    private final MemberObjects objects;
    private final Peer.BlockPoll blocks;
    private final PeerTimes times;

    /** Held while the store is read; {@code this} guards the fields and is held only briefly. */
    private final Object refreshing = new Object();

    /** Held during a poll, so that callers with the same reason share it. */
    private final Object settling = new Object();

    private final Map<UUID, Seen> members = new LinkedHashMap<>();
    private Member self;

    /** Successful reads of the list, and when the last one began. */
    private long reads;

    private long readNanos;

    /** The last read that ended a gap, in which a member may have come and gone unnoticed. */
    private long gapRead;

    /** The last read that found a reason to poll the block list. */
    private long pollWanted;

    /** The block list was polled after this read. */
    private long polledAfter;

    /**
     * A member as last read.
     *
     * @param goneAt the read that found its object deleted; 0 while it exists
     */
    private record Seen(Heartbeat heartbeat, Duration silence, long goneAt) {}

    Membership(MemberObjects objects, Peer.BlockPoll blocks, PeerTimes times) {
        this.objects = objects;
        this.blocks = blocks;
        this.times = times;
    }

    /** Sets the incarnation of this instance. The previous one becomes an ordinary member. */
    synchronized void become(Member next) {
        if (self != null) {
            members.putIfAbsent(self.id(), new Seen(new Heartbeat(self, 0), Duration.ZERO, 0));
        }
        self = next;
    }

    /** Whether the last read found the object of a member. */
    synchronized boolean isListed(Member member) {
        Seen seen = members.get(member.id());
        return seen != null && seen.goneAt == 0;
    }

    /** Reads all members' objects. After a failure the roster is unchanged, and ages. */
    void refresh() throws IOException {
        synchronized (refreshing) {
            long began = times.now();
            // Known members are read even if the listing lacks them: it may be incomplete.
            Set<UUID> ids = knownIds();
            ids.addAll(objects.list());
            Map<UUID, Optional<Heartbeat>> found = new LinkedHashMap<>();
            for (UUID id : ids) {
                found.put(id, objects.read(id));
            }
            apply(found, began);
        }
    }

    private synchronized Set<UUID> knownIds() {
        return new LinkedHashSet<>(members.keySet());
    }

    private synchronized void apply(Map<UUID, Optional<Heartbeat>> found, long began) {
        boolean afterGap = isOutdated();
        // Time without observation is not silence: the store may have been down for everyone.
        Duration observed = afterGap ? Duration.ZERO : Duration.ofNanos(began - readNanos);
        reads++;
        readNanos = began;
        if (afterGap) {
            gapRead = reads;
            pollWanted = reads;
        }
        found.forEach(
                (id, heartbeat) -> {
                    if (heartbeat.isPresent()) {
                        members.put(id, present(members.get(id), heartbeat.get(), observed));
                    } else {
                        // Also for a member never read before: it may have stored blocks.
                        pollWanted = reads;
                        members.computeIfPresent(id, (_, seen) -> gone(seen));
                    }
                });
    }

    private Seen present(Seen before, Heartbeat now, Duration observed) {
        Member member = now.member();
        if (before == null || before.goneAt > 0 || !before.heartbeat.equals(now)) {
            if ((before == null || isMissing(before)) && !member.equals(self)) {
                LOG.info("{} {}", member, before == null ? "is a member" : "is back");
            }
            return new Seen(now, Duration.ZERO, 0);
        }
        Seen after = new Seen(now, before.silence.plus(observed), 0);
        if (isMissing(after) && !isMissing(before) && !member.equals(self)) {
            LOG.warn("{} is missing: no heartbeat for {} s", member, after.silence.toSeconds());
            pollWanted = reads;
        }
        return after;
    }

    private Seen gone(Seen seen) {
        return seen.goneAt > 0 ? seen : new Seen(seen.heartbeat, seen.silence, reads);
    }

    private boolean isMissing(Seen seen) {
        return seen.silence.compareTo(times.timeout()) >= 0;
    }

    private boolean isOutdated() {
        return reads == 0 || times.hasPassed(times.outdated(), readNanos);
    }

    /** Polls the block list if members have left or are missing, and drops those that have left. */
    void settle() throws IOException {
        synchronized (settling) {
            pollIfWanted();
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
        blocks.poll();
        synchronized (this) {
            polledAfter = Math.max(polledAfter, after);
            for (Seen seen : List.copyOf(members.values())) {
                if (seen.goneAt > 0 && seen.goneAt <= after) {
                    members.remove(seen.heartbeat.member().id());
                    LOG.info("{} has left", seen.heartbeat.member());
                }
            }
        }
    }

    synchronized Roster roster() {
        List<Roster.Entry> entries = new ArrayList<>();
        if (self != null) {
            entries.add(new Roster.Entry(self, Roster.State.SELF, Duration.ZERO));
        }
        for (Seen seen : members.values()) {
            Member member = seen.heartbeat.member();
            if (self == null || !member.id().equals(self.id())) {
                entries.add(new Roster.Entry(member, state(seen), seen.silence));
            }
        }
        entries.sort(
                Comparator.comparing((Roster.Entry entry) -> entry.member().name())
                        .thenComparing(entry -> entry.member().id()));
        return new Roster(entries, doubt());
    }

    private Roster.State state(Seen seen) {
        if (seen.goneAt > 0) {
            return Roster.State.LEAVING;
        }
        return isMissing(seen) ? Roster.State.MISSING : Roster.State.ACTIVE;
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
        return gapRead > polledAfter
                ? Optional.of("the blocks of other instances have not been listed yet")
                : Optional.empty();
    }
}
