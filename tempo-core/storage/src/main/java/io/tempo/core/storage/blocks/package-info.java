/**
 * Blocks in an object store: their layout, tenant indexes, and the polled list of each tenant's
 * blocks. The layout is Tempo's, so each can read the other's blocks.
 *
 * <p>Components decide what is written or deleted, and when.
 */
package io.tempo.core.storage.blocks;
