package io.tempo.core.peers;

import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockListPoller;

/**
 * One replica's access to the object store that all replicas share.
 *
 * @param blocks keeps this instance's block list
 * @param lease finds a process that writes to the store without being a member
 * @param parallelRequests how many members' objects are read concurrently; with 1 they are read on
 *     the calling thread
 */
public record PeerSharedStorage(
        ObjectStore objects, BlockListPoller blocks, NonPeerDetector lease, int parallelRequests) {}
