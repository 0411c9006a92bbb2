package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/** Compaction and redaction of a trace that is too large for one block. */
class LargeTraceCompactionTest {

    private static final long LARGE = 100;
    private static final long NEIGHBOUR = 101;

    private final Simulation world = new Simulation();
    private final Simulation.Server server = world.new Server("a");
    private long nextSpan = 1_000;

    @Test
    void theLargestPartStaysApartAndTheOtherBlocksAreMerged() throws IOException {
        BlockMeta largest = part(20);
        part(18);
        world.block(1);
        world.block(11);
        List<Long> spans = world.spans();
        server.turn();

        assertThat(server.work())
                .get()
                .isInstanceOfSatisfying(
                        BlockJobResult.Oversized.class,
                        refused -> assertThat(refused.inputs()).containsExactly(largest.blockId()));
        assertThat(run()).as("the rest, without back-off").isEqualTo(1);

        assertThat(world.live())
                .hasSize(2)
                .extracting(BlockMeta::blockId)
                .contains(largest.blockId());
        assertThat(world.spans()).isEqualTo(spans);
        assertThat(server.scheduler.status()).contains("not compacted: trace", "limit is 32 MiB");

        // After a day, blocks of all levels are merged with each other.
        world.pass(Duration.ofDays(2));
        assertThat(run()).as("no retry").isZero();
    }

    @Test
    void aRedactionRewritesABlockThatIsKeptApart() throws IOException {
        part(35);
        world.block(1);
        server.turn();
        assertThat(server.work()).get().isInstanceOf(BlockJobResult.Oversized.class);

        redact(new RedactionSelector(List.of(new TraceId(0, NEIGHBOUR)), null, null, null));

        assertThat(world.spans()).hasSize(1 + 35);
    }

    private void redact(RedactionSelector traces) throws IOException {
        server.scheduler.redactions().submit(TENANT, traces, false, "test");
        run();
        run();
    }

    /** Runs all jobs that are due after the next poll; returns their number. */
    private int run() throws IOException {
        world.pass(Duration.ofSeconds(30));
        server.poller.poll();
        int jobs = 0;
        for (int step = 0; step < 8; step++) {
            server.turn();
            jobs += server.workAll();
        }
        return jobs;
    }

    /** A block with some spans of the large trace, 1 MiB each, and one span of its neighbour. */
    private BlockMeta part(int count) throws IOException {
        TestSpans spans = new TestSpans();
        long nanos = (world.clock.instant().getEpochSecond() - 1) * 1_000_000_000L;
        for (int i = 0; i < count; i++) {
            long id = nextSpan++;
            spans.begin(LARGE, id, 0)
                    .name(String.valueOf(i))
                    .time(nanos, 1_000_000_000)
                    .attribute("prompt", "%08d".formatted(id).repeat(1 << 17))
                    .end();
        }
        spans.begin(NEIGHBOUR, nextSpan++, 0).time(nanos, 1_000_000_000).end();
        SpanColumns columns = spans.columns();
        BlockSpec spec = BlockSpec.of(UUID.randomUUID(), TENANT.value(), BlockVersion.VPARQUET5);
        try (BlockWriter block = server.store.create(spec)) {
            block.add(new SortedTraces(columns, TraceLayout.of(columns)));
            BlockMeta meta = block.finish();
            block.publish();
            return meta;
        }
    }
}
