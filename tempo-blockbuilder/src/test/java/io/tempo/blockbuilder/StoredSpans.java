package io.tempo.blockbuilder;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.ingest.kafka.DamagedRecordException;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.ingest.kafka.SectionCutter;
import io.tempo.core.ingest.kafka.SectionSize;
import io.tempo.core.ingest.kafka.SpanLogRecord;
import io.tempo.core.ingest.kafka.SpanLogTick;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.otlp.TraceEncoder;
import io.tempo.core.otlp.TraceGroups;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.EncodedTraces;
import io.tempo.core.testing.GoldenTraces;
import io.tempo.core.testing.Traces;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;

/** The spans of blocks, and those that should be in them, in a form that can be compared. */
final class StoredSpans {

    private StoredSpans() {}

    /** A block of a tenant. */
    record BlockKey(TenantId tenant, UUID block) {}

    /** What each block has, each span with how often it has it. */
    static Map<BlockKey, Map<ResourceSpans, Integer>> of(BlockStore store) throws IOException {
        Map<BlockKey, Map<ResourceSpans, Integer>> blocks = new HashMap<>();
        for (TenantId tenant : store.tenants()) {
            for (UUID id : store.list(tenant).live()) {
                BlockMeta meta = store.meta(tenant, id);
                blocks.put(new BlockKey(tenant, id), GoldenTraces.counted(spans(store.open(meta))));
            }
        }
        return blocks;
    }

    private static List<ResourceSpans> spans(BlockReader block) throws IOException {
        List<ResourceSpans> spans = new ArrayList<>();
        for (int g = 0; g < block.rowGroupCount(); g++) {
            SpanColumns columns = block.readRows(g, 0, block.rows(g));
            int[] all = Traces.allSpans(columns);
            byte[] encoded = TraceEncoder.encode(columns, all, 0, all.length);
            spans.addAll(
                    GoldenTraces.eachSpan(TracesData.parseFrom(encoded).getResourceSpansList()));
        }
        return spans;
    }

    /** What the blocks of all sections should have that are known to have ended. */
    static Map<BlockKey, Map<ResourceSpans, Integer>> expected(SpanLogKit log, SectionSize size)
            throws IOException, DamagedRecordException {
        return expected(log, size, _ -> true);
    }

    /** The same of some records only, which are tested in their order. */
    static Map<BlockKey, Map<ResourceSpans, Integer>> expected(
            SpanLogKit log, SectionSize size, Predicate<SpanLogKit.Written> isKept)
            throws IOException, DamagedRecordException {
        Map<BlockKey, List<ResourceSpans>> blocks = new HashMap<>();
        for (int p = 0; p < log.written.size(); p++) {
            SectionCutter cutter = new SectionCutter(size, p, Long.MIN_VALUE);
            for (SpanLogKit.Written record : log.written.get(p)) {
                cutter.next(record.offset(), record.timestamp(), record.value().length);
                if (!SpanLogTick.isTick(record.value()) && isKept.test(record)) {
                    Section section = cutter.section();
                    TenantId tenant = new TenantId(record.tenant());
                    blocks.computeIfAbsent(
                                    new BlockKey(tenant, section.blockId(tenant)),
                                    k -> new ArrayList<>())
                            .addAll(spans(record.value()));
                }
            }
        }
        Map<BlockKey, Map<ResourceSpans, Integer>> counted = new HashMap<>();
        blocks.forEach(
                (key, spans) -> {
                    if (!spans.isEmpty()) {
                        counted.put(key, GoldenTraces.counted(spans));
                    }
                });
        return counted;
    }

    /** The spans of a record. */
    static List<ResourceSpans> spans(byte[] value) throws IOException, DamagedRecordException {
        SpanBatch batch = SpanLogRecord.decode(value).spans();
        TraceGroups traces = batch.byTrace();
        List<ResourceSpans> spans = new ArrayList<>();
        for (int t = 0; t < traces.count(); t++) {
            spans.addAll(
                    GoldenTraces.eachSpan(
                            TracesData.parseFrom(EncodedTraces.of(traces, t))
                                    .getResourceSpansList()));
        }
        return spans;
    }

    /** Keys of all objects that tell that nobody may compact a block yet. */
    static List<String> flags(BlockStore store) throws IOException {
        return store.objects().list("").stream()
                .map(ObjectInfo::key)
                .filter(key -> key.endsWith("/" + BlockStore.NO_COMPACT_FLAG))
                .toList();
    }
}
