package io.tempo.querier.frontend.queue;

import io.tempo.core.peers.RendezvousHash;

import java.util.BitSet;

/**
 * A set of queriers, from which a rendezvous hash chooses the preferred one for each job. Queriers
 * are identified by the hashes of their names, so every query-frontend makes the same choice. If a
 * querier joins or leaves, only its own share of the jobs moves. Immutable.
 */
public record QuerierHashSelector(long[] keys) {

    private static final BitSet NONE = new BitSet();

    public int count() {
        return keys.length;
    }

    /** The position of the querier that a job with this affinity prefers; -1 if there is none. */
    public int preferredFor(long affinity) {
        return RendezvousHash.owner(affinity, keys, NONE);
    }
}
