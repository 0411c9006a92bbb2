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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The index jobs and files of one tenant. Thread-safe; its lock is held while the store is used.
 */
final class TenantIndexing {

    private static final Logger LOG = LoggerFactory.getLogger(TenantIndexing.class);

    /** During an upgrade, such a worker reports the files that are to be made again as done. */
    private static final String OLD_WORKER = "the backend-worker has an earlier version";

    private final TenantId tenant;
    private final IndexScheduler.Parts parts;
    private final TenantFiles files;
    private final IndexPlanner planner;

    /** The blocks of running jobs; none is in two. */
    private final Set<UUID> running = new HashSet<>();

    private final Map<UUID, Backoff> failures = new HashMap<>();

    TenantIndexing(TenantId tenant, IndexScheduler.Parts parts) {
        this.tenant = tenant;
        this.parts = parts;
        this.files = new TenantFiles(tenant, parts.store());
        this.planner = new IndexPlanner(tenant, parts.compaction(), parts.quiet());
    }

    /** Empty until the files were listed; does not wait for the lock. */
    Optional<IndexCatalog> catalog() {
        return files.catalog();
    }

    /** Begins a job, if one is needed, for blocks of at least some size. */
    synchronized Optional<BlockJob> next(long leastBytes) throws IOException {
        if (files.isSurveyDue(monotonic())) {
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
        Set<UUID> outdated = new HashSet<>();
        if (result instanceof BlockJobResult.Indexed(List<IndexEntry> made, String problem)) {
            List<IndexEntry> usable = new ArrayList<>();
            for (IndexEntry file : made) {
                if (!parts.store().hasEarlierVersion(file)) {
                    usable.add(file);
                    file.blocks().forEach(left::remove);
                } else if (!file.isDayFile()) {
                    outdated.addAll(file.blocks());
                }
            }
            files.add(usable);
            reason = usable.size() < made.size() ? OLD_WORKER : problem;
        }
        if (job.operation() instanceof BlockJob.IndexDay(LocalDate day)
                && left.size() == job.inputs().size()) {
            planner.madeNothing(day);
        }
        // The job may have left files unreported, or have found some missing or damaged.
        if (!outdated.containsAll(left)
                || !parts.blocks().blocks(tenant).ids().containsAll(ids(job.inputs()))) {
            files.doubt();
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

    /** Deletes a file of a job that was given up; the index of an existing block may stay. */
    synchronized void discard(IndexEntry file) throws IOException {
        if (file.isDayFile()) {
            parts.store().delete(file);
        }
        files.doubt();
        update(true);
    }

    /**
     * Deletes the files whose blocks are gone.
     *
     * @param maySurvey whether there is time to list the files, if that is due
     */
    synchronized void update(boolean maySurvey) throws IOException {
        KnownBlocks known = parts.blocks().known(tenant);
        try {
            if (maySurvey && files.isSurveyDue(monotonic())) {
                files.survey(known, monotonic());
            }
        } finally {
            // A survey also fails if a single file cannot be deleted.
            if (files.catalog().isPresent()) {
                files.update(known, !parts.compaction().dropsTraces(tenant), monotonic());
                parts.sizes().indexed(tenant, files.catalog().orElseThrow(), known.blocks());
                failures.keySet().retainAll(known.blocks().ids());
            }
        }
    }

    /** As {@link IndexScheduler#erase}. */
    synchronized Optional<String> erase(Set<UUID> clean) throws IOException {
        if (!clean.containsAll(running)) {
            return Optional.of("a worker is still indexing a block that had the traces");
        }
        files.survey(parts.blocks().known(tenant), monotonic());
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
