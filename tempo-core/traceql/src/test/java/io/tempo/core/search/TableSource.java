package io.tempo.core.search;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.otlp.OtlpJson;
import io.tempo.core.testing.MemoryBlock;
import io.tempo.core.testing.Traces;

import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.UUID;

/**
 * Where the spans of one request are: fresh, in new blocks, and in blocks that were written when
 * parent ids of zeros were taken for ids. The request ({@code blocks/zero-parent-ids/request.json})
 * has a root with such a parent id, a status code as text and one as a number, and a resource
 * without a service name.
 */
enum TableSource {
    FRESH,
    NEW_VPARQUET4,
    NEW_VPARQUET5,
    STORED_VPARQUET4,
    STORED_VPARQUET5;

    private static SpanColumns received() throws Exception {
        try (InputStream in =
                TableSource.class.getResourceAsStream("/blocks/zero-parent-ids/request.json")) {
            return Traces.columns(OtlpJson.toProtobuf(Objects.requireNonNull(in).readAllBytes()));
        }
    }

    /** The spans as traces to search. */
    TraceTable table() throws Exception {
        return this == FRESH ? new SpanTable(received()) : block().table(0);
    }

    /** All spans. */
    SpanColumns columns() throws Exception {
        return this == FRESH ? received() : block().readRows(0, 0, 2);
    }

    private BlockReader block() throws Exception {
        BlockVersion version =
                name().endsWith("4") ? BlockVersion.VPARQUET4 : BlockVersion.VPARQUET5;
        if (name().startsWith("NEW")) {
            return written(received(), version);
        }
        MemoryBlock block = MemoryBlock.stored("zero-parent-ids/" + version.format());
        return BlockReader.open(BlockMetaJson.read(block.object("meta.json"), "meta.json"), block);
    }

    /** A new block of spans, with the dedicated columns that blocks have by default. */
    static BlockReader written(SpanColumns spans, BlockVersion version) throws IOException {
        MemoryBlock block = new MemoryBlock();
        BlockMeta meta =
                BlockWriter.write(spans, BlockSpec.of(new UUID(1, 2), "t", version), block);
        return BlockReader.open(meta, block);
    }
}
