package io.tempo.lifecycle;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.Traces;
import io.tempo.lifecycle.ModelSpan.State;
import io.tempo.simulation.Simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Puts the history of a Tempo 2 cluster into the bucket. Each ingester that had a span stored it,
 * and with {@code flush_to_storage} the metrics-generator stored it once more. Each writer cut its
 * blocks at other times, and may lack some spans.
 */
final class Tempo2Blocks {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** What Tempo 2 writes to {@code meta.json}. */
    private static final List<String> META_KEYS =
            List.of(
                    "format",
                    "blockID",
                    "tenantID",
                    "startTime",
                    "endTime",
                    "totalObjects",
                    "size",
                    "compactionLevel",
                    "totalRecords",
                    "bloomShards",
                    "footerSize",
                    "dedicatedColumns");

    private final Model model;

    /** Blocks that reach the bucket later than the others, as during a copy. */
    private final List<Block> held = new ArrayList<>();

    private record Block(UUID id, List<ModelSpan> spans, boolean isOfGenerator) {}

    Tempo2Blocks(Model model) {
        this.model = model;
    }

    void storeHistory() {
        storeHeldBlocks();
        Random random = model.random;
        String tenant = model.someTenant();
        model.oracle.addsOldBlocks(tenant);
        int hours = random.nextInt(4) == 0 ? 14 : random.nextInt(1, 4);
        Instant end = model.now().minusSeconds(random.nextInt(600, 3 * 3600));
        List<ModelSpan> spans = new ArrayList<>();
        for (int minutes = hours * 60; minutes > 0; minutes -= 15) {
            spans.addAll(
                    model.traffic.requests(tenant, end.minusSeconds(60L * minutes), 1, random));
        }
        List<List<Block>> writers = new ArrayList<>();
        writers.add(blocks(spans, true));
        for (int ingesters = hours > 3 ? 1 : random.nextInt(1, 4); ingesters > 0; ingesters--) {
            writers.add(blocks(spans, false));
        }
        spans.forEach(span -> span.copies = writers.size());
        Collections.shuffle(writers, random);
        if (random.nextBoolean()) {
            held.addAll(writers.removeLast());
        }
        store(writers.stream().flatMap(List::stream).toList());
    }

    void storeHeldBlocks() {
        List<Block> due = List.copyOf(held);
        held.clear();
        store(due);
    }

    private List<Block> blocks(List<ModelSpan> spans, boolean isOfGenerator) {
        Random random = model.random;
        int seconds = model.pick(List.of(1800, 3600));
        int offset = random.nextInt(seconds);
        int lacksOneIn = model.pick(List.of(6, 30, Integer.MAX_VALUE));
        Map<Long, List<ModelSpan>> byCut = new TreeMap<>();
        for (ModelSpan span : spans) {
            if (random.nextInt(lacksOneIn) > 0) {
                long cut = (span.start.getEpochSecond() + offset) / seconds;
                byCut.computeIfAbsent(cut, _ -> new ArrayList<>()).add(span);
            }
        }
        return byCut.values().stream()
                .map(own -> new Block(Simulation.randomUuid(random), own, isOfGenerator))
                .toList();
    }

    /** Queries must find the spans once the blocks have been listed. */
    private void store(List<Block> blocks) {
        List<ModelSpan> added = new ArrayList<>();
        for (Block block : blocks) {
            write(block);
            for (ModelSpan span : block.spans) {
                if (span.state == State.UNSENT) {
                    span.arrives(State.QUEUED, span.start);
                    // A block of Tempo 2 ends with its last span.
                    span.latestArrival = span.start.plus(Duration.ofHours(1));
                    added.add(span);
                }
            }
        }
        if (!blocks.isEmpty()) {
            model.oracle.hinderUntil(model.now());
            model.run(7);
            added.forEach(span -> span.state = State.STORED);
        }
    }

    private void write(Block block) {
        String tenant = block.spans.getFirst().trace.tenant;
        MemoryObjectStore staged = new MemoryObjectStore();
        BlockStore store = new BlockStore(staged, 0, 0, new ColumnCache(0));
        SpanColumns columns = Traces.columns(Otlp.traces(block.spans));
        try (BlockWriter writer =
                store.create(BlockSpec.of(block.id, tenant, BlockVersion.VPARQUET4))) {
            writer.add(new SortedTraces(columns, TraceLayout.of(columns)));
            writer.finish();
            writer.publish();
            for (ObjectInfo object : staged.list("")) {
                byte[] content = staged.get(object.key());
                if (object.key().endsWith("/meta.json")) {
                    ObjectNode meta = ((ObjectNode) JSON.readTree(content)).retain(META_KEYS);
                    if (block.isOfGenerator) {
                        meta.put("replicationFactor", 1);
                    }
                    model.deployment.storage().write(object.key(), JSON.writeValueAsBytes(meta));
                } else if (!object.key().endsWith(".json")) {
                    model.deployment.storage().write(object.key(), content);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
