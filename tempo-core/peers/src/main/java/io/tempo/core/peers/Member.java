package io.tempo.core.peers;

import io.tempo.core.config.PeersConfig;

import java.util.UUID;

/**
 * One run (incarnation) of a replica, as it appears in the member list.
 *
 * @param id new at each start, and after the instance was taken over
 * @param name stays the same as long as the instance keeps its disk
 * @param address host:port of its gRPC listener
 * @param version the version of its build
 */
public record Member(UUID id, String name, String address, PeersConfig.Log log, String version) {

    /** The next incarnation of the same process. */
    Member withId(UUID next) {
        return new Member(next, name, address, log, version);
    }

    /**
     * The partition number by which jobs address the recent data of an incarnation. A later
     * incarnation at the same address refuses it, so its spans are not counted twice.
     */
    public static int partition(UUID id) {
        return (int) id.getLeastSignificantBits() & Integer.MAX_VALUE;
    }

    @Override
    public String toString() {
        return "instance " + name + " at " + address;
    }
}
