package io.tempo.livestore;

import io.tempo.core.ingest.kafka.Section;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The finished blocks of a tenant: those that queries see, and those that were let go, whose files
 * stay until nobody looks at them any more. Thread-safe by the tenant's lock, so that a segment and
 * the block that takes its place are never seen together.
 */
final class HeldBlocks {

    private final ReentrantLock lock;
    private final List<LocalBlock> held = new ArrayList<>();
    private final List<LocalBlock> letGo = new ArrayList<>();

    /**
     * @param lock the tenant's
     */
    HeldBlocks(ReentrantLock lock) {
        this.lock = lock;
    }

    /** Adds the newest block. */
    void add(LocalBlock block) {
        lock.lock();
        try {
            held.add(block);
        } finally {
            lock.unlock();
        }
    }

    /** Takes care of a block that nobody wants any more, so that its files are deleted. */
    void addUnwanted(LocalBlock block, Instant now) {
        lock.lock();
        try {
            block.letGoAt = now;
            letGo.add(block);
        } finally {
            lock.unlock();
        }
    }

    /** Blocks that have not been let go, oldest first. */
    List<LocalBlock> all() {
        lock.lock();
        try {
            return List.copyOf(held);
        } finally {
            lock.unlock();
        }
    }

    /** A block whose files are still there. The caller holds the tenant's lock. */
    Optional<LocalBlock> find(UUID id) {
        return Stream.concat(held.stream(), letGo.stream())
                .filter(block -> block.blockId().equals(id))
                .findFirst();
    }

    /** The sections of all blocks whose files are here. The caller holds the tenant's lock. */
    Stream<Section> sections() {
        return Stream.concat(held.stream(), letGo.stream()).flatMap(block -> block.section.stream());
    }

    /** The ids of the held blocks that were copied to object storage, as a new set. */
    Set<UUID> copiedIds() {
        lock.lock();
        try {
            return held.stream()
                    .filter(block -> block.copiedAt != null)
                    .map(LocalBlock::blockId)
                    .collect(Collectors.toCollection(HashSet::new));
        } finally {
            lock.unlock();
        }
    }

    /** How many blocks have files here, released ones included. */
    int count() {
        lock.lock();
        try {
            return held.size() + letGo.size();
        } finally {
            lock.unlock();
        }
    }

    /** Whether there is nothing, not even files to be deleted. */
    boolean isEmpty() {
        lock.lock();
        try {
            return held.isEmpty() && letGo.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    /** A block was copied, and is in the process' list of blocks. */
    void copied(LocalBlock block, Instant when) {
        lock.lock();
        try {
            block.copiedAt = when;
        } finally {
            lock.unlock();
        }
    }

    boolean isCopied(LocalBlock block) {
        lock.lock();
        try {
            return block.copiedAt != null;
        } finally {
            lock.unlock();
        }
    }

    /** See {@link LocalBlock#notAfter}. The caller holds the tenant's lock. */
    void notAfter(Instant now) {
        held.forEach(block -> block.notAfter(now));
        letGo.forEach(block -> block.notAfter(now));
    }

    // ---- letting go ----

    /** Shows a block to no new view. */
    void letGo(LocalBlock block, Instant now) {
        lock.lock();
        try {
            if (held.remove(block)) {
                addUnwanted(block, now);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Shows no block of some sections to new views; gives how many there were. */
    int letGo(Predicate<Section> sections, Instant now) {
        lock.lock();
        try {
            int before = held.size();
            for (LocalBlock block : List.copyOf(held)) {
                if (block.section.filter(sections).isPresent()) {
                    letGo(block, now);
                }
            }
            return before - held.size();
        } finally {
            lock.unlock();
        }
    }

    /** Takes those blocks whose files nobody needs any more. */
    List<LocalBlock> takeReclaimable(Instant letGoUntil) {
        lock.lock();
        try {
            List<LocalBlock> free = new ArrayList<>();
            for (LocalBlock block : letGo) {
                if (block.views == 0 && !block.letGoAt.isAfter(letGoUntil)) {
                    free.add(block);
                }
            }
            letGo.removeAll(free);
            return free;
        } finally {
            lock.unlock();
        }
    }

    // ---- views ----

    /**
     * The blocks for a new view, newest first, which stay readable until they are {@linkplain
     * #release released}.
     *
     * @param stored tells blocks in object storage whose sections are left out
     */
    List<LocalBlock> show(Predicate<UUID> stored) {
        lock.lock();
        try {
            List<LocalBlock> shown = new ArrayList<>(held.size());
            for (LocalBlock block : held.reversed()) {
                if (!stored.test(block.storedBlock)) {
                    block.views++;
                    shown.add(block);
                }
            }
            return shown;
        } finally {
            lock.unlock();
        }
    }

    /** The newest block that lacks its index, which stays as for a view; none if all have one. */
    List<LocalBlock> takeUnindexed() {
        lock.lock();
        try {
            for (LocalBlock block : held.reversed()) {
                if (block.lacksIndex) {
                    block.lacksIndex = false;
                    block.views++;
                    return List.of(block);
                }
            }
            return List.of();
        } finally {
            lock.unlock();
        }
    }

    /** A view has been closed. */
    void release(List<LocalBlock> shown) {
        lock.lock();
        try {
            for (LocalBlock block : shown) {
                block.views--;
            }
        } finally {
            lock.unlock();
        }
    }
}
