package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.ObjectMapper;

import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockLineage;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.DedicatedColumnChoice;
import io.tempo.core.block.merge.BlockMerger;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Hours of the {@link BusyFleet} in a bucket, as compaction leaves them: a large block for each
 * hour, and one small block that was not merged and shares traces with the first.
 *
 * @param startSeconds unix time
 * @param traceIds of some traces from all hours
 * @param userId of one trace, or a few
 */
record BusyHours(long startSeconds, long endSeconds, List<String> traceIds, String userId) {

    static final long HOUR_SECONDS = 3600;

    private static final int HOURS = 6;

    /** What a live-store cuts at its default of 50 MB. */
    private static final int SPANS_PER_BLOCK = 50_000;

    private static final int UNMERGED_BLOCK = 9;

    /** The data in a folder, which is written first if it is not there. */
    static BusyHours in(Path folder, long spans) throws IOException, OtlpException {
        ObjectMapper json = new ObjectMapper();
        File description = folder.resolve("busy-hours.json").toFile();
        if (!description.exists()) {
            json.writeValue(description, new Writer(folder.resolve("bucket")).write(spans));
        }
        return json.readValue(description, BusyHours.class);
    }

    private static final class Writer {
        private final Path folder;
        private final BlockStore store;
        private final List<BlockMeta> unmerged = new ArrayList<>();
        private final List<String> traceIds = new ArrayList<>();
        private List<DedicatedColumn> dedicated;
        private String userId;

        Writer(Path folder) throws IOException {
            this.folder = folder;
            this.store =
                    new BlockStore(
                            new LocalObjectStore(folder),
                            1 << 24,
                            1 << 20,
                            new ColumnCache(1 << 24));
        }

        BusyHours write(long spans) throws IOException, OtlpException {
            Duration length = Duration.ofHours(HOURS);
            Instant start = Instant.now().truncatedTo(ChronoUnit.HOURS).minus(length.plusHours(1));
            BusyFleet fleet = new BusyFleet(1, spans, start, length, Duration.ofMinutes(1));
            for (BusyFleet.Request request = fleet.next(); request != null; ) {
                Span first =
                        TracesData.parseFrom(request.body())
                                .getResourceSpans(0)
                                .getScopeSpans(0)
                                .getSpans(0);
                traceIds.add(HexFormat.of().formatHex(first.getTraceId().toByteArray()));
                userId =
                        userId == null
                                ? first.getAttributes(0).getValue().getStringValue()
                                : userId;
                RequestColumns block = new RequestColumns();
                for (int count = 0;
                        request != null && count < SPANS_PER_BLOCK;
                        request = fleet.next()) {
                    block.append(request.body());
                    count += request.spans();
                }
                add(block.columns());
            }
            merge();
            return new BusyHours(
                    start.getEpochSecond(), start.plus(length).getEpochSecond(), traceIds, userId);
        }

        private void add(SpanColumns columns) throws IOException {
            if (dedicated == null) {
                dedicated = new DedicatedColumnChoice().of(BlockVersion.VPARQUET5, columns);
            }
            BlockMeta meta = DaysOfTraces.write(folder, spec(), columns);
            if (!unmerged.isEmpty() && hour(meta) != hour(unmerged.getFirst())) {
                merge();
            }
            if (traceIds.size() != UNMERGED_BLOCK) {
                unmerged.add(meta);
            }
        }

        private static long hour(BlockMeta meta) {
            return TimeUnit.NANOSECONDS.toHours(meta.endNanos());
        }

        private void merge() throws IOException {
            if (unmerged.size() > 1) {
                List<BlockReader> inputs = new ArrayList<>();
                for (BlockMeta meta : unmerged) {
                    inputs.add(store.open(meta));
                }
                BlockSpec merged = spec().withLineage(BlockLineage.of(unmerged));
                store.publish(new BlockMerger(merged, null, store::create).merge(inputs).meta());
                for (BlockMeta meta : unmerged) {
                    store.delete(TenantId.SINGLE_TENANT, meta.blockId());
                }
            }
            unmerged.clear();
        }

        private BlockSpec spec() {
            return BlockSpec.of(UUID.randomUUID(), DaysOfTraces.TENANT, BlockVersion.VPARQUET5)
                    .withDedicatedColumns(dedicated);
        }
    }
}
