package io.tempo.querier.sources;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;

import io.tempo.core.block.BlockIdentity;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.split.DuplicateSpans;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.PossiblyDuplicateBlock;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.querier.plan.ReadPlanner;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Finds the {@linkplain PossiblyDuplicateBlock blocks of Tempo 2} whose spans are all in other
 * blocks, so that queries can leave them out until compaction has deleted them. Thread-safe.
 */
final class RedundantBlocks {
    private static final Logger log = LoggerFactory.getLogger(RedundantBlocks.class);

    private final BlockStore store;

    /** One comparison runs at a time, because its memory is outside the pool. */
    private final Lock comparing = new ReentrantLock();

    /**
     * The results of comparisons, by a block and its originals. Entries expire, so that a failed
     * comparison is repeated.
     */
    private final Cache<List<BlockIdentity>, Boolean> results =
            Caffeine.newBuilder()
                    .maximumSize(50 * ReadPlanner.DUPLICATE_BLOCKS)
                    .expireAfterWrite(Duration.ofHours(1))
                    .build();

    RedundantBlocks(BlockStore store) {
        this.store = store;
    }

    /** The ids of the live blocks that are known to be redundant. */
    Set<UUID> among(TenantBlocks blocks) throws InterruptedException {
        Set<UUID> redundant = new HashSet<>();
        long bytesLeft = ReadPlanner.DUPLICATE_BYTES;
        int blocksLeft = ReadPlanner.DUPLICATE_BLOCKS;
        for (PossiblyDuplicateBlock candidate : blocks.possibleDuplicates()) {
            if (candidate.block().hasPossibleDuplicates()) {
                continue; // Replicas repeat only a few requests of a block.
            }
            bytesLeft -= candidate.size();
            blocksLeft -= 1 + candidate.originals().size();
            if (bytesLeft < 0 || blocksLeft < 0) {
                break;
            }
            if (isRedundant(candidate)) {
                redundant.add(candidate.block().blockId());
            }
        }
        return redundant;
    }

    private boolean isRedundant(PossiblyDuplicateBlock candidate) throws InterruptedException {
        List<BlockIdentity> key = candidate.blocks().stream().map(BlockMeta::identity).toList();
        Boolean known = results.getIfPresent(key);
        if (known != null) {
            return known;
        }
        comparing.lockInterruptibly();
        try {
            known = results.getIfPresent(key);
            if (known == null) {
                known = compare(candidate);
                results.put(key, known);
            }
            return known;
        } finally {
            comparing.unlock();
        }
    }

    private boolean compare(PossiblyDuplicateBlock candidate) throws InterruptedException {
        BlockMeta block = candidate.block();
        try {
            return DuplicateSpans.areAll(store, candidate);
        } catch (IOException e) {
            if (e.getClass() == InterruptedIOException.class || Thread.interrupted()) {
                throw new InterruptedException(e.getMessage());
            }
            log.warn(
                    "cannot check block {} for Tempo 2's duplicates: {}",
                    block.blockId(),
                    e.getMessage());
            return false;
        }
    }
}
