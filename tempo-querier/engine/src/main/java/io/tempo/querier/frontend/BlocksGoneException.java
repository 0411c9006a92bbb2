package io.tempo.querier.frontend;

import java.util.Set;
import java.util.UUID;

/**
 * Thrown if blocks appear to have been deleted before a query could read them. The query then
 * begins again with a new block list.
 */
final class BlocksGoneException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final transient Set<UUID> blocks;

    BlocksGoneException(Set<UUID> blocks) {
        super("listed blocks were deleted during the query: " + blocks);
        this.blocks = Set.copyOf(blocks);
    }

    Set<UUID> blocks() {
        return blocks;
    }
}
