package io.tempo.livestore;

import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockList;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * Brings back what an earlier process left on the disk: its local blocks, and from their logs the
 * segments that had not become blocks. Logs that have no room in memory wait for it. Thread-safe.
 */
final class Recovery {

    private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);
    private static final int TENANTS_PER_LOG_LINE = 200;

    private final LiveContext context;
    private final LocalBlocks blocks;
    private final LiveTenants tenants;
    private final FinishedLogCleaner finishedLogs;
    private final RequestFingerprintFiles requestFiles;
    private final Replay replay;

    /** Files of the log that had no room in memory at start, oldest first. */
    private final Deque<Replay.LogFile> waitingLogs = new ArrayDeque<>();

    /** How many of these each tenant has. Read without the lock, which a replay holds for long. */
    private final Map<TenantId, Integer> waitingByTenant = new ConcurrentHashMap<>();

    /** Whether the last attempt met a file that could not be read. */
    private volatile boolean failed;

    /** The blocks and segments of the earlier process. Unchanged after {@link #begin}. */
    private final Set<UUID> inherited = new HashSet<>();

    private int replayedFiles;
    private long replayedSpans;

    /**
     * @throws IOException naming the directory of the logs, if it cannot be read
     */
    Recovery(
            LiveContext context,
            LocalBlocks blocks,
            LiveTenants tenants,
            FinishedLogCleaner finishedLogs,
            RequestFingerprintFiles requestFiles,
            LiveStoreMode mode)
            throws IOException {
        this.requestFiles = requestFiles;
        this.context = context;
        this.blocks = blocks;
        this.tenants = tenants;
        this.finishedLogs = finishedLogs;
        this.replay = Replay.open(context.settings().walPath(), context.metrics(), finishedLogs, requestFiles, mode instanceof LiveStoreMode.AmongPeers);
    }

    /**
     * Brings back the blocks, and as many segments as there is memory for.
     *
     * @param stored the blocks in object storage
     * @param requests is told of the requests that are stored
     */
    synchronized void begin(BlockList stored, RequestFingerprintFiles.Listener requests) throws IOException {
        Set<UUID> finished = restoreBlocks();
        inherited.addAll(finished);
        for (Replay.LogFile log : replay.files()) {
            if (!finished.contains(log.blockId())) {
                waitingLogs.add(log);
                inherited.add(log.blockId());
                waitingByTenant.merge(log.tenant(), 1, Integer::sum);
                finishedLogs.awaitReplay(log.blockId());
            }
        }
        restoreRequests((tenant, block) -> finished.contains(block) || stored.blocks(tenant).exists(block), requests);
        replayWaiting(tenant -> {});
        unreadyReason().ifPresent(reason -> LOG.warn("Not ready: {}", reason));
        for (Replay.LogFile log : replay.files()) {
            if (finished.contains(log.blockId())) {
                finishedLogs.delete(tenants.get(log.tenant()), log.path(), log.carriedFrom());
            }
        }
    }

    /** A log that is replayed may be damaged, so only its own records tell what it has. */
    private void restoreRequests(BiPredicate<TenantId, UUID> exists, RequestFingerprintFiles.Listener requests) throws IOException {
        Set<UUID> replayed = new HashSet<>();
        waitingLogs.forEach(log -> replayed.add(log.blockId()));
        requestFiles.restore((tenant, block) -> !replayed.contains(block) && exists.test(tenant, block), requests);
        for (Replay.LogFile log : waitingLogs) {
            Replay.readRequests(log, requests);
        }
    }

    /** Opens the local blocks; gives the ids of those that are whole. */
    private Set<UUID> restoreBlocks() throws IOException {
        Set<UUID> logged = new HashSet<>();
        for (Replay.LogFile log : replay.files()) {
            logged.add(log.blockId());
        }
        Set<UUID> finished = new HashSet<>();
        List<TenantId> owners = blocks.tenants();
        int done = 0;
        for (TenantId tenant : owners) {
            for (LocalBlocks.Found found :
                    blocks.find(tenant).stream()
                            .sorted(
                                    Comparator.comparing(
                                            LocalBlocks.Found::finishedAt,
                                            Comparator.nullsFirst(Comparator.naturalOrder())))
                            .toList()) {
                if (restoreBlock(tenant, found, logged.contains(found.blockId()))) {
                    finished.add(found.blockId());
                }
            }
            if (++done % TENANTS_PER_LOG_LINE == 0) {
                LOG.info("Opened {} local blocks of {} of {} tenants", finished.size(), done, owners.size());
            }
        }
        return finished;
    }

    private boolean restoreBlock(TenantId tenant, LocalBlocks.Found found, boolean hasLog)
            throws IOException {
        switch (found.state()) {
            case UNFINISHED, LET_GO -> blocks.delete(tenant, found.blockId());
            case FINISHED -> {
                try {
                    tenants.get(tenant).blocks().add(blocks.open(tenant, found, hasLog));
                    return true;
                } catch (IOException | RuntimeException e) {
                    if (hasLog) {
                        LOG.error(
                                "Local block {} of tenant {} is damaged and will be rebuilt from"
                                        + " its log: {}",
                                found.blockId(),
                                tenant,
                                FileFailure.describe(e));
                        blocks.delete(tenant, found.blockId());
                    } else {
                        Path aside = blocks.setAside(tenant, found.blockId());
                        LOG.error(
                                "Local block {} of tenant {} is damaged and was moved to {}: {}",
                                found.blockId(),
                                tenant,
                                aside,
                                FileFailure.describe(e));
                    }
                }
            }
        }
        return false;
    }

    /** Whether a block comes from an earlier process, which may have stored it already. */
    boolean isInherited(UUID block) {
        return inherited.contains(block);
    }

    /** Whether no log waits any more. */
    boolean isComplete() {
        return waitingByTenant.isEmpty();
    }

    /** Why not all acknowledged spans are found yet; empty if they are. */
    Optional<String> unreadyReason() {
        int files = waitingByTenant.values().stream().mapToInt(Integer::intValue).sum();
        return files == 0 ? Optional.empty() : Optional.of(waiting(files));
    }

    /** Why spans of a tenant are missing from its views; empty if none are. */
    List<String> missing(TenantId tenant) {
        Integer files = waitingByTenant.get(tenant);
        return files == null ? List.of() : List.of("recent data: " + waiting(files));
    }

    private static String waiting(int files) {
        return "%,d files of the write-ahead log have not been replayed yet".formatted(files);
    }

    /** As {@link #replayWaiting}, when memory was freed; an unreadable file waits for the sweep. */
    void replayFreed(Consumer<LiveTenant> whenReplayed) {
        if (!isComplete() && !failed) {
            replayWaiting(whenReplayed);
        }
    }

    /**
     * Makes segments of the logs that wait, as long as memory lasts.
     *
     * @param whenReplayed is called with the tenant of each new segment
     */
    synchronized void replayWaiting(Consumer<LiveTenant> whenReplayed) {
        failed = false;
        for (int left = waitingLogs.size(); left > 0 && !context.memory().isNearlyFull(); left--) {
            Replay.LogFile log = waitingLogs.getFirst();
            try {
                LiveTenant tenant = replay(log);
                waitingLogs.removeFirst();
                waitingByTenant.compute(log.tenant(), (_, files) -> files == 1 ? null : files - 1);
                whenReplayed.accept(tenant);
            } catch (IOException e) {
                LOG.error("Cannot read {}, will retry: {}", log.path(), FileFailure.describe(e));
                waitingLogs.addLast(waitingLogs.removeFirst());
                failed = true;
            }
            if (waitingLogs.isEmpty()) {
                LOG.info(
                        "Replayed {} spans from {} files of the write-ahead log",
                        replayedSpans,
                        replayedFiles);
            }
        }
    }

    private LiveTenant replay(Replay.LogFile log) throws IOException {
        if (log.lossy()) {
            Replay.keepDamaged(log);
        }
        if (!restoreSegment(log)) {
            LOG.info("{} is too large for this heap, and is read in several passes", log.path());
            replayedSpans += new OversizedLogConverter(context, replay, log).complete(blocks, tenants);
        }
        finishedLogs.replayed(log.blockId());
        replayedFiles++;
        return tenants.get(log.tenant());
    }

    /** Returns false if the log has much more than a segment that was written with this heap. */
    private boolean restoreSegment(Replay.LogFile log) throws IOException {
        long maxBytes = context.memory().limit() / 2;
        Segment segment = replay.read(log, _ -> true, maxBytes);
        if (segment.memoryBytes() > maxBytes) {
            return false;
        }
        LiveTenant tenant;
        do {
            tenant = tenants.get(log.tenant());
        } while (!tenant.restore(segment));
        replayedSpans += segment.columns().spanCount;
        return true;
    }
}
