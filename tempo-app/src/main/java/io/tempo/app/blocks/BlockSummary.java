package io.tempo.app.blocks;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Times;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.parquet.FileSummary;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.time.ZoneId;

/**
 * What is known of a block without reading its traces.
 *
 * @param spans -1 if the footer of its file cannot be read
 */
record BlockSummary(BlockMeta meta, boolean compacted, long spans) {

    /** Every span has one; there is one outside the spans, too, for the trace. */
    private static final String SPAN_COLUMN = ".StartTimeUnixNano";

    /**
     * Reads it.
     *
     * @throws IOException if the meta cannot be read
     */
    static BlockSummary read(StoredBlock block, BlockStore store) throws IOException {
        BlockMeta meta = block.meta(store);
        long spans;
        try {
            spans = spans(FileSummary.read(store.source(meta).data(), meta.footerSize()));
        } catch (IOException e) {
            spans = -1;
        }
        return new BlockSummary(meta, block.compacted(), spans);
    }

    /** Counts the spans of a block's file. */
    static long spans(FileSummary file) {
        return file.columns().stream()
                .filter(column -> column.leaf().path().endsWith(SPAN_COLUMN))
                .mapToLong(FileSummary.Column::values)
                .findFirst()
                .orElse(-1);
    }

    /** The meta, with the number of spans if it is known. */
    ObjectNode toJson() {
        ObjectNode json = BlockMetaJson.toJsonNode(meta);
        if (spans >= 0) {
            json.put("totalSpans", spans);
        }
        json.put("compacted", compacted);
        return json;
    }

    /** When its data begins. */
    String start(ZoneId zone) {
        return hasTimes() ? Times.seconds(meta.startNanos(), zone) : "-";
    }

    /** When its data ends. */
    String end(ZoneId zone) {
        return hasTimes() ? Times.seconds(meta.endNanos(), zone) : "-";
    }

    /** How long its data goes on. */
    String range() {
        return hasTimes() ? Quantity.duration(meta.endNanos() - meta.startNanos()) : "-";
    }

    private boolean hasTimes() {
        return !meta.startTime().equals(BlockMeta.ZERO_TIME);
    }
}
