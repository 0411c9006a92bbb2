package io.tempo.app.blocks;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSchema;
import io.tempo.core.block.BlockVersion;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Maps a block's dedicated Parquet columns to the names of their attributes. */
final class DedicatedAttributeNames {

    private DedicatedAttributeNames() {}

    /** Names as TraceQL writes them, by the path of the column in the file. */
    static Map<String, String> byColumn(BlockMeta meta) {
        Map<String, String> names = new HashMap<>();
        BlockVersion version = meta.version();
        if (version != null) {
            BlockSchema schema = BlockSchema.of(version, meta.dedicatedColumns());
            put(schema, "resource", schema.resourceFixed, names);
            put(schema, "resource", schema.resourceDedicated, names);
            put(schema, "span", schema.spanFixed, names);
            put(schema, "span", schema.spanDedicated, names);
            put(schema, "event", schema.eventDedicated, names);
        }
        return names;
    }

    private static void put(
            BlockSchema schema,
            String scope,
            List<BlockSchema.AttributeLeaf> leaves,
            Map<String, String> names) {
        for (BlockSchema.AttributeLeaf leaf : leaves) {
            names.put(schema.parquet().leaves().get(leaf.leaf()).path(), scope + "." + leaf.key());
        }
    }
}
