package io.tempo.livestore;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.DedicatedColumnChooser;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.files.FileFailure;
import io.tempo.core.json.Json;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.peers.BlockHandover;
import io.tempo.core.peers.PeerLifecycle;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.livestore.bucketlog.LogRecord;
import io.tempo.livestore.bucketlog.SealedLog;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Turns the log of another incarnation into stored blocks.
 *
 * <ol>
 *   <li>The log is sealed and downloaded.
 *   <li>Each segment without a commit is rebuilt and uploaded under a new block id, without its
 *       {@code meta.json}. The new block replaces the segment's id, so the old owner leaves the
 *       segment out of answers if it is still running.
 *   <li>The requests of all unpublished segments are written to {@link BucketRequestFingerprints}.
 *   <li>The metas of these blocks and of committed ones are proposed as the result, {@code
 *       {"blocks": [meta, …], "lost": [key, …]}}. Only the first proposal counts.
 *   <li>The result's blocks are published, and added to the log's {@link BlockHandover}.
 * </ol>
 *
 * Every step can be repeated, also by several instances at once. They never write the same file, so
 * their versions and configurations may differ. Downloads and uploaded blocks are kept from one
 * attempt to the next. {@link FormerMemberCleaner} deletes the log. Not thread-safe.
 *
 * <p>If several members take over at once, each builds blocks, but only the one that finishes first
 * publishes them.
 */
final class LogTakeover {
    private static final Logger LOG = LoggerFactory.getLogger(LogTakeover.class);
    private static final int SMALL_SEGMENT_BYTES = 1 << 20;

    /** The memory to allow for the columns and upload buffers of a small segment. */
    private static final int SMALL_REBUILD_BYTES = 8 << 20;

    /** Downloads may take this fraction (1/n) of the live store's memory. */
    private static final int DOWNLOAD_SHARE = 8;

    private final BlockStore store;
    private final BlockList list;
    private final LiveStoreSettings settings;
    private final TenantPolicy policy;
    private final BucketRequestFingerprints requestLists;
    private final UUID incarnation;
    private final Path scratch;
    private final int parallelism;

    /** The blocks that attempts have uploaded, by the segment that each replaces. */
    private final Map<UUID, BlockMeta> uploaded = new ConcurrentHashMap<>();

    // The state of the current attempt.
    private SealedLog log;
    private LiveMemory memory;
    private boolean abandoned;
    private final Set<String> lost = ConcurrentHashMap.newKeySet();

    /**
     * The outcome of a takeover.
     *
     * @param lost keys of log objects that were damaged or absent, and names of lost blocks
     */
    record Result(List<BlockMeta> blocks, Set<String> lost) {

        byte[] encode() throws IOException {
            ObjectNode json = Json.MAPPER.createObjectNode();
            ArrayNode metas = json.putArray("blocks");
            blocks.forEach(meta -> metas.add(BlockMetaJson.toJsonNode(meta)));
            lost.forEach(json.putArray("lost")::add);
            return Json.MAPPER.writeValueAsBytes(json);
        }

        static Result decode(byte[] content, String key) throws IOException {
            JsonNode json = Json.MAPPER.readTree(content);
            if (!json.path("blocks").isArray()) {
                throw new IOException(key + " is damaged: expected a list named blocks");
            }
            Result result = new Result(new ArrayList<>(), new HashSet<>());
            for (JsonNode meta : json.path("blocks")) {
                result.blocks.add(BlockMetaJson.fromJsonNode(meta, key));
            }
            json.path("lost").forEach(lostKey -> result.lost.add(lostKey.asText()));
            return result;
        }
    }

    /** The records of a log by segment. */
    private static final class Index {
        final Map<UUID, TenantId> tenants = new LinkedHashMap<>();
        final Map<UUID, List<SealedLog.Place>> records = new HashMap<>();
        final Map<UUID, List<SealedLog.Place>> carriedOut = new HashMap<>();
        final Map<UUID, SealedLog.Place> commits = new HashMap<>();

        boolean isSmall(UUID segment) {
            return records.getOrDefault(segment, List.of()).stream()
                            .mapToLong(SealedLog.Place::length)
                            .sum()
                    < SMALL_SEGMENT_BYTES;
        }

        void add(LogRecord record, SealedLog.Place place) {
            tenants.put(record.segment(), record.tenant());
            if (record.type() == BucketSegmentLog.COMMIT) {
                commits.put(record.segment(), place);
                return;
            }
            records.computeIfAbsent(record.segment(), _ -> new ArrayList<>()).add(place);
            if (parse(record) instanceof SegmentRecord.Carried carried) {
                carriedOut.computeIfAbsent(carried.from(), _ -> new ArrayList<>()).add(place);
            }
        }
    }

    /**
     * Creates a takeover without starting it.
     *
     * @param scratch a directory for the downloads
     * @param parallelism requests to the store at a time
     */
    LogTakeover(
            LiveStore.Backend backend,
            LiveStoreSettings settings,
            TenantPolicy policy,
            BucketRequestFingerprints requestLists,
            UUID incarnation,
            Path scratch,
            int parallelism) {
        this.store = backend.store();
        this.list = backend.list();
        this.settings = settings;
        this.policy = policy;
        this.requestLists = requestLists;
        this.incarnation = incarnation;
        this.scratch = scratch;
        this.parallelism = parallelism;
    }

    /**
     * Attempts the takeover, and returns once the log's spans are in published blocks.
     *
     * @param account is charged for downloads and segments, so that ingestion yields to them
     */
    Result run(LiveMemory account) throws IOException {
        boolean isRetry = log != null;
        log = SealedLog.seal(store.objects(), incarnation);
        memory = account;
        abandoned = isRetry && log.isAbandoned();
        lost.clear();
        try {
            Optional<Result> decided = decided();
            Result result = decided.isPresent() ? decided.get() : recover();
            lost.clear();
            lost.addAll(result.lost);
            publish(result.blocks);
            if (mayListLostSpans()) {
                requestLists.deleteOfIncarnation(incarnation);
            }
            return new Result(result.blocks, Set.copyOf(lost));
        } catch (IOException e) {
            throw new IOException(
                    "%s. To give up the spans that cannot be recovered, create the empty object %s"
                            .formatted(FileFailure.describe(e), log.abandonKey()),
                    e);
        }
    }

    /**
     * Returns whether a list of requests may include lost spans, whose only remedy is a client's
     * retry. No list has those of a damaged object, but one may have those of a lost block, or
     * those that only this attempt has given up.
     */
    private boolean mayListLostSpans() throws IOException {
        return !lost.isEmpty()
                && (lost.stream().anyMatch(what -> !what.startsWith(PeerLifecycle.FOLDER))
                        || log.isAbandoned());
    }

    private Optional<Result> decided() throws IOException {
        Optional<byte[]> content = log.result();
        return content.isPresent()
                ? Optional.of(Result.decode(content.get(), log.resultKey()))
                : Optional.empty();
    }

    private Result recover() throws IOException {
        Index index = download();
        List<BlockMeta> blocks = Collections.synchronizedList(new ArrayList<>());
        // Small segments mostly wait for the store; large ones need memory and processors.
        Map<Boolean, List<UUID>> small =
                index.tenants.keySet().stream().collect(Collectors.partitioningBy(index::isSmall));
        Concurrently.Work<UUID> rebuild =
                id -> {
                    try {
                        block(id, index).ifPresent(blocks::add);
                    } catch (IOException | RuntimeException | OutOfMemoryError e) {
                        giveUp("segment " + id + " of tenant " + index.tenants.get(id), e);
                    }
                };
        Concurrently.forEach(small.get(false), largeSegmentsAtOnce(), rebuild);
        Concurrently.forEach(small.get(true), smallSegmentsAtOnce(), rebuild);
        byte[] decided = log.propose(new Result(blocks, Set.copyOf(lost)).encode());
        return Result.decode(decided, log.resultKey());
    }

    private Index download() throws IOException {
        Files.createDirectories(scratch);
        Index index = new Index();
        long each = Math.max(1, log.largestBytes());
        int downloads = Math.clamp(memory.limit() / DOWNLOAD_SHARE / each, 1, parallelism);
        memory.add(downloads * each);
        try {
            lost.addAll(log.read(scratch, abandoned, downloads, index::add));
        } finally {
            memory.add(-downloads * each);
        }
        return index;
    }

    /** Fails the attempt, unless an operator has abandoned the log. */
    private void giveUp(String what, Throwable failure) throws IOException {
        if (!abandoned) {
            throw new IOException(what + ": " + FileFailure.describe(failure), failure);
        }
        LOG.warn(
                "skipping {} in the takeover of a replica's log; its spans are lost: {}",
                what,
                FileFailure.describe(failure));
        lost.add(what);
    }

    /** Deletes the downloads, and the uploaded blocks if another proposal has won. */
    void cleanUp() throws IOException {
        LiveStoreFileCleaner.delete(scratch);
        Optional<Result> result = uploaded.isEmpty() ? Optional.empty() : decided();
        if (result.isPresent()) {
            Set<UUID> counted =
                    result.get().blocks.stream()
                            .map(BlockMeta::blockId)
                            .collect(Collectors.toSet());
            Concurrently.forEach(
                    uploaded.values().stream().filter(b -> !counted.contains(b.blockId())).toList(),
                    parallelism,
                    block -> store.delete(new TenantId(block.tenantId()), block.blockId()));
        }
    }

    private int smallSegmentsAtOnce() {
        return Math.clamp(memory.limit() / SMALL_REBUILD_BYTES, 1, parallelism);
    }

    /**
     * Returns how many large segments to rebuild at once. It is at least one, even without free
     * memory, since query results are partial until the takeover ends.
     */
    private int largeSegmentsAtOnce() {
        int most = settings.maxWriters();
        while (most > 1 && memory.isNearlyFullWith(most * settings.maxHeadMemoryBytes())) {
            most--;
        }
        return most;
    }

    /** The unpublished block of a segment; empty if none is needed. */
    private Optional<BlockMeta> block(UUID id, Index index) throws IOException {
        TenantId tenant = index.tenants.get(id);
        SealedLog.Place commit = index.commits.get(id);
        if (commit != null) {
            if (!isPublished(tenant, id)) {
                writeRequests(id, index);
            }
            return Optional.of(BlockMetaJson.read(bytes(commit.read().body()), "commit of " + id));
        }
        if (uploaded.containsKey(id)) {
            return Optional.of(uploaded.get(id));
        }
        if (isPublished(tenant, id)) {
            return Optional.empty(); // Its commit was in a lost object.
        }
        Segment segment = new Segment(UUID.randomUUID(), Instant.EPOCH, new SegmentLog.Sealed(id));
        try {
            replay(id, index, segment);
            if (!segment.isEmpty()) {
                uploaded.put(id, upload(tenant, segment, id));
                writeRequests(id, index);
            }
            return Optional.ofNullable(uploaded.get(id));
        } finally {
            memory.add(-segment.accountedBytes);
        }
    }

    private void writeRequests(UUID id, Index index) throws IOException {
        RequestFingerprintFiles.Entries requests = new RequestFingerprintFiles.Entries();
        for (SealedLog.Place place : index.records.getOrDefault(id, List.of())) {
            LogRecord record = place.read();
            if (parse(record) instanceof SegmentRecord.Pushed pushed) {
                SegmentRecord.part(pushed, bytes(record.body()))
                        .ifPresent(part -> requests.add(part, pushed.arrivalMillis()));
            }
        }
        requestLists.write(incarnation, index.tenants.get(id), id, requests.encode());
    }

    private void replay(UUID id, Index index, Segment segment) throws IOException {
        Set<TraceId> elsewhere = new HashSet<>();
        for (SealedLog.Place place : index.carriedOut.getOrDefault(id, List.of())) {
            SpanBatch batch = scan(place.read());
            for (int s = 0; s < batch.spanCount(); s++) {
                elsewhere.add(batch.traceId(s));
            }
        }
        for (SealedLog.Place place : index.records.get(id)) {
            LogRecord record = place.read();
            SegmentRecord parsed = parse(record);
            if (parsed == null) {
                throw new IOException(
                        "the log has a record of unknown type %d; upgrade this instance"
                                .formatted(record.type()));
            }
            Replay.append(segment, parsed, scan(record), trace -> !elsewhere.contains(trace));
            long bytes = segment.memoryBytes();
            memory.add(bytes - segment.accountedBytes);
            segment.accountedBytes = bytes;
        }
    }

    private BlockMeta upload(TenantId tenant, Segment segment, UUID replaced) throws IOException {
        try (BlockWriter writer =
                store.create(
                        LocalBlocks.spec(
                                settings, policy, tenant, segment, new DedicatedColumnChooser()))) {
            writer.add(new SortedTraces(segment.columns(), TraceLayout.of(segment.columns())));
            // Other members have taken the retries of its last requests, and the log does not say
            // which records were stored for another owner.
            writer.notePossibleDuplicates();
            return writer.finish().withReplaces(List.of(replaced));
        }
    }

    private void publish(List<BlockMeta> blocks) throws IOException {
        Optional<BlockHandover> handover = BlockHandover.read(store.objects(), incarnation);
        Map<UUID, TenantId> published =
                new LinkedHashMap<>(handover.map(BlockHandover::blocks).orElse(Map.of()));
        // A block that was published before may have been compacted or deleted since.
        Concurrently.forEach(
                blocks.stream().filter(meta -> !published.containsKey(meta.blockId())).toList(),
                parallelism,
                this::publish);
        if (handover.isPresent()) {
            blocks.forEach(meta -> published.put(meta.blockId(), new TenantId(meta.tenantId())));
            new BlockHandover(published, true).write(store.objects(), incarnation);
        }
    }

    private void publish(BlockMeta meta) throws IOException {
        TenantId tenant = new TenantId(meta.tenantId());
        UUID id = meta.blockId();
        String name = "block " + id + " of tenant " + tenant;
        TenantBlocks listed = list.blocks(tenant);
        try {
            if (listed.isReplaced(id) || listed.ids().contains(id) || isPublished(tenant, id)) {
                return;
            }
            if (store.has(tenant, id, BlockStore.DATA)) {
                store.publish(meta);
            } else {
                lost.add(name + ", whose files were deleted");
            }
        } catch (IOException e) {
            giveUp(name, e);
        }
    }

    private boolean isPublished(TenantId tenant, UUID block) throws IOException {
        return store.has(tenant, block, BlockStore.META)
                || store.has(tenant, block, BlockStore.COMPACTED_META);
    }

    private static SegmentRecord parse(LogRecord record) {
        return SegmentRecord.parse(record.type(), bytes(record.details()));
    }

    private static SpanBatch scan(LogRecord record) throws IOException {
        ByteBuffer body = record.body();
        try {
            return OtlpScanner.scan(body.array(), body.arrayOffset(), body.remaining());
        } catch (OtlpException e) {
            throw new IOException(
                    "the log has an unreadable request: " + FileFailure.describe(e), e);
        }
    }

    private static byte[] bytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }
}
