package io.tempo.core.storage.blocks;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.core.tasks.PeriodicTask;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Keeps a {@link BlockList} current: reads the index of each tenant, or lists its blocks and writes
 * that index for others.
 *
 * <p>A block's meta is read once. A tenant that cannot be polled keeps its list; when more tenants
 * fail than may, or all, the whole poll changes nothing. The list says for which tenants it is out
 * of date. A block whose meta is damaged, or may not be read, is reported and left out; it does not
 * keep the others from being found.
 */
public final class BlockListPoller implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BlockListPoller.class);

    /** The delay before a failed poll is retried, unless the poll interval is shorter. */
    private static final Duration RETRY = Duration.ofSeconds(10);

    /** This many consecutive failures no longer count as transient. */
    private static final int FAILURES = 3;

    private final BlockStore store;
    private final BlockList list;
    private final PollSettings settings;
    private final Predicate<TenantId> buildsIndex;
    private final Clock clock;
    private final PollMetrics metrics;
    private final TenantBlockPoller tenantPoll;
    private final PeriodicTask task;
    private PollAges ages;
    private volatile boolean polledOnce;
    private volatile boolean closed;

    /** The start of the last poll, with or without success; null before the first. */
    private volatile Instant lastAttempt;

    /** The start of the last poll that succeeded; null before the first. */
    private volatile Instant lastSuccess;

    /** Why folders of the last poll could not be opened, by tenant. */
    private final Map<TenantId, String> denied = new ConcurrentHashMap<>();

    /** Counts, for polls that succeed as a whole, whether they left out a tenant or a block. */
    private final OutcomeCounter completeness;
    /** Since the last poll that did not fail. */
    private volatile int failures;

    private volatile String lastFailure = "it has not been polled yet";

    /**
     * @param buildsIndex whether this process lists a tenant's blocks and writes its index in any
     *     case, rather than only while no other one does
     */
    public BlockListPoller(
            BlockStore store,
            BlockList list,
            PollSettings settings,
            Predicate<TenantId> buildsIndex,
            Clock clock,
            MeterRegistry registry) {
        this.store = store;
        this.list = list;
        this.settings = settings;
        this.buildsIndex = buildsIndex;
        this.clock = clock;
        this.metrics = new PollMetrics(registry, clock);
        this.tenantPoll = new TenantBlockPoller(store, list, settings, clock, metrics);
        this.completeness = OutcomeCounter.addTask("blocklist-tenants", registry);
        this.ages = PollAges.none(settings.interval());
        this.task =
                new PeriodicTask(
                        "blocklist-poller",
                        "polling the block list failed, keeping the previous list",
                        registry,
                        this::poll);
        list.aged(ages);
        list.refreshedBy(this::refresh);
        list.whenOutdated(this::hurry);
    }

    /** How long after the start of its last poll a list is not reported as incomplete. */
    public static Duration reliableFor(Duration interval) {
        return PollAges.reliableFor(interval);
    }

    /**
     * Lets the first poll of a tenant with many blocks use its index instead of a listing, if that
     * is less than an interval old. Only for a process whose queries get the spans of newer blocks
     * from live-stores in other processes.
     */
    public void startFromFreshIndexes() {
        tenantPoll.startFromFreshIndexes();
    }

    /** Polls once, now, and then again and again on a thread of its own. */
    public void start() {
        task.runOnce();
        Duration interval = settings.interval();
        task.start(() -> failures > 0 && RETRY.compareTo(interval) < 0 ? RETRY : interval);
    }

    /** Intervals do not count the time that a machine sleeps, but the age of the list does. */
    private void hurry() {
        Instant last = lastAttempt;
        if (last != null && last.plus(reliableFor(settings.interval())).isBefore(clock.instant())) {
            task.wake();
        }
    }

    /**
     * Why the list cannot be relied on: no poll has succeeded yet, or several failed one after the
     * other and the list has become too old for complete results; empty if it can.
     */
    public Optional<String> unreadyReason() {
        Instant oldest = clock.instant().minus(reliableFor(settings.interval()));
        if (polledOnce && (failures < FAILURES || !lastSuccess.isBefore(oldest))) {
            return Optional.empty();
        }
        return Optional.of(
                "the list of blocks in object storage is %s: %s"
                        .formatted(polledOnce ? "out of date" : "not known", lastFailure));
    }

    /**
     * Polls all tenants once.
     *
     * @throws IOException if the tenants cannot be listed, or too many of them failed; nothing has
     *     changed then
     */
    public void poll() throws IOException {
        poll(buildsIndex);
    }

    private synchronized void poll(Predicate<TenantId> lists) throws IOException {
        ages = ages.notAfter(clock.instant());
        try {
            pollTenants(lists);
            failures = 0;
            lastSuccess = lastAttempt;
            polledOnce = true;
        } catch (IOException | RuntimeException | Error e) {
            lastFailure = FileFailure.describe(e);
            failures = Math.min(failures + 1, FAILURES);
            list.aged(ages);
            throw e;
        } finally {
            store.retainCached((t, block) -> list.isCurrent(t) && list.blocks(t).isLive(block));
        }
    }

    /**
     * Polls when blocks are known to have been added that queries cannot get from another source.
     * It lists the blocks, since a tenant index may be older than they are. If that fails for a
     * tenant, its list is reported as incomplete at once.
     */
    public synchronized void pollForNewBlocks() throws IOException {
        poll(_ -> true);
        ages = ages.distrustingFailed();
        list.aged(ages);
    }

    /**
     * Adds blocks that another process has published, without a poll and without waiting for one.
     * Reads the meta of each block that the list lacks, and lists a tenant only if one of these is
     * no longer live.
     *
     * @param blocks their ids and tenants
     */
    public void addPublished(Map<UUID, TenantId> blocks) throws IOException {
        Map<TenantId, Set<UUID>> known = new HashMap<>();
        List<UUID> unknown = new ArrayList<>();
        blocks.forEach(
                (id, tenant) -> {
                    if (!known.computeIfAbsent(tenant, t -> list.blocks(t).ids()).contains(id)
                            && !list.blocks(tenant).isReplaced(id)) {
                        unknown.add(id);
                    }
                });
        Set<TenantId> compacted = ConcurrentHashMap.newKeySet();
        Concurrently.forEach(
                unknown,
                settings.concurrency(),
                id -> {
                    try {
                        list.add(blocks.get(id), store.meta(blocks.get(id), id));
                    } catch (NoSuchObjectException notLive) {
                        compacted.add(blocks.get(id));
                    }
                });
        Concurrently.forEach(compacted, settings.concurrency(), this::addListing);
    }

    /** Applies a listing as a change, so that a poll that began earlier does not undo it. */
    private void addListing(TenantId tenant) throws IOException {
        Set<UUID> before = list.blocks(tenant).ids();
        TenantBlockPoller.Result found = tenantPoll.list(tenant);
        if (!found.damaged().isEmpty()) {
            throw new IOException(found.damaged().getFirst());
        }
        TenantBlocks now = found.blocks();
        List<BlockMeta> added =
                now.live().stream().filter(meta -> !before.contains(meta.blockId())).toList();
        before.removeAll(now.ids());
        list.update(tenant, added, before, now.compacted(), before);
    }

    private void pollTenants(Predicate<TenantId> lists) throws IOException {
        Timer.Sample sample = Timer.start();
        Instant began = clock.instant();
        lastAttempt = began;
        List<String> folders = store.objects().listFolders("");
        try {
            store.pins().poll(folders);
        } catch (IOException e) {
            LOG.warn("listing the pinned traces failed, will retry: {}", FileFailure.describe(e));
        }
        Set<TenantId> tenants = new HashSet<>(BlockStore.tenantsAmong(folders));
        tenants.addAll(list.polledTenants());
        Map<TenantId, TenantBlockPoller.Result> results = new ConcurrentHashMap<>();
        Concurrently.forEach(
                tenants,
                settings.tenantConcurrency(),
                tenant -> {
                    TenantBlockPoller.Result result = pollTenant(tenant, lists.test(tenant));
                    if (result != null) {
                        results.put(tenant, result);
                    }
                });
        Set<TenantId> failed = new HashSet<>(tenants);
        failed.removeAll(results.keySet());
        denied.keySet().retainAll(failed);
        // Somebody else's folder says nothing about the store.
        int broken = failed.size() - denied.size();
        boolean allFailed = results.isEmpty() && broken > 0;
        if (allFailed || broken > settings.tolerateTenantFailures()) {
            throw new IOException(
                    "%d of %d tenants could not be polled, at most %d may fail and one must succeed"
                            .formatted(
                                    failed.size(),
                                    tenants.size(),
                                    settings.tolerateTenantFailures()));
        }
        results.forEach(this::take);
        completeness.ended(
                Stream.concat(
                                failed.stream().map(this::notListed),
                                results.values().stream().flatMap(one -> one.damaged().stream()))
                        .findFirst());
        ages = ages.polled(began, failed);
        list.aged(ages);
        metrics.polled(sample);
    }

    private String notListed(TenantId tenant) {
        return "the blocks of tenant %s cannot be listed: %s"
                .formatted(tenant, denied.getOrDefault(tenant, "see the log"));
    }

    private void take(TenantId tenant, TenantBlockPoller.Result result) {
        list.polled(tenant, result.blocks(), result.damaged(), result.seenChanges());
        metrics.blocks(tenant, list.blocks(tenant));
    }

    /**
     * Polls a tenant whose blocks are gone. If several callers report the same blocks at once, only
     * the first polls.
     */
    private synchronized void refresh(TenantId tenant, Set<UUID> gone) throws IOException {
        if (!Collections.disjoint(list.blocks(tenant).ids(), gone)) {
            take(tenant, tenantPoll.list(tenant));
        }
    }

    /** Polls one tenant; returns null if all attempts have failed. */
    private TenantBlockPoller.Result pollTenant(TenantId tenant, boolean lists) {
        for (int attempt = 0; ; attempt++) {
            try {
                return tenantPoll.poll(tenant, lists);
            } catch (IOException | RuntimeException e) {
                if (closed) {
                    return null;
                }
                metrics.pollError(tenant);
                if (e instanceof AccessDeniedException) {
                    String reason = FileFailure.describe(e);
                    if (!reason.equals(denied.put(tenant, reason))) {
                        LOG.error("the blocks of tenant {} cannot be listed: {}", tenant, reason);
                    }
                    return null;
                }
                denied.remove(tenant);
                if (attempt >= settings.tolerateConsecutiveErrors()) {
                    LOG.error(
                            "polling tenant {} failed, keeping its previous block list: {}",
                            tenant,
                            FileFailure.describe(e),
                            e);
                    return null;
                }
                LOG.warn("polling tenant {} failed, trying again: {}", tenant, FileFailure.describe(e));
            }
        }
    }

    /** Stops polling; waits for a poll that is running, for a few seconds at most. */
    @Override
    public void close() {
        closed = true;
        task.close();
    }
}
