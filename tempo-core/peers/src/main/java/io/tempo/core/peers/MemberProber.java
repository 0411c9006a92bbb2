package io.tempo.core.peers;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Pings the members to detect dead ones, without waiting for the heartbeat timeout.
 *
 * <p>A member whose port refuses connections, or where another incarnation answers, has ended or
 * has published a wrong address. Taking it over is safe either way, but must not repeat for ever:
 * an instance is presumed ended once, and again only after it has answered a ping. Thread-safe.
 */
final class MemberProber {
    private static final Logger LOG = LoggerFactory.getLogger(MemberProber.class);
    private static final int MAX_NAMES = 1000;

    private final PeerCalls calls;
    private final Membership membership;
    private final PeerTimings times;

    // Guarded by this.
    private Map<UUID, Answer> answers = Map.of();
    private final Set<UUID> ownEarlier = new HashSet<>();
    private final Map<UUID, Long> endedAtNanos = new HashMap<>();
    private final SequencedSet<String> presumedNames = new LinkedHashSet<>();

    /** The heartbeat that each member had when it was first found absent. */
    private final Map<UUID, Long> absentAtHeartbeat = new HashMap<>();

    private final Set<UUID> misaddressed = new HashSet<>();

    private enum Answer {
        RUNNING,
        ABSENT,
        NONE
    }

    MemberProber(PeerCalls calls, Membership membership, PeerTimings times) {
        this.calls = calls;
        this.membership = membership;
        this.times = times;
    }

    /** Records an earlier incarnation of this process. */
    synchronized void replaced(Member earlier) {
        ownEarlier.add(earlier.id());
    }

    /** Pings members at the same time, and returns whether all of them answered. */
    boolean pingAll(Member self, List<Member> others) {
        Map<Member, CompletableFuture<Answer>> pings = new LinkedHashMap<>();
        for (Member other : others) {
            pings.put(
                    other,
                    calls.ping(other)
                            .thenApply(runs -> runs ? Answer.RUNNING : Answer.ABSENT)
                            .exceptionally(_ -> Answer.NONE));
        }
        Map<Member, Answer> found = new LinkedHashMap<>();
        pings.forEach((other, ping) -> found.put(other, ping.join()));
        apply(self, found);
        return found.values().stream().allMatch(Answer.RUNNING::equals);
    }

    private synchronized void apply(Member self, Map<Member, Answer> found) {
        // A crash loop leaves several incarnations of one name, which all count as one presumption.
        Set<String> presumedBefore = Set.copyOf(presumedNames);
        Map<UUID, Answer> byId = new HashMap<>();
        found.forEach((other, answer) -> {
            byId.put(other.id(), answer);
            boolean sameName = other.name().equals(self.name());
            if (answer == Answer.RUNNING) {
                running(other, sameName);
            } else if (ownEarlier.contains(other.id())) {
                endedAtNanos.putIfAbsent(other.id(), times.now());
            } else if (answer == Answer.ABSENT || sameName) {
                absent(other, presumedBefore.contains(other.name()));
            }
        });
        answers = byId;
        endedAtNanos.keySet().retainAll(byId.keySet());
        absentAtHeartbeat.keySet().retainAll(byId.keySet());
        misaddressed.retainAll(byId.keySet());
        while (presumedNames.size() > MAX_NAMES) {
            presumedNames.removeFirst();
        }
    }

    private void running(Member other, boolean sameName) {
        if (sameName && answers.get(other.id()) != Answer.RUNNING) {
            LOG.warn(
                    "{} is running with the name of this instance. If live_store.wal.path was"
                            + " copied, stop one of the two and delete peers/name in it",
                    other);
        }
        endedAtNanos.remove(other.id());
        absentAtHeartbeat.remove(other.id());
        misaddressed.remove(other.id());
        presumedNames.remove(other.name());
    }

    private void absent(Member other, boolean presumedBefore) {
        long heartbeat = membership.heartbeat(other);
        // The first new heartbeat may have been written before it ended.
        if (heartbeat >= absentAtHeartbeat.computeIfAbsent(other.id(), _ -> heartbeat) + 2) {
            endedAtNanos.remove(other.id());
            if (misaddressed.add(other.id())) {
                LOG.error(
                        "{} renews its heartbeat, but does not respond at this address, so results"
                                + " are partial. Set peers.advertise_address of each replica to an"
                                + " address of its own that the others can reach",
                        other);
            }
        } else if (!presumedBefore) {
            endedAtNanos.putIfAbsent(other.id(), times.now());
            presumedNames.add(other.name());
        }
    }

    /** Whether a member answered the last ping. */
    synchronized boolean isRunning(Member member) {
        return answers.get(member.id()) == Answer.RUNNING;
    }

    /** Returns how long a member has been presumed dead; empty if it is not. */
    synchronized Optional<Duration> endedFor(Member member) {
        return Optional.ofNullable(endedAtNanos.get(member.id()))
                .map(since -> Duration.ofNanos(times.now() - since));
    }

    /** Whether a member that does not answer at its address has shown that it runs elsewhere. */
    synchronized boolean runsElsewhere(Member member) {
        boolean cameBack =
                presumedNames.contains(member.name())
                        && !endedAtNanos.containsKey(member.id())
                        && !ownEarlier.contains(member.id());
        return cameBack || misaddressed.contains(member.id());
    }
}
