package io.tempo.core.testing;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.PollSettings;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Settings of blocks and of their polling that only tests need. */
public final class TestBlocks {

    /** Polling as it is without any configuration. */
    public static final PollSettings DEFAULT_POLLING =
            new PollSettings(
                    Duration.ofMinutes(5),
                    50,
                    1,
                    true,
                    Duration.ZERO,
                    Duration.ZERO,
                    1,
                    1,
                    false,
                    Duration.ofHours(12));

    private TestBlocks() {}

    /** A spec with another size of row groups. */
    public static BlockSpec withRowGroupBytes(BlockSpec spec, long bytes) {
        return copy(spec, bytes, spec.earliest(), spec.latest());
    }

    /** A spec with bounds for the times in the block's meta. */
    public static BlockSpec withTimeBounds(BlockSpec spec, Instant earliest, Instant latest) {
        return copy(spec, spec.rowGroupBytes(), earliest, latest);
    }

    /**
     * Rewrites the stored meta of a block without this project's fields.
     *
     * @param replicationFactor 0 for an ingester of Tempo 2, 1 for its metrics-generator
     */
    public static BlockMeta asTempoWrote(
            ObjectStore objects, BlockMeta block, int replicationFactor) throws IOException {
        ObjectNode json = BlockMetaJson.toJsonNode(block);
        json.remove(
                List.of(
                        "bloomChecksums",
                        "latestStartNanos",
                        "hashRange",
                        "origin",
                        "retentionApplied"));
        json.put("replicationFactor", replicationFactor);
        BlockMeta meta = BlockMetaJson.fromJsonNode(json, "the meta");
        String folder = block.tenantId() + "/" + block.blockId() + "/";
        objects.put(folder + BlockStore.META, BlockMetaJson.write(meta));
        objects.delete(folder + BlockStore.META_COPY);
        return meta;
    }

    private static BlockSpec copy(
            BlockSpec spec, long rowGroupBytes, Instant earliest, Instant latest) {
        return new BlockSpec(
                spec.blockId(),
                spec.tenantId(),
                spec.version(),
                spec.dedicatedColumns(),
                spec.bloomFalsePositive(),
                spec.bloomShardBytes(),
                rowGroupBytes,
                spec.compactionLevel(),
                earliest,
                latest,
                spec.earliestEnd(),
                spec.lineage());
    }
}
