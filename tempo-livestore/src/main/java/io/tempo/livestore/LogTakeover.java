package io.tempo.livestore;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.DedicatedColumnChoice;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.files.FileTrees;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.blocks.BlockStore;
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
import java.util.stream.Collectors;

/**
 * Turns the log of another incarnation into stored blocks.
 *
 * <ol>
 *   <li>The log is sealed and downloaded.
 *   <li>Each segment without a commit is rebuilt and uploaded under a new block id, without its
 *       {@code meta.json}. The new block replaces the segment's id, so the old owner leaves the
 *       segment out of answers if it is still running.
 *   <li>The metas of these blocks and of committed ones are proposed as the result, {@code
 *       {"blocks": [meta, …], "lost": [key, …]}}. Only the first proposal counts.
 *   <li>The result's blocks are published, and the log is deleted.
 * </ol>
 *
 * Every step can be repeated, also by several instances at once. They never write the same file, so
 * their versions and configurations may differ.
 *
 * @param memory is charged for segments while they are rebuilt, so that ingestion yields to them
 * @param scratch a directory for the downloads; deleted afterwards
 * @param parallelism requests to the store at a time
 */
record LogTakeover(
        BlockStore store,
        LiveStoreSettings settings,
        TenantPolicy policy,
        MemoryAccount memory,
        Path scratch,
        int parallelism) {
    private static final Logger LOG = LoggerFactory.getLogger(LogTakeover.class);
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int SMALL_SEGMENT_BYTES = 1 << 20;

    /**
     * The outcome of a takeover.
     *
     * @param lost keys of log objects that were damaged or absent
     */
    record Result(List<BlockMeta> blocks, Set<String> lost) {

        byte[] encode() throws IOException {
            ObjectNode json = JSON.createObjectNode();
            ArrayNode metas = json.putArray("blocks");
            blocks.forEach(meta -> metas.add(BlockMetaJson.toJsonNode(meta)));
            lost.forEach(json.putArray("lost")::add);
            return JSON.writeValueAsBytes(json);
        }

        static Result decode(byte[] content, String key) throws IOException {
            JsonNode json = JSON.readTree(content);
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

    /** Returns when the log's spans are in published blocks. */
    Result run(UUID incarnation) throws IOException {
        SealedLog log = SealedLog.seal(store.objects(), incarnation);
        Optional<byte[]> decided = log.result();
        Result result =
                decided.isPresent() ? Result.decode(decided.get(), log.resultKey()) : recover(log);
        Concurrently.forEach(result.blocks, parallelism, this::publish);
        if (!result.lost.isEmpty()) {
            LOG.error(
                    "acknowledged spans are lost: these objects of the log are damaged or absent,"
                            + " and are left in place: {}",
                    result.lost);
        }
        log.delete(result.lost, parallelism);
        return result;
    }

    private Result recover(SealedLog log) throws IOException {
        List<BlockMeta> blocks = Collections.synchronizedList(new ArrayList<>());
        Index index = new Index();
        List<String> lost;
        Files.createDirectories(scratch);
        try {
            lost = log.read(scratch, parallelism, index::add);
            // Small segments mostly wait for the store; large ones need memory and processors.
            Map<Boolean, List<UUID>> small =
                    index.tenants.keySet().stream()
                            .collect(Collectors.partitioningBy(index::isSmall));
            Concurrently.Work<UUID> rebuild = id -> block(id, index).ifPresent(blocks::add);
            Concurrently.forEach(small.get(false), largeSegmentsAtOnce(), rebuild);
            Concurrently.forEach(small.get(true), parallelism, rebuild);
        } finally {
            FileTrees.delete(scratch);
        }
        // Files of a proposal that loses have no meta; the scheduler deletes them as orphans.
        byte[] decided = log.propose(new Result(blocks, Set.copyOf(lost)).encode());
        return Result.decode(decided, log.resultKey());
    }

    /** At least one, even without room: answers are partial until the takeover ends. */
    private int largeSegmentsAtOnce() {
        int most = settings.completeBlockConcurrency();
        return memory.isNearlyFullWith(most * settings.maxHeadMemoryBytes()) ? 1 : most;
    }

    /** The unpublished block of a segment; empty if none is needed. */
    private Optional<BlockMeta> block(UUID id, Index index) throws IOException {
        TenantId tenant = index.tenants.get(id);
        SealedLog.Place commit = index.commits.get(id);
        if (commit != null) {
            return Optional.of(BlockMetaJson.read(bytes(commit.read().body()), "commit of " + id));
        }
        if (isPublished(tenant, id)) {
            return Optional.empty(); // Its commit was in a lost object.
        }
        Segment segment = new Segment(UUID.randomUUID(), Instant.EPOCH, new SegmentLog.Sealed(id));
        try {
            replay(id, index, segment);
            return segment.isEmpty() ? Optional.empty() : Optional.of(upload(tenant, segment, id));
        } finally {
            memory.add(-segment.accountedBytes);
        }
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
            Replay.append(segment, parsed, scan(record), elsewhere);
            long bytes = segment.memoryBytes();
            memory.add(bytes - segment.accountedBytes);
            segment.accountedBytes = bytes;
        }
    }

    private BlockMeta upload(TenantId tenant, Segment segment, UUID replaced) throws IOException {
        try (BlockWriter writer =
                store.create(
                        LocalBlocks.spec(
                                settings, policy, tenant, segment, new DedicatedColumnChoice()))) {
            writer.add(new SortedTraces(segment.columns(), TraceLayout.of(segment.columns())));
            BlockMeta meta = writer.finish();
            return new BlockMeta(
                    meta.format(),
                    meta.blockId(),
                    meta.tenantId(),
                    meta.startTime(),
                    meta.endTime(),
                    meta.totalObjects(),
                    meta.size(),
                    meta.compactionLevel(),
                    meta.totalRecords(),
                    meta.bloomShards(),
                    meta.footerSize(),
                    meta.dedicatedColumns(),
                    meta.replicationFactor(),
                    List.of(replaced));
        }
    }

    /** Publishes a block, unless it was before: it may have been compacted or deleted since. */
    private void publish(BlockMeta meta) throws IOException {
        TenantId tenant = new TenantId(meta.tenantId());
        if (!isPublished(tenant, meta.blockId())
                && store.has(tenant, meta.blockId(), BlockStore.DATA)) {
            store.publish(meta);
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
            throw new IOException("the log has an unreadable request: " + e.getMessage(), e);
        }
    }

    private static byte[] bytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }
}
