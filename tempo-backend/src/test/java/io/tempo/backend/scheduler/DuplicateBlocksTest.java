package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.TestBlocks;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;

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
        ofIngester(earlier, 1, 11);
        ofGenerator(earlier, 11, 21);
        BlockMeta original = ofIngester(earlier.minus(Duration.ofDays(1)), 31);
        BlockMeta alone = ofGenerator(earlier.plus(Duration.ofDays(1)), 41);

        settle();

        assertThat(world.spans()).containsExactly(1L, 11L, 21L, 31L, 41L);
        assertThat(world.live()).contains(original, alone);
    }

    @Test
    void trimsATraceOfWhichOnlySomeSpansAreDuplicates() throws IOException {
        ofIngester(earlier, 1, 2, 11);
        ofGenerator(earlier, 2, 3, 11);

        settle();

        assertThat(world.spans()).containsExactly(1L, 2L, 3L, 11L);
    }

    @Test
    void aTrimmedBlockThatLosesItsDataIsTrimmedAgain() throws IOException {
        BlockMeta original = ofIngester(earlier, 1, 2, 11);
        ofGenerator(earlier, 2, 3, 11);
        server.poller.poll();
        server.turn();
        server.work();
        BlockMeta trimmed =
                world.live().stream().filter(b -> !b.equals(original)).findAny().orElseThrow();
        assertThat(trimmed.replaces()).hasSize(1);
        world.objects.put(TENANT + "/" + trimmed.blockId() + "/data.parquet", new byte[0]);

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
        RedactionSelector first =
                new RedactionSelector(List.of(new TraceId(0, 1)), null, null, null);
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

    @Test
    void removesTheDuplicatesOfIngestersInDifferentWindows() throws IOException {
        ofIngester(hours(0, 1), 1, 2, 11);
        ofIngester(hours(0, 2), 2, 3, 11, 21);
        ofIngester(hours(1, 3), 3, 21, 31);
        ofGenerator(hours(0, 3), 1, 2, 3, 11, 21, 31);

        settle();

        assertThat(world.spans()).containsExactly(1L, 2L, 3L, 11L, 21L, 31L);
    }

    @Test
    void findsDuplicatesAfterTheGeneratorsBlocksWereMerged() throws IOException {
        ofGenerator(earlier, 1, 2);
        ofGenerator(earlier, 11, 21);
        settle();
        assertThat(world.live()).hasSize(1);

        ofIngester(earlier, 1, 11);
        settle();

        assertThat(world.spans()).containsExactly(1L, 2L, 11L, 21L);
    }

    @Test
    void findsDuplicatesOfBlocksThatWereAlreadyCompared() throws IOException {
        ofIngester(hours(0, 1), 1);
        ofGenerator(hours(0, 2), 1, 11);
        settle();

        ofIngester(hours(0, 3), 1, 11, 21);
        settle();

        assertThat(world.spans()).containsExactly(1L, 11L, 21L);
    }

    @Test
    void repairsBlocksThatVersion09Merged() throws IOException {
        mergedByVersion09(block(hours(0, 1), 1, 11), 0);
        mergedByVersion09(block(hours(0, 2), 1, 12, 21), 0);
        mergedByVersion09(block(hours(0, 3), 11, 12, 21, 31), 1);

        settle();

        assertThat(world.spans()).containsExactly(1L, 11L, 12L, 21L, 31L);
    }

    @Test
    void aStoreWithoutBlocksOfTempo2IsNotCompared() throws IOException {
        mergedByVersion09(block(hours(0, 1), 1), 1);
        ofGenerator(hours(0, 2), 11);
        block(hours(0, 3), 21);

        assertThat(settle()).isZero();
    }

    @Test
    void receivedSpansAreNotComparedAfterAMerge() throws IOException {
        block(hours(0, 2), 1);
        block(hours(0, 2), 11);
        ofIngester(hours(0, 1), 21);

        assertThat(settle()).isEqualTo(1);
    }

    @Test
    void neverMergesAcrossWindows() throws IOException {
        for (int hour = 0; hour < 6; hour++) {
            // The ingester lacks a span of each trace.
            ofIngester(hours(2 * hour, 2 * hour + 2), 10 * hour + 1);
            ofGenerator(hours(2 * hour + 1, 2 * hour + 3), 10 * hour + 1, 10 * hour + 2);
        }

        settle();

        assertThat(world.spans()).hasSize(12).doesNotHaveDuplicates();
        assertThat(world.live())
                .extracting(block -> Duration.between(block.startTime(), block.endTime()))
                .containsOnly(Duration.ofHours(2));
    }

    @Test
    void comparesARowGroupInSeveralRangesOfIds() throws IOException {
        long[] all = LongStream.rangeClosed(1, 40_000).toArray();
        ofIngester(earlier, Arrays.stream(all).filter(span -> span % 997 != 0).toArray());
        ofGenerator(earlier, all);

        settle();

        assertThat(world.spans()).isEqualTo(Arrays.stream(all).boxed().toList());
    }

    @Test
    void spansWithTheSameIdsAndOtherContentStay() throws IOException {
        ofIngester(hours(0, 1), 1);
        ofGenerator(earlier, 1);

        settle();

        assertThat(world.spans()).containsExactly(1L, 1L);
    }

    @Test
    void aBlockThatAppearsDuringAJobWaitsForIt() throws IOException {
        ofIngester(hours(0, 2), 1);
        ofIngester(hours(0, 1), 1, 11);
        server.turn();
        BlockJob first = server.scheduler.next("a").orElseThrow();
        ofIngester(hours(0, 3), 11, 21);
        ofIngester(hours(0, 4), 21);

        for (int round = 0; round < 3; round++) {
            world.pass(Duration.ofMinutes(10));
            server.scheduler.isWanted(first.id());
            server.poller.poll();
            server.turn();
            server.workAll();
        }
        server.scheduler.report(first.id(), server.rewriter.run(first));
        settle();

        assertThat(world.spans()).containsExactly(1L, 11L, 21L);
    }

    @Test
    void aRestoredBlockBringsNoDuplicatesBack() throws IOException {
        ofIngester(hours(0, 1), 1);
        ofIngester(hours(0, 2), 11);
        settle();
        world.policies.put(TENANT, Simulation.keepFor(Duration.ofHours(69), "block_retention"));
        ofIngester(hours(0, 20), 1, 11, 21);
        ofIngester(hours(0, 21), 21, 31);
        settle();
        assertThat(world.spans()).as("its copies stay").contains(1L, 11L);

        world.policies.clear();
        settle();

        assertThat(world.spans()).containsExactly(1L, 11L, 21L, 31L);
    }

    @Test
    void aBlockThatIsNoLongerLiveIsNoOriginal() throws IOException {
        BlockMeta original = ofIngester(earlier, 1);
        ofGenerator(earlier, 1);
        server.turn();
        world.store().markCompacted(TENANT, original.blockId());

        server.workAll();

        assertThat(world.spans()).containsExactly(1L);
    }

    /** Blocks appear at any time, while up to three jobs run and end in any order. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void eachSpanIsNeverLostAndInTheEndIsStoredOnce(long seed) throws IOException {
        Random random = new Random(seed);
        Set<Long> stored = new TreeSet<>();
        Set<Long> ofGenerators = new HashSet<>();
        List<BlockJob> running = new ArrayList<>();
        for (int step = 0; step < 40; step++) {
            if (step < 30 && random.nextInt(3) == 0) {
                int from = random.nextInt(4);
                int to = from + 1 + random.nextInt(2);
                int factor = random.nextInt(3) == 0 ? 1 : 0;
                long[] spans =
                        LongStream.range(20L * from + 1, 20L * to)
                                .filter(_ -> random.nextInt(3) > 0)
                                .filter(span -> factor == 0 || ofGenerators.add(span))
                                .toArray();
                if (spans.length > 0) {
                    TestBlocks.asTempoWrote(world.objects, block(hours(from, to), spans), factor);
                    Arrays.stream(spans).forEach(stored::add);
                }
            }
            world.pass(Duration.ofMinutes(6));
            for (BlockJob job : running) {
                server.scheduler.isWanted(job.id());
            }
            server.poller.poll();
            server.turn();
            if (running.size() < 3) {
                server.scheduler.next("a").ifPresent(running::add);
            }
            if (!running.isEmpty() && random.nextBoolean()) {
                BlockJob job = running.remove(random.nextInt(running.size()));
                server.scheduler.report(job.id(), server.rewriter.run(job));
                assertThat(world.spans()).containsAll(stored);
            }
        }
        for (BlockJob job : running) {
            server.scheduler.report(job.id(), server.rewriter.run(job));
        }

        settle();

        assertThat(world.spans()).containsExactlyElementsOf(stored);
        assertThat(settle()).isZero();
    }

    /** Runs the jobs of an hour, and returns their number. */
    private int settle() throws IOException {
        int jobs = 0;
        for (int round = 0; round < 6; round++) {
            server.poller.poll();
            server.turn();
            jobs += server.workAll();
            world.pass(Duration.ofMinutes(10));
        }
        return jobs;
    }

    /** The time range that a meta states. */
    private record Times(Instant start, Instant end) {}

    private Times hours(int from, int to) {
        return new Times(earlier.plus(Duration.ofHours(from)), earlier.plus(Duration.ofHours(to)));
    }

    /** A span has the same content in all of these blocks. */
    private BlockMeta block(Times times, long... spans) throws IOException {
        ObjectNode meta = BlockMetaJson.toJsonNode(world.block(earlier.minusSeconds(1), spans));
        meta.put("startTime", times.start.toString()).put("endTime", times.end.toString());
        return publish(meta);
    }

    private void mergedByVersion09(BlockMeta block, int factor) throws IOException {
        ObjectNode meta = BlockMetaJson.toJsonNode(block);
        publish(meta.put("compactionLevel", 1).put("replicationFactor", factor));
    }

    private BlockMeta publish(ObjectNode json) throws IOException {
        BlockMeta meta = BlockMetaJson.fromJsonNode(json, "the meta");
        world.store().publish(meta);
        return meta;
    }

    private void ofIngester(Times times, long... spans) throws IOException {
        TestBlocks.asTempoWrote(world.objects, block(times, spans), 0);
    }

    private void ofGenerator(Times times, long... spans) throws IOException {
        TestBlocks.asTempoWrote(world.objects, block(times, spans), 1);
    }

    private BlockMeta ofIngester(Instant end, long... spans) throws IOException {
        return TestBlocks.asTempoWrote(world.objects, world.block(end, spans), 0);
    }

    private BlockMeta ofGenerator(Instant end, long... spans) throws IOException {
        return TestBlocks.asTempoWrote(world.objects, world.block(end, spans), 1);
    }
}
