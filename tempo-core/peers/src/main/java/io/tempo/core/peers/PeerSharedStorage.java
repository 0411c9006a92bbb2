package io.tempo.core.peers;

import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockListPoller;

/**
 * The store that all instances share, as one of them sees it.
 *
 * @param blocks keeps this instance's block list
 * @param lease finds a process that writes to the store without being a member
 * @param parallelRequests for the members' objects; 1 keeps them on the calling thread
 */
public record PeerSharedStorage(
        ObjectStore objects, BlockListPoller blocks, NonPeerDetector lease, int parallelRequests) {}
