package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.job.TraceSelector;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.TestBlocks;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** A bucket in which Tempo 2's ingesters and metrics-generators have stored the same spans. */
class DuplicateBlocksTest {
    private final Simulation world = new Simulation();
    private final Simulation.Server server = world.new Server("a");
    private final Instant earlier = world.clock.instant().minus(Duration.ofDays(3));

    @Test
    void deletesABlockThatHasOnlyDuplicates() throws IOException {
        BlockMeta original = ofIngester(earlier, 1, 2, 11, 12);
        ofGenerator(earlier, 1, 11);

        settle();

        assertThat(world.live()).containsExactly(original);
    }

    @Test
    void keepsTracesThatHaveOneCopy() throws IOException {
        BlockMeta original = ofIngester(earlier, 1, 11);
        ofGenerator(earlier, 11, 21);
        ofIngester(earlier.minus(Duration.ofDays(1)), 31);
        BlockMeta alone = ofGenerator(earlier.plus(Duration.ofDays(1)), 41);

        settle();

        assertThat(world.spans()).containsExactly(1L, 11L, 21L, 31L, 41L);
        assertThat(world.live()).contains(original, alone);
    }

    @Test
    void mergesATraceOfWhichOnlySomeSpansAreDuplicates() throws IOException {
        ofIngester(earlier, 1, 2, 11);
        ofGenerator(earlier, 2, 3, 11);

        settle();

        assertThat(world.spans()).containsExactly(1L, 2L, 3L, 11L);
    }

    @Test
    void aSpanThatAnOriginalHasTwiceDoesNotStandInForAnother() throws IOException {
        ofIngester(earlier, 1, 1);
        ofGenerator(earlier, 1, 2);

        settle();

        assertThat(world.spans()).containsExactly(1L, 2L);
    }

    @Test
    void findsDuplicatesAfterTheOriginalsWereMerged() throws IOException {
        ofIngester(earlier, 1);
        ofIngester(earlier, 11);
        settle();
        assertThat(world.live()).singleElement().returns(0, BlockMeta::replicationFactor);

        ofGenerator(earlier, 1, 11);
        settle();

        assertThat(world.spans()).containsExactly(1L, 11L);
    }

    @Test
    void findsDuplicatesAfterARedaction() throws IOException {
        world.policies.put(
                TENANT, new CompactionPolicy(true, Duration.ZERO, Simulation.KEEP.retention()));
        ofIngester(earlier, 1, 11);
        ofGenerator(earlier, 1, 11);
        server.turn();
        TraceSelector first = new TraceSelector(List.of(new TraceId(0, 1)), null, null, null);
        server.scheduler.redactions().submit(TENANT, first, false, "test");
        settle();
        assertThat(world.spans()).as("compaction is disabled").containsExactly(11L, 11L);

        world.policies.clear();
        settle();

        assertThat(world.spans()).containsExactly(11L);
    }

    @Test
    void dropsNothingIfAnOriginalCannotBeRead() throws IOException {
        BlockMeta original = ofIngester(earlier, 1);
        BlockMeta duplicate = ofGenerator(earlier, 1);
        world.objects.put(TENANT + "/" + original.blockId() + "/data.parquet", new byte[9]);

        settle();

        assertThat(world.live()).contains(duplicate);
    }

    private void settle() throws IOException {
        for (int round = 0; round < 4; round++) {
            server.poller.poll();
            server.turn();
            server.workAll();
            world.pass(Duration.ofMinutes(10));
        }
    }

    private BlockMeta ofIngester(Instant end, long... spans) throws IOException {
        return TestBlocks.asTempoWrote(world.objects, world.block(end, spans), 0);
    }

    private BlockMeta ofGenerator(Instant end, long... spans) throws IOException {
        return TestBlocks.asTempoWrote(world.objects, world.block(end, spans), 1);
    }
}
