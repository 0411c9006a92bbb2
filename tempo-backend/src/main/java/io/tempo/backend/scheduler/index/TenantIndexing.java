package io.tempo.backend.scheduler.index;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.model.TenantId;
import io.tempo.core.retry.Backoff;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.TenantBlocks;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Coordinates the index jobs and files of one tenant. Thread-safe; holds its lock during object
 * store requests.
 */
final class TenantIndexing {

    private static final Logger LOG = LoggerFactory.getLogger(TenantIndexing.class);

    private final TenantId tenant;
    private final IndexScheduler.Parts parts;
    private final TenantIndexFiles files;
    private final IndexPlanner planner;

    /** The input blocks of running jobs. A block is in at most one job. */
    private final Set<UUID> running = new HashSet<>();

    private final Map<UUID, Backoff> failures = new HashMap<>();

    TenantIndexing(TenantId tenant, IndexScheduler.Parts parts) {
        this.tenant = tenant;
        this.parts = parts;
        this.files = new TenantIndexFiles(tenant, parts.store());
        this.planner = new IndexPlanner(tenant, parts.compaction(), parts.quiet());
    }

    /** Returns the catalog without locking; empty until the files have been listed. */
    Optional<IndexCatalog> catalog() {
        return files.catalog();
    }

    /** Starts the next job for blocks of at least {@code leastBytes}; empty if none is needed. */
    synchronized Optional<BlockJob> next(long leastBytes) throws IOException {
        if (files.isRefreshDue(monotonic())) {
            update(true);
        }
        TenantBlocks blocks = parts.blocks().blocks(tenant);
        List<BlockMeta> worthwhile = IndexScheduler.worthwhile(blocks, leastBytes);
        if (worthwhile.isEmpty()) {
            return Optional.empty();
        }
        Set<UUID> failed = new HashSet<>(failures.keySet());
        failed.removeIf(block -> failures.get(block).isDue(monotonic()));
        Optional<BlockJob> job =
                planner.next(
                        new IndexPlanner.State(
                                blocks,
                                worthwhile,
                                files.catalog().orElseThrow(),
                                running,
                                failed,
                                parts.clocks().now()));
        job.ifPresent(begun -> running.addAll(ids(begun.inputs())));
        return job;
    }

    private static Set<UUID> ids(List<BlockMeta> blocks) {
        return blocks.stream().map(BlockMeta::blockId).collect(Collectors.toSet());
    }

    /** Ends a job, and publishes its files. */
    synchronized void end(BlockJob job, BlockJobResult result) throws IOException {
        Set<UUID> left = ids(job.inputs());
        running.removeAll(left);
        String reason = result instanceof BlockJobResult.Failed(String text) ? text : "";
        if (result instanceof BlockJobResult.Indexed(List<IndexEntry> made, String problem)) {
            made.forEach(file -> file.blocks().forEach(left::remove));
            files.add(made);
            reason = problem;
        }
        if (job.operation() instanceof BlockJob.IndexDay(LocalDate day)
                && left.size() == job.inputs().size()) {
            planner.madeNothing(day);
        }
        // The job may have left files unreported, or have found some missing or damaged.
        if (!left.isEmpty()
                || !parts.blocks().blocks(tenant).ids().containsAll(ids(job.inputs()))) {
            files.invalidateCatalog();
        }
        if (!left.isEmpty() && !reason.isEmpty()) {
            Duration wait = Duration.ZERO;
            for (UUID block : left) {
                wait = failures.computeIfAbsent(block, _ -> newBackoff()).failed(monotonic());
            }
            LOG.warn(
                    "{} blocks of tenant {} have no {} yet, will retry in {} minutes; queries"
                            + " still read them: {}",
                    left.size(),
                    tenant,
                    job.operation() instanceof BlockJob.IndexDay ? "day file" : "index",
                    wait.toMinutes(),
                    reason);
        }
        update(true);
    }

    private static Backoff newBackoff() {
        return new Backoff(Duration.ofMinutes(2), Duration.ofDays(1));
    }

    /**
     * Handles a file from an abandoned job. A day file is deleted; a block's index stays if the
     * block exists.
     */
    synchronized void discard(IndexEntry file) throws IOException {
        if (file.isDayFile()) {
            parts.store().delete(file);
        }
        files.invalidateCatalog();
        update(true);
    }

    /**
     * Deletes the index files of deleted blocks, and publishes the catalog.
     *
     * @param mayRefresh whether there is time to list the files, if a refresh is due
     */
    synchronized void update(boolean mayRefresh) throws IOException {
        KnownBlocks known = parts.blocks().known(tenant);
        try {
            if (mayRefresh && files.isRefreshDue(monotonic())) {
                files.refreshCatalog(known, monotonic());
            }
        } finally {
            // Update anyway: one undeletable file is enough to fail a refresh.
            if (files.catalog().isPresent()) {
                files.update(known, !parts.compaction().dropsTraces(tenant), monotonic());
                parts.sizes().indexed(tenant, files.catalog().orElseThrow(), known.blocks());
                failures.keySet().retainAll(known.blocks().ids());
            }
        }
    }

    /** Implements {@link IndexScheduler#erase} for this tenant. */
    synchronized Optional<String> erase(Set<UUID> clean) throws IOException {
        if (!clean.containsAll(running)) {
            return Optional.of("a worker is still indexing a block that had the traces");
        }
        files.refreshCatalog(parts.blocks().known(tenant), monotonic());
        files.delete(file -> file.blocks().isEmpty() || !clean.containsAll(file.blocks()));
        files.publish();
        return Optional.empty();
    }

    /** Whether the tenant has no blocks, files or jobs. */
    synchronized boolean isGone() {
        return running.isEmpty() && files.isEmpty() && parts.blocks().blocks(tenant).isEmpty();
    }

    private Instant monotonic() {
        return parts.clocks().monotonic();
    }
}
