package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.config.OverrideLimits.TraceRetention;
import io.tempo.core.json.Json;
import io.tempo.core.storage.blocks.BlockStore;

import org.apache.parquet.format.ColumnChunk;
import org.apache.parquet.format.FieldRepetitionType;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.RowGroup;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.Type;
import org.apache.parquet.format.Util;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPInputStream;

/** Blocks and tenant indexes with what Tempo 3.2 adds, or a later version may add. */
final class BlocksOfNewerTempoTest {
    private static final String V2_INDEX = TENANT + "/index.v2.zst";

    private final Simulation world = new Simulation();
    private final Simulation.Server server = world.new Server("a");

    @Test
    void aMergeDropsFingerprintsAndTheirOption() throws IOException {
        withColumn(world.block(1, 11), "Similarity", Type.FIXED_LEN_BYTE_ARRAY);
        world.block(21);

        passDays();

        assertThat(world.spans()).containsExactly(1L, 11L, 21L);
        assertThat(world.live()).singleElement().extracting(BlockMeta::options).isEqualTo(Map.of());
    }

    @Test
    void aBlockWithFingerprintsIsRedacted() throws IOException {
        withColumn(world.block(1, 11), "Similarity", Type.FIXED_LEN_BYTE_ARRAY);
        pass();

        RedactionSelector trace =
                new RedactionSelector(List.of(), "{ span:id = `0000000000000001` }", null, null);
        server.scheduler.redactions().submit(TENANT, trace, false, "test");
        passDays();

        assertThat(world.spans()).containsExactly(11L);
    }

    @ParameterizedTest
    @EnumSource(names = {"FIXED_LEN_BYTE_ARRAY", "BYTE_ARRAY"})
    void aBlockWithAnUnknownColumnIsReadAndNeverMerged(Type type) throws IOException {
        BlockMeta unknown = withColumn(world.block(1, 11), "Future", type);
        world.block(21);
        world.block(31);

        passDays();

        assertThat(world.spans()).containsExactly(1L, 11L, 21L, 31L);
        assertThat(world.live()).hasSize(2).contains(unknown);
    }

    @Test
    void aBlockWithAnUnknownColumnDoesNotStopTheRetentionOfOthers() throws IOException {
        TraceRetention rule =
                new TraceRetention("{ span:id = `0000000000000015` }", Duration.ofHours(1));
        world.policies.put(
                TENANT,
                Simulation.keep(
                        new RetentionPolicy(Duration.ZERO, "key", List.of(rule), 0, false)));
        pass();
        withColumn(world.block(1, 11), "Future", Type.BYTE_ARRAY);
        world.block(21, 31);

        passDays();

        assertThat(world.spans()).containsExactly(1L, 11L, 31L);
    }

    @Test
    void theTenantIndexHasOptionsAndFlagsAndNoStaleThirdForm() throws IOException {
        BlockMeta flagged = withColumn(world.block(1), "Similarity", Type.FIXED_LEN_BYTE_ARRAY);
        world.objects.put(
                BlockStore.key(TENANT, flagged.blockId(), BlockStore.NO_COMPACT_FLAG), new byte[0]);
        world.block(11);
        world.objects.put(V2_INDEX, new byte[] {1});
        world.objects.put("website/index.v2.zst", new byte[] {1});

        server.poller.poll();

        byte[] gzip = world.objects.get(TENANT + "/index.json.gz");
        JsonNode index = Json.MAPPER.readTree(new GZIPInputStream(new ByteArrayInputStream(gzip)));
        assertThat(index.path("noCompact"))
                .map(JsonNode::asText)
                .containsExactly(flagged.blockId().toString());
        assertThat(index.findValues("options"))
                .map(JsonNode::toString)
                .containsExactly("{\"minhash\":\"v1\"}");
        assertThat(world.store().readIndex(TENANT).blocks().live()).contains(flagged);
        assertThat(world.objects.list(TENANT + "/"))
                .noneMatch(object -> object.key().equals(V2_INDEX));
        assertThat(world.objects.list("website/")).hasSize(1);
    }

    /** Appends a column to a block's footer. It points to the pages of the first column. */
    private BlockMeta withColumn(BlockMeta block, String name, Type type) throws IOException {
        String key = BlockStore.key(TENANT, block.blockId(), BlockStore.DATA);
        byte[] file = world.objects.get(key);
        int start = file.length - 8 - block.footerSize();
        FileMetaData footer =
                Util.readFileMetaData(new ByteArrayInputStream(file, start, block.footerSize()));
        footer.getSchema().getFirst().num_children++;
        footer.addToSchema(
                new SchemaElement(name)
                        .setType(type)
                        .setRepetition_type(FieldRepetitionType.REQUIRED));
        for (RowGroup group : footer.getRow_groups()) {
            ColumnChunk chunk = group.getColumns().getFirst().deepCopy();
            chunk.getMeta_data().setType(type).setPath_in_schema(List.of(name));
            group.addToColumns(chunk);
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(file, 0, start);
        Util.writeFileMetaData(footer, out);
        int footerSize = out.size() - start;
        out.write(ByteBuffer.allocate(4).order(ByteOrder.LITTLE_ENDIAN).putInt(footerSize).array());
        out.write(file, file.length - 4, 4);
        world.objects.put(key, out.toByteArray());

        ObjectNode json =
                BlockMetaJson.toJsonNode(block)
                        .put("size", out.size())
                        .put("footerSize", footerSize);
        json.putObject("options").put("minhash", "v1");
        BlockMeta changed = BlockMetaJson.fromJsonNode(json, BlockStore.META);
        world.store().publish(changed);
        return changed;
    }

    private void passDays() throws IOException {
        for (int day = 0; day < 4; day++) {
            world.pass(Duration.ofDays(1));
            pass();
        }
    }

    private void pass() throws IOException {
        server.poller.poll();
        server.turn();
        server.workAll();
    }
}
