package io.tempo.blockbuilder;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexStore;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.memory.ConcurrencyBudget;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.DeletedBlocks;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Writes the blocks of sections. A block that is there already is left as it is: its content
 * follows from the same records. While the offset of a section is not committed its blocks have a
 * flag beside them, {@value BlockStore#NO_COMPACT_FLAG}, so that nobody compacts, and in the end
 * deletes, what might be written a second time. The flag's text is the offset at which the section
 * ends. Thread-safe.
 */
final class SectionWriter {

    private static final Logger log = LoggerFactory.getLogger(SectionWriter.class);

    /** Heap for making an index. It is fixed, so that all writers of a block make the same one. */
    private static final long INDEX_BYTES = 32 << 20;

    /** Small blocks mostly wait for the bucket, so this many are written even on fewer processors. */
    private static final int LEAST_WRITERS = 4;

    /** Heap for the writers of all blocks. */
    private static final long WRITERS_BYTES = Runtime.getRuntime().maxMemory() / 4;

    private final ConcurrencyBudget writers =
            new ConcurrencyBudget(WRITERS_BYTES, Math.max(LEAST_WRITERS, ConcurrencyBudget.parallelism(WRITERS_BYTES, INDEX_BYTES)));
    private final BlockBuilderSettings settings;
    private final BlockStore store;
    private final BlockBuilderMetrics metrics;

    SectionWriter(BlockBuilderSettings settings, BlockStore store, BlockBuilderMetrics metrics) {
        this.settings = settings;
        this.store = store;
        this.metrics = metrics;
    }

    ObjectStore objects() {
        return store.objects();
    }

    /**
     * Writes the blocks that are not there yet.
     *
     * @param end offset of the first record after the section
     * @return those whose files were written now, even if they were not published
     */
    Set<TenantId> write(Section section, long end, List<TenantSpans> tenants, ForeignCommitDetector overtaken)
            throws IOException {
        Set<TenantId> written = ConcurrentHashMap.newKeySet();
        // The columns of a tenant are garbage once it has left the queue and is written.
        tenants.sort(Comparator.comparingLong(TenantSpans::memoryBytes));
        Queue<TenantSpans> waiting = new ConcurrentLinkedQueue<>(tenants);
        tenants.clear();
        Concurrently.forEach(
                Collections.nCopies(waiting.size(), waiting),
                writers.maxTasks(),
                queue -> {
                    TenantSpans spans = queue.remove();
                    // The writer and the index each take up to about as much as the columns.
                    try (ConcurrencyBudget.Grant _ = writers.acquire(2 * spans.memoryBytes())) {
                        if (!overtaken.hasFired() && write(section, end, spans, overtaken)) {
                            written.add(spans.tenant());
                        }
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                        throw new InterruptedIOException("interrupted");
                    }
                });
        return written;
    }

    private boolean write(Section section, long end, TenantSpans spans, ForeignCommitDetector overtaken)
            throws IOException {
        TenantId tenant = spans.tenant();
        UUID id = section.blockId(tenant);
        if (isThere(section, end, tenant, id)) {
            log.info("block {} of {} ({}) already exists", id, tenant, section);
            return false;
        }
        store.objects().put(flag(tenant, id), Long.toString(end).getBytes(StandardCharsets.UTF_8));
        SpanColumns columns = spans.columns(0);
        long duplicateSpans;
        BlockMeta meta;
        try (BlockWriter block = store.create(spec(id, spans, columns))) {
            duplicateSpans = add(block, columns);
            for (int range = 1; range < spans.ranges(); range++) {
                block.endRowGroup();
                duplicateSpans += add(block, spans.columns(range));
            }
            meta = block.finish();
            new IndexStore(store, 0, List.of(new FactsPart())).indexNewBlock(meta, INDEX_BYTES);
            // Whoever was slow may find that others were here, and that even compaction was.
            if (store.has(tenant, id, BlockStore.COMPACTED_META) || overtaken.hasFired()) {
                // The files must be taken back if the block was deleted, as by a redaction.
                return true;
            }
            block.publish();
        }
        metrics.flushed(tenant, meta.size());
        metrics.dedupedSpans.increment(duplicateSpans);
        if (spans.tooLarge() > 0) {
            metrics.discarded(tenant, "trace_too_large", spans.tooLarge());
            log.warn(
                    "{} spans of {} are left out of block {}: their traces have more than {} bytes"
                            + " each (max_bytes_per_trace), such as {}",
                    spans.tooLarge(),
                    tenant,
                    id,
                    spans.policy().maxBytesPerTrace(),
                    spans.tooLargeExample());
        }
        return true;
    }

    /** Returns how many spans were left out as duplicates. */
    private static long add(BlockWriter block, SpanColumns columns) throws IOException {
        TraceLayout layout = TraceLayout.of(columns);
        block.add(new SortedTraces(columns, layout));
        return layout.duplicateSpans;
    }

    private BlockSpec spec(UUID id, TenantSpans spans, SpanColumns columns) {
        return settings.spec(id, spans.tenant(), spans.policy(), columns)
                .withArrivals(
                        Instant.ofEpochMilli(spans.firstMillis()),
                        Instant.ofEpochMilli(spans.lastMillis()),
                        settings.slack());
    }

    /** Whether a block of these very records exists. */
    private boolean isThere(Section section, long end, TenantId tenant, UUID id)
            throws IOException {
        if (store.has(tenant, id, BlockStore.COMPACTED_META)) {
            return true;
        }
        if (!store.has(tenant, id, BlockStore.META)) {
            return false;
        }
        String flaggedEnd;
        try {
            flaggedEnd = new String(store.objects().get(flag(tenant, id)), StandardCharsets.UTF_8);
        } catch (NoSuchObjectException committed) {
            return true;
        }
        if (flaggedEnd.equals(Long.toString(end))) {
            return true;
        }
        // The size of sections was changed before the offset was committed.
        log.warn(
                "block {} of {} ({}) ends at offset {} and should end at {}; rewriting it",
                id,
                tenant,
                section,
                flaggedEnd,
                end);
        store.delete(tenant, id);
        return false;
    }

    /** The offset of a section is committed: its blocks are like all others now. */
    void deleteFlags(Section section, List<TenantId> tenants) throws IOException {
        Concurrently.forEach(
                tenants,
                writers.maxTasks(),
                tenant -> store.objects().delete(flag(tenant, section.blockId(tenant))));
    }

    /** As the other, where it is not known which tenants the section has. */
    void deleteFlags(Section section) throws IOException {
        deleteFlags(section, store.tenants());
    }

    /**
     * Somebody else has committed the offset of a section while its blocks were written here: what
     * has been compacted in the meantime must not be live too.
     */
    void takeBackCompacted(Section section, Set<TenantId> written) throws IOException {
        for (TenantId tenant : written) {
            UUID id = section.blockId(tenant);
            if (store.has(tenant, id, BlockStore.COMPACTED_META)) {
                store.objects().delete(BlockStore.key(tenant, id, BlockStore.META));
            } else if (new DeletedBlocks(store.objects()).contains(tenant, id)) {
                store.delete(tenant, id);
            }
        }
    }

    private static String flag(TenantId tenant, UUID block) {
        return BlockStore.key(tenant, block, BlockStore.NO_COMPACT_FLAG);
    }
}
