package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.BusyHoursKit.START;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.facts.RouteSeries;
import io.tempo.querier.diagnosis.SpanSource.Question;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.facts.SumStoredCounts;
import io.tempo.querier.facts.job.FactTask;
import io.tempo.querier.frontend.IndexKit;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Counts the jobs of a request that is repeated with a range that has moved. */
final class MovedRangeTest {

    /** Returns the requests by series, step and duration. */
    private static Question<Map<String, Long>> routes(long from, long to) {
        return session -> {
            RouteSeries sum =
                    session.routes(DiagnosisFilter.of("", START + from, START + to), 10).sum();
            Map<String, Long> cells = new TreeMap<>();
            for (int series = 0; series < sum.keys().size(); series++) {
                String key = sum.keys().get(series).toString();
                sum.forEach(
                        series,
                        (step, bucket, requests, _, _) ->
                                cells.put(key + " " + step + " " + bucket, requests));
            }
            return cells;
        };
    }

    private static Question<ErrorReport> errors(long from, long to) {
        return session ->
                ErrorReportBuilder.report(
                        session, DiagnosisFilter.of("", START + from, START + to), 70);
    }

    private static List<BlockMeta> blocksOfJobs(BusyHoursKit kit) {
        return kit.jobs.stream()
                .filter(job -> !(((FactTask) job.task()).query() instanceof SumStoredCounts))
                .map(job -> job.scope().block().orElseThrow())
                .distinct()
                .toList();
    }

    /** The results of its 60 blocks are several times as large as the cache. */
    private static BusyHoursKit partitions() throws IOException {
        BusyHoursKit kit = new BusyHoursKit(10, 400_000);
        for (int block = 0; block < 60; block++) {
            kit.write(block / 20 * 900L, 600, 40);
        }
        return kit;
    }

    @Test
    void routeSeriesOfManyBlocksAreReadOnlyFromNewOnes() throws Exception {
        BusyHoursKit kit = partitions();
        try (IndexKit.Server server = kit.index.server()) {
            assertThat(kit.ask(server, routes(0, 2_500))).isNotEmpty();
            assertThat(kit.jobs).hasSize(60);

            BlockMeta added = kit.write(2_400, 200, 40);
            server.poll();
            Map<String, Long> moved = kit.ask(server, routes(60, 2_560));
            assertThat(blocksOfJobs(kit)).containsExactly(added);

            assertThat(kit.ask(server, routes(60, 2_560))).isEqualTo(moved);
            assertThat(kit.jobs).isEmpty();

            // So few blocks are not summed.
            Map<String, Long> unsummed = new TreeMap<>(kit.askCold(routes(60, 1_799)));
            unsummed.putAll(kit.askCold(routes(1_800, 2_560)));
            assertThat(moved).isEqualTo(unsummed);
        }
    }

    @Test
    void sumOfRouteSeriesIsDroppedWithAnyOfItsBlocks() throws Exception {
        BusyHoursKit kit = partitions();
        try (IndexKit.Server server = kit.index.server()) {
            Map<String, Long> before = kit.ask(server, routes(0, 2_500));

            BlockMeta removed = kit.index.live.remove(30);
            server.poll();
            assertThat(server.cachedBlocks()).hasSize(40).doesNotContain(removed.blockId());

            Map<String, Long> after = kit.ask(server, routes(0, 2_500));
            assertThat(kit.jobs).hasSize(19);
            assertThat(after).isNotEqualTo(before).isEqualTo(kit.askCold(routes(0, 2_500)));
        }
    }

    @Test
    void errorsOfMovedRangeAreCountedOnlyAtItsEdges() throws Exception {
        BusyHoursKit kit = new BusyHoursKit(5, 32 << 20);
        // The last block is in the margin.
        for (int block = 0; block < 6; block++) {
            kit.write(block * 600L, 600, 100);
        }
        try (IndexKit.Server server = kit.index.server()) {
            kit.ask(server, errors(100, 2_900));

            ErrorReport moved = kit.ask(server, errors(112, 2_912));

            assertThat(blocksOfJobs(kit))
                    .containsExactlyInAnyOrder(kit.index.live.getFirst(), kit.index.live.get(4));
            kit.index.merge(List.copyOf(kit.index.live), null);
            assertThat(moved).isEqualTo(kit.askCold(errors(112, 2_912)));
            assertThat(moved.groups()).hasSize(5);
        }
    }

    @Test
    void errorsBeyondTheTimesOfTheirMetaCountOnlyInTheRange() throws Exception {
        BusyHoursKit kit = new BusyHoursKit(5, 32 << 20);
        BlockMeta meta = kit.write(0, 600, 100);
        ErrorReport expected = kit.askCold(errors(0, 300));

        kit.index.live.set(
                0,
                new BlockMeta(
                        meta.format(),
                        meta.blockId(),
                        meta.tenantId(),
                        meta.startTime(),
                        Instant.ofEpochSecond(START + 200),
                        meta.totalObjects(),
                        meta.size(),
                        0,
                        meta.totalRecords(),
                        meta.bloomShards(),
                        meta.footerSize(),
                        meta.dedicatedColumns(),
                        1));

        assertThat(kit.askCold(errors(0, 300)).groups()).isNotEmpty().isEqualTo(expected.groups());
    }
}
