package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.ValueType;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/** Blocks of earlier releases in which one name has a string and an integer column. */
class RepeatedColumnsTest {

    private static final DedicatedColumn TEXT =
            new DedicatedColumn(AttributeScope.SPAN, "code", DedicatedColumn.Type.STRING);

    private final Simulation world = new Simulation();
    private final Simulation.Server process = world.new Server("a");

    @Test
    void aSingleBlockIsReadAndRewrittenOnce() throws IOException {
        writeBlockWithTwoColumns();
        assertThat(world.live().getFirst().dedicatedColumns())
                .extracting(DedicatedColumn::name)
                .containsExactly("code", "code");
        assertHasBothValues(world.live().getFirst());
        process.turn();

        assertThat(process.workAll()).isEqualTo(1);

        assertThat(world.live()).hasSize(1);
        assertThat(world.live().getFirst().dedicatedColumns()).containsExactly(TEXT);
        assertHasBothValues(world.live().getFirst());
        world.pass(Duration.ofMinutes(10));
        process.turn();
        assertThat(process.workAll()).isZero();
    }

    private void assertHasBothValues(BlockMeta block) throws IOException {
        TraceTable.AttributeColumn code =
                process.store.open(block).table(0).attribute(AttributeScope.SPAN, "code");
        assertThat(code.types()).startsWith(ValueType.STRING, ValueType.INT);
        assertThat(code.strings().text((int) code.values()[0])).isEqualTo("503");
        assertThat(code.values()[1]).isEqualTo(200);
    }

    /** The writer refuses such columns now, so the second one is renamed in the meta. */
    private void writeBlockWithTwoColumns() throws IOException {
        long nanos = world.clock.instant().getEpochSecond() * 1_000_000_000L;
        TestSpans spans = new TestSpans();
        spans.begin(1, 1, 0).time(nanos, 1).attribute("code", "503").end();
        spans.begin(2, 2, 0).time(nanos, 1).attribute("renamed", 200L).end();
        SpanColumns columns = spans.columns();
        UUID id = new UUID(0, 1);
        DedicatedColumn number =
                new DedicatedColumn(AttributeScope.SPAN, "renamed", DedicatedColumn.Type.INT);
        BlockSpec spec =
                BlockSpec.of(id, Simulation.TENANT.value(), BlockVersion.VPARQUET5)
                        .withDedicatedColumns(List.of(TEXT, number));
        try (BlockWriter block = process.store.create(spec)) {
            block.add(new SortedTraces(columns, TraceLayout.of(columns)));
            block.finish();
            block.publish();
        }
        String key = Simulation.TENANT.value() + "/" + id + "/meta.json";
        String meta = new String(world.objects.get(key), UTF_8);
        world.objects.put(key, meta.replace("renamed", "code").getBytes(UTF_8));
    }
}
