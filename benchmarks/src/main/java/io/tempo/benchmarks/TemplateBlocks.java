package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.resource.v1.Resource;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.DedicatedColumnChooser;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexStore;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * The real, indexed blocks from which {@link ClonedBlocks} are made. Their data files are padded to
 * the size of a large block with a hole in front of the footer, which takes no disk space.
 *
 * @param blocks oldest first; each has its own stretch of time
 * @param unique a block in the middle of the period that is never cloned. It has the trace that
 *     lookups and searches find, and an outage of five minutes
 */
record TemplateBlocks(MultiDayBlocks period, List<Block> blocks, Block unique) {

    static final String SOUGHT_ORDER = "order-sought";
    static final String OUTAGE_SERVICE = "billing";
    static final int OUTAGE_REQUESTS = 1_000;

    private static final String TENANT = "originals";
    private static final String DESCRIPTION = "originals.json";
    private static final int PARQUET_TRAILER_BYTES = 8;
    private static final long INDEX_MEMORY_BYTES = 256 << 20;

    /** Gives a block about eight row groups of the load generator's spans, as a large one has. */
    private static final int ROW_GROUP_BYTES_PER_SPAN = 36;

    /** A block in the folder. */
    record Block(UUID id, long spans, long traces) {
        Path folder(Path originals) {
            return originals.resolve(TENANT).resolve(id.toString());
        }
    }

    /**
     * Reads the description of the blocks in a folder, or writes the blocks if there is none.
     *
     * @param paddedBytes the least size of a data file
     */
    static TemplateBlocks in(Path folder, MultiDayBlocks period, long paddedBytes)
            throws IOException, OtlpException {
        ObjectMapper json = new ObjectMapper();
        Path description = folder.resolve(DESCRIPTION);
        if (!Files.exists(description)) {
            List<Block> blocks = new ArrayList<>();
            for (int block = 0; block < period.blocks(); block++) {
                blocks.add(write(folder, new UUID(1, block), period.columns(block), paddedBytes));
            }
            Block unique = write(folder, new UUID(2, 0), outage(period), paddedBytes);
            json.writeValue(description.toFile(), new TemplateBlocks(period, blocks, unique));
        }
        return json.readValue(description.toFile(), TemplateBlocks.class);
    }

    /** The id of the trace that has {@link #SOUGHT_ORDER}, in hex digits. */
    static String soughtTrace() {
        return HexFormat.of().formatHex(traceId(0));
    }

    private static Block write(Path folder, UUID id, SpanColumns columns, long paddedBytes)
            throws IOException {
        BlockVersion version = BlockVersion.VPARQUET5;
        BlockSpec spec =
                new BlockSpec(
                        id,
                        TENANT,
                        version,
                        new DedicatedColumnChooser().of(version, columns),
                        BlockSpec.DEFAULT_BLOOM_FALSE_POSITIVE,
                        BlockSpec.DEFAULT_BLOOM_SHARD_BYTES,
                        Math.min(
                                BlockSpec.DEFAULT_ROW_GROUP_BYTES,
                                (long) ROW_GROUP_BYTES_PER_SPAN * columns.spanCount),
                        1,
                        null,
                        null);
        BlockMeta written = MultiDayBlocks.write(folder, spec, columns);
        Block block = new Block(id, columns.spanCount, written.totalObjects());
        BlockMeta meta = pad(block.folder(folder), written, Math.max(paddedBytes, written.size()));
        try (BlockStore store =
                new BlockStore(new LocalObjectStore(folder), 0, 0, new ColumnCache(0))) {
            new IndexStore(store, 0, List.of(new FactsPart()))
                    .writeBlockIndex(meta, INDEX_MEMORY_BYTES, () -> false);
        }
        return block;
    }

    /** Moves the footer, which names its pages by their offsets from the start of the file. */
    private static BlockMeta pad(Path block, BlockMeta meta, long size) throws IOException {
        byte[] footer = new byte[meta.footerSize() + PARQUET_TRAILER_BYTES];
        try (RandomAccessFile data =
                new RandomAccessFile(block.resolve(BlockStore.DATA).toFile(), "rw")) {
            data.seek(meta.size() - footer.length);
            data.readFully(footer);
            data.seek(size - footer.length);
            data.write(footer);
        }
        ObjectNode json = BlockMetaJson.toJsonNode(meta).put("size", size);
        Files.writeString(block.resolve(BlockStore.META), json.toString());
        return BlockMetaJson.fromJsonNode(json, block.toString());
    }

    private static SpanColumns outage(MultiDayBlocks period) throws OtlpException {
        long start = TimeUnit.SECONDS.toNanos((period.startSeconds() + period.endSeconds()) / 2);
        ScopeSpans.Builder scope = ScopeSpans.newBuilder();
        for (int request = 0; request < OUTAGE_REQUESTS; request++) {
            long nanos = start + TimeUnit.MINUTES.toNanos(5) * (request + 1) / OUTAGE_REQUESTS;
            String order = request == 0 ? SOUGHT_ORDER : "unpaid-" + request;
            scope.addSpansBuilder()
                    .setTraceId(ByteString.copyFrom(traceId(request)))
                    .setSpanId(MultiDayBlocks.spanId(1))
                    .setName("POST /invoices")
                    .setKind(Span.SpanKind.SPAN_KIND_SERVER)
                    .setStartTimeUnixNano(nanos)
                    .setEndTimeUnixNano(nanos + 20_000_000)
                    .addAttributes(MultiDayBlocks.attribute("order.id", order))
                    .getStatusBuilder()
                    .setCode(Status.StatusCode.STATUS_CODE_ERROR)
                    .setMessage("the database is read-only");
        }
        Resource.Builder resource =
                Resource.newBuilder()
                        .addAttributes(MultiDayBlocks.attribute("service.name", OUTAGE_SERVICE));
        SpanColumnsCollector columns = new SpanColumnsCollector();
        columns.append(
                TracesData.newBuilder()
                        .addResourceSpans(
                                ResourceSpans.newBuilder()
                                        .setResource(resource)
                                        .addScopeSpans(scope))
                        .build()
                        .toByteArray());
        return columns.columns();
    }

    private static byte[] traceId(int request) {
        byte[] id = new byte[16];
        // Orders have the seeds from 0 on.
        new Random(-1L - request).nextBytes(id);
        return id;
    }
}
