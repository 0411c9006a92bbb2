package io.tempo.livestore;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.PeersConfig;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.PeerLocalSpans;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.livestore.bucketlog.BucketLog;
import io.tempo.livestore.bucketlog.LogStoreCheck;
import io.tempo.livestore.bucketlog.LogWriteScheduling;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * The live store of a replica. Other replicas query it as one partition, numbered by its
 * incarnation. With {@code peers.log: bucket}, each incarnation has its own {@link LiveStore},
 * whose files are only a cache. Thread-safe.
 */
public final class PeerLiveStore
        implements PeerLocalSpans, SpanSink, RecentPartitions, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerLiveStore.class);
    private static final int PARALLEL_REQUESTS = 32;

    /** A head that keeps more of the log alive is cut, which bounds the work of a takeover. */
    private static final long MAX_LOG_BYTES = 1L << 30;

    private static final int LEFTOVER_ROUNDS = 10;

    private final LiveStoreSettings settings;
    private final TenantPolicy policy;
    private final LiveStore.Backend backend;
    private final Options options;
    private final Clock clock;
    private final MeterRegistry metrics;
    private final Counter takeovers;
    private final Counter failedTakeovers;
    private final Counter lostObjects;
    private final FormerMemberCleaner leftovers;
    private final BucketRequestFingerprints requestLists;
    private final UnflushedDataAge unstoredAge;
    private final Set<UUID> hurried = new HashSet<>();

    /** Takeovers that have begun. For the thread of takeovers. */
    private final Map<UUID, LogTakeover> attempts = new HashMap<>();

    /** The current incarnation; null before the first. */
    private volatile Incarnation current;

    /**
     * Settings beyond those of a single live store.
     *
     * @param scratch a directory that only this object uses; emptied at start
     * @param keptAfterCopy how long other instances may take to list a new block
     * @param pacing the write scheduling of the log in the bucket
     * @param drainTime how long a shutdown waits for its blocks
     * @param parallelRequests a takeover's concurrent requests to the object store
     * @param timers false if a test calls the periodic tasks
     * @param nanoTime a monotonic clock, such as {@link System#nanoTime}
     */
    public record Options(
            PeersConfig.Log log,
            Path scratch,
            Duration keptAfterCopy,
            LogWriteScheduling pacing,
            Duration drainTime,
            int parallelRequests,
            boolean timers,
            LongSupplier nanoTime) {

        /** The options of a server. */
        public Options(
                PeersConfig.Log log, Path scratch, Duration keptAfterCopy, Duration logInterval) {
            this(
                    log,
                    scratch,
                    keptAfterCopy,
                    LogWriteScheduling.every(logInterval),
                    LiveStore.STOP_TIME,
                    PARALLEL_REQUESTS,
                    true,
                    System::nanoTime);
        }
    }

    private record Incarnation(
            UUID id, LiveStore store, FlushedBlocks flushed, Optional<BucketLog> log) {}

    /** Creates a store, which accepts spans after {@link #begin}. */
    public PeerLiveStore(
            LiveStoreSettings settings,
            TenantPolicy policy,
            LiveStore.Backend backend,
            Options options,
            Clock clock,
            MeterRegistry metrics) {
        this.settings = settings;
        this.policy = policy;
        this.backend = backend;
        this.options = options;
        this.clock = clock;
        this.metrics = metrics;
        this.takeovers = metrics.counter("tempo_peers_takeovers_total");
        this.failedTakeovers = metrics.counter("tempo_peers_failed_takeovers_total");
        this.leftovers =
                new FormerMemberCleaner(backend.store().objects(), options.parallelRequests);
        this.requestLists =
                new BucketRequestFingerprints(
                        backend.store().objects(), options.parallelRequests, options.nanoTime);
        this.unstoredAge = new UnflushedDataAge(options.nanoTime);
        this.lostObjects = metrics.counter("tempo_peers_log_lost_objects_total");
    }

    /** The live store of the current incarnation; empty before the first. */
    public Optional<LiveStore> liveStore() {
        return Optional.ofNullable(current).map(Incarnation::store);
    }

    @Override
    public void begin(UUID id, RecentRequests requests) throws IOException {
        boolean inBucket = options.log == PeersConfig.Log.BUCKET;
        if (current == null) {
            LiveStoreFileCleaner.delete(options.scratch);
            if (inBucket) {
                LogStoreCheck.run(backend.store().objects());
                flushLocalLog();
            }
        } else {
            discard(current);
        }
        Optional<BucketLog> log =
                inBucket
                        ? Optional.of(
                                new BucketLog(
                                        backend.store().objects(), id, options.pacing, metrics))
                        : Optional.empty();
        FlushedBlocks flushed =
                new FlushedBlocks(
                        backend.store().objects(), id, options.keptAfterCopy, options.nanoTime);
        LiveStore store =
                create(
                        inBucket ? settings.withWalPath(directory(id)) : settings,
                        inBucket
                                ? new LiveStoreMode.LogInBucket(
                                        options.keptAfterCopy, flushed, log.get(), id, requestLists)
                                : new LiveStoreMode.LocalLog(options.keptAfterCopy, flushed),
                        metrics);
        try {
            store.start(requests);
        } catch (IOException | RuntimeException e) {
            store.abandon();
            throw e;
        }
        // Releases old local blocks before the first query.
        store.sweep();
        current = new Incarnation(id, store, flushed, log);
    }

    @Override
    public void restoreRequests(Set<UUID> members, RecentRequests requests) throws IOException {
        requestLists.restore(members, RequestFingerprintFiles.Listener.restoring(requests, clock));
    }

    /** Keeps all replicas from restoring the requests in a tenant's stored blocks. */
    public void forgetStoredRequests(TenantId tenant) throws IOException {
        requestLists.deleteOfTenant(tenant);
    }

    @Override
    public Duration unstoredAge() {
        return unstoredAge.of(current.store);
    }

    private LiveStore create(LiveStoreSettings where, LiveStoreMode mode, MeterRegistry registry) {
        return new LiveStore(
                where,
                policy,
                backend,
                clock,
                registry,
                LiveStore.Seams.real(where, options.timers),
                mode);
    }

    private Path directory(UUID incarnation) {
        return options.scratch.resolve(incarnation.toString());
    }

    /** Stores the spans that an earlier process with a local log has left on this disk. */
    private void flushLocalLog() throws IOException {
        // A log that does not fit into memory takes several rounds.
        for (int round = 0; round < LEFTOVER_ROUNDS; round++) {
            LiveStore local =
                    create(settings, new LiveStoreMode.Alone(), new SimpleMeterRegistry());
            try {
                local.start();
                if (local.stop(Duration.ofMinutes(1))) {
                    deleteFilesOfStoredBlocks();
                    return;
                }
            } finally {
                local.abandon();
            }
        }
        throw new IOException(
                "the spans that an earlier process left in %s cannot be flushed to object storage"
                        .formatted(settings.walPath()));
    }

    private void discard(Incarnation fenced) throws IOException {
        fenced.store.abandon();
        fenced.store.removeGauges();
        LiveStoreFileCleaner.delete(directory(fenced.id));
    }

    /** Stores spans, which are durable only after {@link #syncLog}. */
    @Override
    public PushResult push(TenantId tenant, SpanBatch batch) throws IngestBackpressureException {
        return current.store.push(tenant, batch);
    }

    private Optional<BucketLog> log() {
        return Optional.ofNullable(current).flatMap(Incarnation::log);
    }

    private void withLog(Concurrently.Work<BucketLog> action) throws IOException {
        Optional<BucketLog> log = log();
        if (log.isPresent()) {
            action.run(log.get());
        }
    }

    @Override
    public void awaitLogRoom() throws IOException {
        withLog(BucketLog::awaitRoom);
    }

    @Override
    public void syncLog() throws IOException {
        withLog(BucketLog::sync);
    }

    @Override
    public void proveLog() throws IOException {
        withLog(BucketLog::requireStable);
    }

    @Override
    public Optional<String> logProblem() {
        return log().flatMap(BucketLog::stallReason)
                .map(reason -> "the log in the bucket cannot be written: " + reason);
    }

    @Override
    public Opened open(TenantId tenant, int partition, Predicate<UUID> stored)
            throws NotOwnedException {
        Incarnation now = current;
        if (now == null || partition != Member.partition(now.id) || isFenced()) {
            throw new NotOwnedException(partition);
        }
        // A takeover may be rebuilding these segments without this instance knowing.
        List<String> doubts =
                now.log.flatMap(BucketLog::stallReason).isPresent()
                        ? List.of("a replica cannot write its log, and may have been taken over")
                        : List.of();
        Predicate<UUID> leftOut = stored.or(removed(now.store, tenant)::contains);
        return new Opened(now.store.open(tenant, leftOut, doubts), Duration.ZERO);
    }

    /**
     * Local blocks whose copy was removed from the store without a successor, as by a redaction.
     * The instance that asks cannot tell them from blocks that it has not listed yet.
     */
    private Set<UUID> removed(LiveStore store, TenantId tenant) {
        // In this order: a block is in the list before it counts as copied.
        Set<UUID> removed = store.copiedIds(tenant);
        KnownBlocks known = backend.list().known(tenant);
        if (removed.isEmpty() || !known.missing().isEmpty()) {
            return Set.of();
        }
        known.blocks().live().forEach(block -> removed.remove(block.blockId()));
        removed.removeIf(known.blocks()::isReplaced);
        return removed;
    }

    @Override
    public int partitionCount() {
        return 1;
    }

    @Override
    public boolean isFenced() {
        return current.log.map(BucketLog::isFenced).orElse(false);
    }

    @Override
    public void checkFence() throws IOException {
        try {
            withLog(BucketLog::probe);
        } catch (IOException e) {
            if (!isFenced()) {
                throw e;
            }
        }
    }

    @Override
    public void trimLog() throws IOException {
        Incarnation now = current;
        if (now != null && now.log.isPresent() && !now.log.get().isFenced()) {
            releaseStored(now, now.log.get());
            now.log.get().trim();
        }
        requestLists.deleteExpired();
    }

    private synchronized void releaseStored(Incarnation now, BucketLog log) throws IOException {
        LiveStore store = now.store;
        List<UUID> stored = new ArrayList<>();
        // Segments first: one that begins in between must not be taken for a stored one.
        for (BucketLog.Hold hold : log.holds()) {
            if (!store.unstored(hold.tenant()).contains(hold.segment())) {
                stored.add(hold.segment());
                hurried.remove(hold.segment());
            } else if (hold.bytes() > MAX_LOG_BYTES && hurried.add(hold.segment())) {
                store.cutHead(hold.tenant());
            }
        }
        // A takeover knows these blocks either from the log or from the handover.
        now.flushed.save();
        log.release(stored);
    }

    /**
     * Flushes all heads if there is a log in the bucket, so that its present records can go.
     *
     * @return tests whether they are deleted, or left to a takeover
     */
    public BooleanSupplier purgeLog() {
        Incarnation now = current;
        if (now.log.isEmpty()) {
            return () -> true;
        }
        BooleanSupplier deleted = now.log.get().deletionOfAll();
        now.store.flush();
        return () -> deleted.getAsBoolean() || now.log.get().isFenced();
    }

    /** Deletes all spans in {@code @peers/log/} that no running or missing instance needs. */
    public void purgeLeftovers() throws IOException {
        withLog(BucketLog::deleteStrays);
        leftovers.purge();
    }

    @Override
    public void deleteLeftovers(Set<UUID> members) throws IOException {
        withLog(BucketLog::deleteStrays);
        leftovers.delete(members, clock.instant());
    }

    @Override
    public void takeOver(UUID incarnation) throws IOException {
        LogTakeover.Result result;
        try {
            result =
                    attempts.computeIfAbsent(incarnation, this::newTakeover)
                            .run(current.store.memory());
        } catch (IOException | RuntimeException | Error e) {
            failedTakeovers.increment();
            throw e;
        }
        takeovers.increment();
        lostObjects.increment(result.lost().size());
        if (!result.lost().isEmpty()) {
            LOG.error(
                    "acknowledged spans of log {} are lost; damaged objects stay for an hour: {}",
                    incarnation,
                    result.lost());
        }
        LOG.info("log {} is recovered into {} blocks", incarnation, result.blocks().size());
    }

    private LogTakeover newTakeover(UUID incarnation) {
        return new LogTakeover(
                backend,
                settings,
                policy,
                requestLists,
                incarnation,
                directory(UUID.randomUUID()),
                options.parallelRequests);
    }

    @Override
    public void retainTakeovers(Set<UUID> members) {
        for (UUID incarnation : List.copyOf(attempts.keySet())) {
            try {
                if (!members.contains(incarnation)) {
                    attempts.remove(incarnation).cleanUp();
                }
            } catch (IOException e) {
                // The scheduler deletes blocks without a meta, and a restart the downloads.
                LOG.warn(
                        "cannot delete the temporary files from the takeover of log {}; they are"
                                + " cleaned up later: {}",
                        incarnation,
                        e.getMessage());
            }
        }
    }

    @Override
    public boolean drain() throws IOException {
        Incarnation now = current;
        if (!now.store.stop(options.drainTime)) {
            return false;
        }
        now.flushed.saveComplete();
        if (now.log.isEmpty()) {
            // The files are deleted with the local blocks, since no redaction could reach them.
            RequestFingerprintFiles files = now.store.requestFiles();
            Concurrently.forEach(
                    List.copyOf(files.blocks().entrySet()),
                    options.parallelRequests,
                    block ->
                            files.content(block.getValue(), block.getKey())
                                    .ifPresent(list ->
                                            requestLists.write(
                                                    now.id,
                                                    block.getValue(),
                                                    block.getKey(),
                                                    list)));
            return true;
        }
        releaseStored(now, now.log.get());
        return now.log.get().deleteIfReleased(new LogTakeover.Result(List.of(), Set.of()).encode());
    }

    @Override
    public void deleteLocalBlocks() throws IOException {
        LiveStoreFileCleaner.delete(options.scratch);
        deleteFilesOfStoredBlocks();
    }

    private void deleteFilesOfStoredBlocks() throws IOException {
        LiveStoreFileCleaner.delete(settings.walPath().resolve(LocalBlocks.FOLDER));
        LiveStoreFileCleaner.delete(settings.walPath().resolve(RequestFingerprintFiles.FOLDER));
    }

    /** Stops at once; spans that are in no stored block remain in the log. */
    @Override
    public void close() {
        liveStore().ifPresent(LiveStore::abandon);
    }
}
