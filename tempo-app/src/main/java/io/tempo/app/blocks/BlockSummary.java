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
import java.util.function.Consumer;

/**
 * The metadata and span count of a block, read without its traces.
 *
 * @param spans -1 if the footer of its file cannot be read
 */
record BlockSummary(BlockMeta meta, boolean compacted, long spans) {

    /**
     * The suffix of a column that has one value per span. The dot excludes the trace-level column
     * of the same name.
     */
    private static final String SPAN_COLUMN = ".StartTimeUnixNano";

    /**
     * Reads the meta and the footer of a block.
     *
     * @param unreadable gets a message if the footer cannot be read
     * @throws IOException if the meta cannot be read
     */
    static BlockSummary read(StoredBlock block, BlockStore store, Consumer<String> unreadable)
            throws IOException {
        BlockMeta meta = block.meta(store);
        long spans;
        try {
            spans = spans(FileSummary.read(store.source(meta).data(), meta.footerSize()));
        } catch (IOException e) {
            unreadable.accept(block + "/data.parquet cannot be read: " + e.getMessage());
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

    /** Formats the start of the block's time range. */
    String start(ZoneId zone) {
        return hasTimes() ? Times.seconds(meta.startNanos(), zone) : "-";
    }

    /** Formats the end of the block's time range. */
    String end(ZoneId zone) {
        return hasTimes() ? Times.seconds(meta.endNanos(), zone) : "-";
    }

    /** Formats the length of the block's time range. */
    String range() {
        return hasTimes() ? Quantity.duration(meta.endNanos() - meta.startNanos()) : "-";
    }

    private boolean hasTimes() {
        return !meta.startTime().equals(BlockMeta.ZERO_TIME);
    }
}
