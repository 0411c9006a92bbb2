package io.tempo.core.peers;

import io.tempo.core.config.PeersConfig;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Decides which members this instance removes, and retries with back-off. Not thread-safe. */
final class TakeoverScheduler {
    private static final Logger LOG = LoggerFactory.getLogger(TakeoverScheduler.class);

    private final MemberProber probes;
    private final PeerTimings times;
    private final Map<UUID, Failure> failures = new HashMap<>();

    private record Failure(Duration backoff, long atNanos) {}

    /** Recovers a member's spans as far as they are in the bucket, and deletes its object. */
    @FunctionalInterface
    interface Removal {
        void run(Member member) throws IOException;
    }

    TakeoverScheduler(MemberProber probes, PeerTimings times) {
        this.probes = probes;
        this.times = times;
    }

    /**
     * Removes the members that are due. One that fails holds up no other.
     *
     * @param announced whether the other members know this one
     */
    void run(Member self, boolean announced, MembershipSnapshot snapshot, Removal removal) {
        failures.keySet().retainAll(snapshot.members().stream().map(Member::id).toList());
        for (MembershipSnapshot.Entry entry : snapshot.entries()) {
            Failure last = failures.get(entry.member().id());
            if (isDue(entry, self, announced, snapshot)
                    && (last == null || times.hasPassed(last.backoff, last.atNanos))) {
                attempt(entry.member(), last, removal);
            }
        }
    }

    private void attempt(Member member, Failure last, Removal removal) {
        try {
            removal.run(member);
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            Duration backoff =
                    last == null
                            ? times.tick()
                            : Collections.min(
                                    List.of(last.backoff.multipliedBy(2), times.timeout()));
            failures.put(member.id(), new Failure(backoff, times.now()));
            LOG.warn(
                    "the takeover of {} failed, will retry in {} s: {}",
                    member,
                    backoff.toSeconds(),
                    e.getMessage(),
                    e instanceof IOException ? null : e);
        }
    }

    private boolean isDue(
            MembershipSnapshot.Entry entry,
            Member self,
            boolean announced,
            MembershipSnapshot snapshot) {
        if (entry.state() == MembershipSnapshot.State.SELF
                || entry.state() == MembershipSnapshot.State.LEAVING) {
            return false;
        }
        Member member = entry.member();
        Optional<Duration> ended = probes.endedFor(member);
        boolean sameDisk = member.name().equals(self.name());
        if (member.log() == PeersConfig.Log.LOCAL) {
            // A predecessor's spans are here now, so the others must know this member first.
            return (sameDisk && ended.isPresent())
                    ? announced
                    : entry.silence().compareTo(times.removal()) >= 0 && !probes.isRunning(member);
        }
        if (ended.isPresent() && (sameDisk || member.address().equals(self.address()))) {
            return true;
        }
        Duration turn = turn(self, snapshot);
        return ended.filter(time -> time.compareTo(turn) >= 0).isPresent()
                || entry.silence().compareTo(times.timeout().plus(turn)) >= 0;
    }

    /** Members step in one after another, so that usually only one does the work. */
    private Duration turn(Member self, MembershipSnapshot snapshot) {
        long before =
                snapshot.active().stream()
                        .takeWhile(member -> !member.equals(self))
                        .filter(probes::isRunning)
                        .count();
        return times.outdated().multipliedBy(before);
    }
}
