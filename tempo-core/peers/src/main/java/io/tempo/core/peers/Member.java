package io.tempo.core.peers;

import io.tempo.core.config.PeersConfig;

import java.util.UUID;

/**
 * One incarnation of an instance.
 *
 * @param id new at each start, and after the instance was taken over
 * @param name stays the same as long as the instance keeps its disk
 * @param address host:port of its gRPC listener
 * @param version of its build
 * @param protocol the version of the calls and objects that it understands; see {@link #PROTOCOL}
 */
public record Member(
        UUID id, String name, String address, PeersConfig.Log log, String version, int protocol) {

    /**
     * The protocol of this build. Members of protocol 1 take spans whichever incarnation they are
     * meant for, cannot read a compressed log, and run no jobs on stored blocks for others.
     */
    public static final int PROTOCOL = 2;

    /** Whether it speaks only protocol 1. */
    public boolean isOld() {
        return protocol < 2;
    }

    /** The next incarnation of the same process. */
    Member withId(UUID next) {
        return new Member(next, name, address, log, version, protocol);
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
