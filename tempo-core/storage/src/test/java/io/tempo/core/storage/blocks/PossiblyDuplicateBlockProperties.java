package io.tempo.core.storage.blocks;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

class PossiblyDuplicateBlockProperties {

    @Property(tries = 50)
    void theSweepFindsTheOriginalsOfEveryBlock(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        List<BlockMeta> live = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            ObjectNode json = BlockMetaJson.toJsonNode(TenantIndexProperties.meta(random));
            Instant start = Instant.ofEpochMilli(500L * random.nextInt(40));
            json.put("startTime", start.toString());
            json.put("endTime", start.plusMillis(500L * random.nextInt(10)).toString());
            live.add(BlockMetaJson.fromJsonNode(json, "the meta"));
        }

        Map<BlockMeta, List<BlockMeta>> originals = new HashMap<>();
        PossiblyDuplicateBlock.among(live)
                .forEach(one -> originals.put(one.block(), one.originals()));

        for (BlockMeta block : live) {
            List<BlockMeta> found = originals.getOrDefault(block, List.of());
            assertThat(found)
                    .containsExactlyInAnyOrderElementsOf(
                            PossiblyDuplicateBlock.of(block, live).originals());
            for (BlockMeta other : live) {
                boolean isOriginal = originals.getOrDefault(other, List.of()).contains(block);
                assertThat(isOriginal != found.contains(other))
                        .isEqualTo(PossiblyDuplicateBlock.mayShareSpans(block, other));
            }
        }
    }
}
