package io.tempo.backend.scheduler.index;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.scheduler.state.BlockSizes;
import io.tempo.backend.scheduler.state.Clocks;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.files.FileFailure;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.TenantBlocks;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Schedules the index jobs and maintains the index files of all tenants, while this process holds
 * the lease. Thread-safe.
 */
public final class IndexScheduler {

    private static final Logger LOG = LoggerFactory.getLogger(IndexScheduler.class);

    /**
     * Above this number of tenants, small blocks are not indexed, since scanning them is cheaper.
     */
    private static final int MANY_TENANTS = 100;

    private static final long SMALL_BYTES = 256 << 10;

    /** How often all tenants are checked for work while workers ask for it. */
    private static final Duration ROUND = Duration.ofSeconds(5);

    /** The time limit for listing index files in one call. The next call continues the work. */
    private static final Duration LONGEST_CALL = Duration.ofSeconds(10);

    private static final Duration SEARCH_INTERVAL = Duration.ofHours(12);

    private final Parts parts;
    private final Map<TenantId, TenantIndexing> tenants = new ConcurrentHashMap<>();
    private final Map<UUID, Running> jobs = new ConcurrentHashMap<>();

    /**
     * A round-robin queue of tenants that may need a job. It is also the lock that guards itself
     * and {@link #roundDue}.
     */
    private final SequencedSet<TenantId> waiting = new LinkedHashSet<>();

    private Instant roundDue = Instant.MIN;

    /**
     * When to next look for index files of tenants without blocks. Used only by the maintenance
     * thread.
     */
    private Instant searchDue = Instant.MIN;

    /**
     * The scheduler's dependencies and settings.
     *
     * @param quiet a tenant counts as idle if its last block ended this long ago
     * @param silence a job is abandoned after this long without a heartbeat
     */
    public record Parts(
            IndexStore store,
            BlockList blocks,
            BlockSizes sizes,
            UpcomingBlockChanges compaction,
            Clocks clocks,
            Duration quiet,
            Duration silence) {}

    private record Running(BlockJob job, String worker, long heardNanos) {}

    /** Creates a scheduler, which lists each tenant's files on first use. */
    public IndexScheduler(Parts parts) {
        this.parts = parts;
    }

    private TenantIndexing of(TenantId tenant) {
        return tenants.computeIfAbsent(tenant, _ -> new TenantIndexing(tenant, parts));
    }

    static List<BlockMeta> worthwhile(TenantBlocks blocks, long leastBytes) {
        return blocks.live().stream()
                .filter(block -> block.version() != null && block.size() >= leastBytes)
                .toList();
    }

    /** Assigns a job; empty if there is none for now. */
    public Optional<BlockJob> next(String worker) {
        long began = parts.clocks().nanos();
        Set<TenantId> all = parts.blocks().tenants();
        long leastBytes = all.size() > MANY_TENANTS ? SMALL_BYTES : 0;
        beginRoundIfDue(all);
        while (!parts.clocks().hasPassed(LONGEST_CALL, began)) {
            TenantId tenant = takeWaiting();
            if (tenant == null) {
                break;
            }
            if (worthwhile(parts.blocks().blocks(tenant), leastBytes).isEmpty()) {
                continue;
            }
            try {
                Optional<BlockJob> job = of(tenant).next(leastBytes);
                if (job.isPresent()) {
                    jobs.put(
                            job.get().id(), new Running(job.get(), worker, parts.clocks().nanos()));
                    addWaiting(tenant);
                    return job;
                }
            } catch (IOException e) {
                // The periodic update fails in the same way, and warns.
                LOG.debug("cannot list the index files of tenant {}", tenant, e);
            }
        }
        return Optional.empty();
    }

    private void beginRoundIfDue(Set<TenantId> all) {
        synchronized (waiting) {
            if (!parts.clocks().monotonic().isBefore(roundDue)) {
                roundDue = parts.clocks().monotonic().plus(ROUND);
                waiting.addAll(all);
            }
        }
    }

    private TenantId takeWaiting() {
        synchronized (waiting) {
            return waiting.isEmpty() ? null : waiting.removeFirst();
        }
    }

    private void addWaiting(TenantId tenant) {
        synchronized (waiting) {
            waiting.add(tenant);
        }
    }

    /** Records a heartbeat, and returns whether the job is a running index job. */
    public boolean isWanted(UUID job) {
        long now = parts.clocks().nanos();
        return jobs.computeIfPresent(job, (_, r) -> new Running(r.job, r.worker, now)) != null;
    }

    /**
     * Records the result of a job.
     *
     * @return false if the job is not a running index job
     */
    public boolean report(UUID job, BlockJobResult result) {
        Running running = jobs.remove(job);
        if (running != null) {
            TenantId tenant = running.job.tenant();
            attempt(tenant, () -> of(tenant).end(running.job, result));
            addWaiting(tenant);
        } else if (result instanceof BlockJobResult.Indexed(List<IndexEntry> files, String _)) {
            // A redaction may have finished without waiting for this job.
            for (IndexEntry file : files) {
                TenantId tenant = file.tenant();
                attempt(tenant, () -> of(tenant).discard(file));
            }
        }
        return running != null;
    }

    private interface Update {
        void run() throws IOException;
    }

    private static void attempt(TenantId tenant, Update update) {
        try {
            update.run();
        } catch (IOException e) {
            LOG.warn(
                    "updating the index files of tenant {} failed, will retry: {}",
                    tenant,
                    FileFailure.describe(e));
        }
    }

    /**
     * Abandons the jobs of dead workers, and deletes the index files of deleted blocks. Call it
     * from one thread, and only with an up-to-date block list.
     *
     * @throws IOException if the tenants with index files cannot be listed
     */
    public void maintain() throws IOException {
        long began = parts.clocks().nanos();
        for (Running running : jobs.values()) {
            if (parts.clocks().hasPassed(parts.silence(), running.heardNanos)) {
                String reason = "worker " + running.worker + " stopped sending heartbeats";
                report(running.job.id(), new BlockJobResult.Failed(reason));
            }
        }
        if (!parts.clocks().monotonic().isBefore(searchDue)) {
            parts.store().tenants().forEach(this::of);
            searchDue = parts.clocks().monotonic().plus(SEARCH_INTERVAL);
        }
        tenants.forEach((tenant, indexing) -> {
            boolean mayRefresh = !parts.clocks().hasPassed(LONGEST_CALL, began);
            attempt(tenant, () -> indexing.update(mayRefresh));
        });
        tenants.values().removeIf(TenantIndexing::isGone);
    }

    /**
     * Lists a tenant's index files, and deletes each that covers a block outside {@code clean}.
     *
     * @param clean blocks that are known not to contain the redacted traces
     * @return why such a file may still exist or appear; empty if all are deleted
     */
    public Optional<String> erase(TenantId tenant, Set<UUID> clean) {
        try {
            return of(tenant).erase(clean);
        } catch (IOException e) {
            return Optional.of("deleting index files failed: " + FileFailure.describe(e));
        }
    }

    /** A line for the status page. */
    public String status() {
        List<IndexCatalog> catalogs =
                tenants.values().stream().flatMap(tenant -> tenant.catalog().stream()).toList();
        long files = catalogs.stream().mapToLong(catalog -> catalog.entries().size()).sum();
        long dayFiles = catalogs.stream().mapToLong(catalog -> catalog.dayFiles().size()).sum();
        return "%,d indexes of blocks and %,d day files, %,d bytes; running jobs: %d"
                .formatted(
                        files - dayFiles,
                        dayFiles,
                        catalogs.stream()
                                .flatMap(catalog -> catalog.entries().stream())
                                .mapToLong(IndexEntry::size)
                                .sum(),
                        jobs.size());
    }
}
