package io.tempo.querier.frontend.queue;

import io.tempo.core.peers.Rendezvous;

import java.util.BitSet;

/**
 * Some queriers by the hashes of their names, which are the same in every query-frontend. A querier
 * that joins or leaves changes the preference only of its own share of the jobs. Immutable.
 */
public record QuerierKeys(long[] keys) {

    private static final BitSet NONE = new BitSet();

    public int count() {
        return keys.length;
    }

    /** The position of the querier that a job with this affinity prefers; -1 if there is none. */
    public int preferredFor(long affinity) {
        return Rendezvous.owner(affinity, keys, NONE);
    }
}
