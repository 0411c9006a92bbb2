package io.tempo.core.peers;

import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The members as one instance sees them at one moment. A query takes the snapshot first and the
 * block list second, and asks every member, whatever its state.
 *
 * @param entries ordered by name, including this instance
 * @param doubt why there may be further members, or stored blocks of former ones that the block
 *     list lacks; empty if there are none
 */
public record MembershipSnapshot(List<Entry> entries, Optional<String> doubt) {

    public MembershipSnapshot {
        entries = List.copyOf(entries);
    }

    /** The state of a member. */
    public enum State {
        /** The member is this instance. */
        SELF,
        /** The member is renewing its heartbeat object. */
        ACTIVE,
        /** The member has not renewed its object within the heartbeat timeout. */
        MISSING,
        /** The member's object is deleted. It stays listed until the block list has its blocks. */
        LEAVING
    }

    /**
     * A member with its state.
     *
     * @param silence how long this instance has observed it without a new heartbeat
     */
    public record Entry(Member member, State state, Duration silence) {}

    /** The state of a member; empty if it is no longer one. */
    public Optional<State> state(Member member) {
        return entries.stream()
                .filter(entry -> entry.member.id().equals(member.id()))
                .map(Entry::state)
                .findAny();
    }

    /** All members, whatever their state. */
    public List<Member> members() {
        return entries.stream().map(Entry::member).toList();
    }

    /**
     * The active member that owns a block, by {@link RendezvousHash} hashing; empty if it is this
     * one.
     *
     * @param eligible tells which of the other members may own blocks
     */
    public Optional<Member> otherOwner(UUID block, Predicate<Member> eligible) {
        List<Entry> owners =
                entries.stream()
                        .filter(entry ->
                                entry.state == State.SELF
                                        || (entry.state == State.ACTIVE
                                                && eligible.test(entry.member)))
                        .toList();
        long[] keys = owners.stream().map(Entry::member).mapToLong(RendezvousHash::key).toArray();
        long item = block.getMostSignificantBits() ^ block.getLeastSignificantBits();
        int owner = RendezvousHash.owner(item, keys, new BitSet());
        return (owner < 0 || owners.get(owner).state == State.SELF)
                ? Optional.empty()
                : Optional.of(owners.get(owner).member);
    }

    /** The members that take spans and share a global rate limit. */
    public List<Member> active() {
        return entries.stream()
                .filter(entry -> entry.state == State.SELF || entry.state == State.ACTIVE)
                .map(Entry::member)
                .toList();
    }
}
