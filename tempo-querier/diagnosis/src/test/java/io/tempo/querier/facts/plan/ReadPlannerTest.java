package io.tempo.querier.facts.plan;

import static io.tempo.querier.plan.JoinStrategy.Simple.AFTER_SCAN;
import static io.tempo.querier.plan.JoinStrategy.Simple.BEFORE_SCAN;
import static io.tempo.querier.plan.JoinStrategy.Simple.DUPLICATES;
import static io.tempo.querier.plan.JoinStrategy.Simple.IN_FRONTEND;
import static io.tempo.querier.plan.JoinStrategy.Simple.NONE;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.facts.ErrorsByBlock;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.split.SourceId;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;
import io.tempo.querier.plan.Coverage;
import io.tempo.querier.plan.JoinStrategy;
import io.tempo.querier.plan.ReadPlanner;
import io.tempo.querier.plan.TraceQlPlan;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Plans for the default budget, from block metas alone. Each block covers ten minutes. */
final class ReadPlannerTest {

    private static final FactPlanner WITHOUT_STATISTICS =
            new FactPlanner(SourceStatistics.NONE, ReadBudget.DEFAULT);

    private static final TenantId TENANT = TenantId.SINGLE_TENANT;
    private static final long START = 1_767_225_600;
    private static final long SECOND = 1_000_000_000;
    private static final int BLOCK_SECONDS = 600;

    /** What the planner has asked for, in its order. */
    private final List<Class<?>> needs = new ArrayList<>();

    private Predicate<SourceSlice> matching = _ -> true;

    private final ErrorsByBlock storedErrors = new ErrorsByBlock(10);

    private interface Step<T> {
        T of(FactPlanner planner) throws MissingStatisticsException;
    }

    /** Plans for blocks whose traces are spread evenly. */
    private <T> T plan(Step<T> step) {
        SourceTimes times = SourceTimes.NONE;
        Optional<Predicate<SourceSlice>> matches = Optional.empty();
        Optional<Map.Entry<List<SourceSlice>, ErrorsByBlock>> errors = Optional.empty();
        Optional<Map<SourceId, List<HashRange>>> ranges = Optional.empty();
        while (true) {
            try {
                return step.of(
                        new FactPlanner(
                                new SourceStatistics(times, matches, errors, ranges),
                                ReadBudget.DEFAULT));
            } catch (MissingStatisticsException missing) {
                needs.add(missing.need().getClass());
                switch (missing.need()) {
                    case MissingStatisticsException.Times need ->
                            times =
                                    times.withUnread(
                                            need.blocks().stream()
                                                    .collect(
                                                            Collectors.toMap(
                                                                    one ->
                                                                            one.stored()
                                                                                    .orElseThrow()
                                                                                    .blockId(),
                                                                    _ -> Optional.empty())));
                    case MissingStatisticsException.Errors need ->
                            errors = Optional.of(Map.entry(need.blocks(), storedErrors));
                    case MissingStatisticsException.Matches _ -> matches = Optional.of(matching);
                    case MissingStatisticsException.RecentRanges _ ->
                            ranges = Optional.of(Map.of());
                }
            }
        }
    }

    private static SourceSlice block(int number, long traces, HashRange range) {
        Instant start = Instant.ofEpochSecond(START + (long) number * BLOCK_SECONDS);
        return SourceSlice.of(
                TENANT,
                new BlockMeta(
                        "vParquet5",
                        new UUID(range.min(), number),
                        TENANT.value(),
                        start,
                        start.plusSeconds(BLOCK_SECONDS - 2),
                        traces,
                        500 * traces,
                        1,
                        1,
                        1,
                        1,
                        List.of(),
                        1,
                        List.of(),
                        List.of(),
                        0,
                        range));
    }

    private static List<SourceSlice> blocks(int count, long traces) {
        return IntStream.range(0, count).mapToObj(i -> block(i, traces, HashRange.ALL)).toList();
    }

    private static ReadWindow over(int blocks) {
        return ReadWindow.of(START, START + (long) blocks * BLOCK_SECONDS - 1);
    }

    private FactPlan facts(
            List<SourceSlice> all, ReadWindow time, boolean hasFilter, boolean relatesSpans) {
        Optional<IndexPredicate> filter = Optional.of(IndexPredicate.ALWAYS).filter(_ -> hasFilter);
        return plan(planner ->
                planner.facts(all, new FactRequest(time, filter, relatesSpans, ReadBudget.SAMPLE)));
    }

    @Test
    void shortRangeIsReadCompletelyWithoutStatistics() {
        FactPlan plan = facts(blocks(100, 1_000), over(6), true, false);

        assertThat(plan.coverage()).isEqualTo(Coverage.Complete.ALL);
        assertThat(plan.join()).isEqualTo(IN_FRONTEND);
        assertThat(plan.hasFullMargin()).isTrue();
        assertThat(plan.rowGroups(plan.window(), false)).hasSize(6);
        assertThat(plan.rowGroups(plan.window(), true)).hasSize(12);
        assertThat(needs).isEmpty();
    }

    @Test
    void marginShrinksWithTraffic() {
        assertThat(FactPlanner.marginOf(blocks(20, 100_000), over(6))).isEqualTo(900);
        assertThat(FactPlanner.marginOf(blocks(20, 500_000), over(6))).isEqualTo(240);
        assertThat(FactPlanner.marginOf(blocks(20, 9_000_000), over(6))).isEqualTo(60);
    }

    @Test
    void fewLargeBlocksAreReadInPart() {
        FactPlan plan = facts(blocks(40, 1_000_000), over(40), false, false);

        assertThat(plan.coverage()).isEqualTo(new FactCoverage.FirstRows(0.1));
        assertThat(plan.coverage().warning().orElseThrow()).contains("10%");
        assertThat(WITHOUT_STATISTICS.errors(plan).coverage()).isEqualTo(Coverage.Complete.ALL);
    }

    @Test
    void filterHalvesTheLimit() {
        List<SourceSlice> all = blocks(16, 1_000_000);

        assertThat(facts(all, over(16), false, false).coverage()).isEqualTo(Coverage.Complete.ALL);
        assertThat(facts(all, over(16), true, false).coverage())
                .isEqualTo(new FactCoverage.FirstRows(0.25));
    }

    @Test
    void manyLargeBlocksAreSampledWithWeightsThatAddUp() {
        FactPlan plan = facts(blocks(2_000, 1_000_000), over(2_000), false, false);

        BlockSample sample = plan.sample().orElseThrow();
        assertThat(sample.counted()).hasSize(16);
        assertThat(sample.counted().stream().mapToDouble(one -> plan.weightOf(one.id())).sum())
                .isCloseTo(2_000, within(1e-6));
        assertThat(sample.neighbours()).isNotEmpty().allMatch(one -> plan.weightOf(one.id()) == 0);
        assertThat(sample.warning().orElseThrow()).contains("16 of 2000 blocks");
        assertThat(needs)
                .containsExactly(
                        MissingStatisticsException.Errors.class,
                        MissingStatisticsException.Times.class);
        assertThat(WITHOUT_STATISTICS.errors(plan).sample().orElseThrow().counted()).isNotEmpty();
    }

    @Test
    void longRangeIsCompleteIfIndexesLeaveFewBlocks() {
        List<SourceSlice> all = blocks(2_100, 1_000_000);
        matching = all.get(700)::equals;

        FactPlan plan = facts(all, over(2_000), true, false);

        assertThat(plan.coverage()).isEqualTo(Coverage.Complete.ALL);
        assertThat(plan.sources()).isEqualTo(all.subList(699, 702));
        assertThat(needs).containsExactly(MissingStatisticsException.Matches.class);
    }

    @Test
    void joinThatExceedsMemoryBecomesAnEstimate() {
        FactPlan plan = facts(blocks(6, 1_000), over(6), false, false);

        assertThat(plan.withShare(0.5).coverage()).isEqualTo(new FactCoverage.FirstRows(0.5));
    }

    @Test
    void queriersJoinDisjointHashRanges() {
        List<SourceSlice> all =
                IntStream.range(0, 24)
                        .mapToObj(i -> block(i / 4, 50_000, HashRange.part(1, 2, i % 4)))
                        .toList();

        assertThat(facts(all, over(6), false, false).join())
                .isInstanceOfSatisfying(
                        JoinGroups.class, groups -> assertThat(groups.count()).isEqualTo(4));
        assertThat(facts(all, over(6), true, true).join()).isEqualTo(IN_FRONTEND);
        assertThat(facts(blocks(6, 200_000), over(6), false, false).join()).isEqualTo(IN_FRONTEND);
    }

    @Test
    void incidentsAreDescribedFromSmallSamplesOnlyIfTheyAreCostly() {
        List<SourceSlice> all = blocks(200, 1_000_000);
        ReadWindow lastHour = ReadWindow.of(over(194).endSecond() + 1, over(200).endSecond());

        IncidentLimits ofHour = plan(planner -> planner.incidents(all, lastHour, false));
        IncidentLimits ofDay = plan(planner -> planner.incidents(all, over(200), true));

        assertThat(ofHour).isEqualTo(new IncidentLimits(false, true));
        assertThat(ofHour.sampleOf(300, 7, 100)).isEqualTo(ReadBudget.COMPARED_SAMPLE);
        assertThat(ofHour.sampleOf(300, 7, 101)).isEqualTo(ReadBudget.SMALL_SAMPLE);
        assertThat(ofHour.sampleOf(4 * 3600, 7, 0)).isEqualTo(ReadBudget.SMALL_SAMPLE);
        assertThat(ofDay.sampleOf(300, 6, 0)).isEqualTo(ReadBudget.SMALL_SAMPLE.withNeighbours());
    }

    @Test
    void sampleOfNeededErrorsHasOneBlockForEachErrorAndTime() {
        Predicate<CountKey> ofCart = error -> error.service().equals("cart");
        // Five partitions have a block in each of two periods.
        List<SourceSlice> all =
                IntStream.range(0, 10)
                        .mapToObj(i -> block(i / 5, 1_000_000, HashRange.part(1, 3, i % 5)))
                        .toList();
        addError(2, "cart", 1, 50);
        addError(3, "cart", 1, 90);
        addError(4, "cart", 2, 5);
        addError(7, "cart", 1, 5);
        addError(8, "stock", 1, 500);

        assertThat(errorSample(all, ReadBudget.SMALL_SAMPLE.needing(ofCart)))
                .containsExactlyInAnyOrder(all.get(3), all.get(4), all.get(7));
        assertThat(errorSample(all, ReadBudget.SMALL_SAMPLE.needing(_ -> false))).hasSize(4);

        // The sums cannot correct an error whose messages they count together.
        addError(3, "cart", 0, 5);
        assertThat(errorSample(all, ReadBudget.SMALL_SAMPLE.needing(ofCart))).hasSize(4);
    }

    private void addError(int block, String service, long message, int traces) {
        CountTable sums = new CountTable(CountSpec.ofAllTimes());
        long id = service.hashCode();
        sums.tally(
                        new CountKey(
                                CountKey.Kind.ERROR,
                                service,
                                "GET",
                                TraceOutcome.FAILED,
                                id,
                                message,
                                0,
                                1))
                .add(sums.spec(), START, 0, traces);
        storedErrors.add(block, sums);
    }

    private List<SourceSlice> errorSample(List<SourceSlice> all, SampleLimit limit) {
        FactRequest request = new FactRequest(over(2), Optional.empty(), false, limit);
        return plan(planner -> planner.errors(planner.facts(all, request)))
                .sample()
                .orElseThrow()
                .counted();
    }

    @Test
    void filterLooksBackLessWithMoreTraffic() {
        long start = over(12).endSecond();

        assertThat(
                        this.<Long>plan(
                                planner -> planner.lookBack(blocks(20, 1_000), start, 4_800, 600)))
                .isEqualTo(4_800);
        assertThat(
                        this.<Long>plan(planner ->
                                planner.lookBack(blocks(20, 400_000), start, 4_800, 600)))
                .isEqualTo(1_200);
    }

    @Test
    void sampleOfSlowRequestsGrowsIfTheyAreRare() {
        List<SourceSlice> all = blocks(6, 100_000);
        FactPlan traces = facts(all, over(6), false, false);

        FactPlan frequent =
                plan(planner -> planner.slowRequests(all, traces, over(6), false, 50_000));
        FactPlan rare = plan(planner -> planner.slowRequests(all, traces, over(6), false, 200));

        assertThat(frequent.coverage()).isEqualTo(new FactCoverage.FirstRows(1.0 / 16));
        assertThat(rare.coverage()).isEqualTo(Coverage.Complete.ALL);
        assertThat(rare.join()).isEqualTo(JoinStrategy.Simple.NONE);
    }

    private static List<PlannedJob> scans(Task.OfTables<?> task) {
        return blocks(1_000, 1_000_000).reversed().stream()
                .map(block ->
                        PlannedJob.of(
                                new Job.Scan(
                                        TENANT,
                                        task,
                                        new JobScope.StoredBlock(
                                                block.stored().orElseThrow(), 0, 1))))
                .toList();
    }

    private static TraceQlPlan search(String query, TraceQlPlan... earlier) {
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(query),
                        new SearchTask.Limits(
                                START * SECOND, over(1_000).endSecond() * SECOND, 20, 3, 1 << 20));
        return ReadPlanner.DEFAULT.search(task, scans(task), _ -> 0, List.of(earlier));
    }

    @Test
    void searchJoinsAfterItsScanIfFragmentsDecideTheOrder() {
        TraceQlPlan first = search("{ status = error }");

        assertThat(first.coverage()).isEqualTo(Coverage.Complete.ALL);
        assertThat(first.join()).isEqualTo(AFTER_SCAN);
        assertThat(search("{ status = error }", first, first).join()).isEqualTo(BEFORE_SCAN);
        assertThat(search("{ } >> { status = error }").join()).isEqualTo(BEFORE_SCAN);
        assertThat(search("{ } with (order=`duration`)").join()).isEqualTo(BEFORE_SCAN);
    }

    @Test
    void scanLimitEndsASearchAtATimeOrSamplesIt() {
        TraceQlPlan newest = search("{ } with (scan_traces=5000000)");
        TraceQlPlan longest = search("{ } with (scan_traces=5000000, order=`duration`)");

        assertThat(newest.scans()).hasSize(5);
        assertThat(newest.coverage()).isInstanceOf(Coverage.Newest.class);
        assertThat(longest.scans()).hasSize(5);
        assertThat(longest.coverage().warning().orElseThrow()).contains("5 of 1000");
        assertThat(longest.join()).isEqualTo(AFTER_SCAN);
    }

    private TraceQlPlan metrics(String query, boolean hasDuplicates) {
        TimeAxis axis =
                TimeAxis.range(START * SECOND, over(1_000).endSecond() * SECOND, 60_000 * SECOND);
        SeriesTask task = new SeriesTask(query, new MetricsRequest(axis, false, 0, 1 << 20));
        return plan(planner ->
                ReadPlanner.DEFAULT.metrics(
                        task,
                        scans(task),
                        task.scanLimit().isPresent()
                                ? planner.sample(scans(task), task.plan(), task.scanLimit().get())
                                : Optional.empty(),
                        hasDuplicates));
    }

    @Test
    void metricsJoinOnlyIfTheyMustAndAreNotSampled() {
        assertThat(metrics("{ } | rate()", false).join()).isEqualTo(NONE);
        assertThat(metrics("{ } | rate()", true).join()).isEqualTo(DUPLICATES);
        assertThat(metrics("{ } >> { } | rate()", false).join()).isEqualTo(BEFORE_SCAN);

        TraceQlPlan sampled = metrics("{ } >> { } | rate() with (scan_traces=50000000)", true);

        assertThat(sampled.join()).isEqualTo(NONE);
        assertThat(sampled.scans()).hasSizeBetween(50, 52);
        assertThat(sampled.coverage()).isInstanceOf(ScanSample.class);
    }

    @Test
    void tagQueryScansSixteenGibibytes() {
        List<PlannedJob> all = search("{ }").scans();

        assertThat(ReadPlanner.DEFAULT.tags(all.subList(0, 34)).coverage())
                .isEqualTo(Coverage.Complete.ALL);
        assertThat(ReadPlanner.DEFAULT.tags(all).scans()).hasSize(35).startsWith(all.getFirst());
    }
}
