package io.tempo.querier.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.search.Caveats;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.traceql.TraceQl;
import io.tempo.querier.Querier;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.PartialResultListener;
import io.tempo.querier.frontend.SearchAnswer;
import io.tempo.querier.frontend.context.ExplainListener;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryWorkStats;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.frontend.queue.LocalWorkers;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PlannedJob;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

/** What is reported of queries, and in which order they answer, over ten stored blocks. */
@Timeout(300)
final class ExplainReportTest {

    private static SearchAnswer search(
            FrontendKit kit, String text, int limit, ExplainListener explanation)
            throws InterruptedException {
        return search(kit, text, limit, explanation, PartialResultListener.unwanted());
    }

    private static SearchAnswer search(
            FrontendKit kit,
            String text,
            int limit,
            ExplainListener explanation,
            PartialResultListener<SearchAnswer> partial)
            throws InterruptedException {
        QueryContext query =
                new QueryContext(
                        FrontendKit.caller("single-tenant", new AtomicBoolean()),
                        QueryContext.Operation.SEARCH,
                        text,
                        Duration.ZERO,
                        explanation);
        return kit.frontend.search(query, FrontendKit.search(text, limit), partial);
    }

    private static JsonNode json(ExplainReport report) {
        return report.toJson(QueryOutline.of(TraceQl.parse("{ }")), List.of());
    }

    @Test
    void everyBlockIsLookedAtOrSaidWhyNot() throws Exception {
        FrontendKit kit = new FrontendKit();
        Querier querier = TestQueriers.of(kit.store);
        // A job begins when what was found before is known.
        Semaphore go = new Semaphore(1);
        JobRunner inTurn =
                (job, control) -> {
                    go.acquireUninterruptibly();
                    return querier.run(job, control);
                };
        try (LocalWorkers workers = new LocalWorkers(kit.queue, inTurn, 1, 1, 0);
                JobQueue queue = kit.queue) {
            ExplainReport report = new ExplainReport(0, Long.MAX_VALUE);
            SearchAnswer answer = search(kit, "{ }", 1, report, soFar -> go.release());
            JsonNode json = json(report);
            int skipped = 0;
            long spans = 0;
            int blocks = 0;
            for (JsonNode place : json.path("jobs").path("places")) {
                if (!place.path("kind").asText().equals("stored block")) {
                    continue;
                }
                blocks++;
                spans += place.path("spans").asLong();
                if (place.path("skipped").asInt() > 0) {
                    skipped++;
                    assertThat(place.path("reason").asText()).contains("newer data");
                }
            }
            assertThat(blocks).isEqualTo(FrontendKit.BLOCKS);
            assertThat(skipped).isPositive();
            assertThat(spans).isPositive().isEqualTo(answer.work().work().spans());
            assertThat(json.path("sources").path("storedBlocks").asInt())
                    .isEqualTo(FrontendKit.BLOCKS);
            assertThat(json.path("totals").path("querierMilliseconds").asDouble()).isPositive();
        }
    }

    @Test
    void manyPlacesAreSummedUp() throws Exception {
        FrontendKit kit = new FrontendKit();
        BlockMeta meta = kit.blocks.blocks(TenantId.SINGLE_TENANT).live().getFirst();
        ExplainReport report = new ExplainReport(0, 10);
        JobWorkStats work = new JobWorkStats(1, 10, 100, 1, 1_000, List.of());
        int places = 5_000;
        for (int i = 0; i < places; i++) {
            for (int rowGroup = 0; rowGroup < 3; rowGroup++) {
                PlannedJob job =
                        new PlannedJob(
                                new Job.Scan(
                                        TenantId.SINGLE_TENANT,
                                        FrontendKit.search("{ }", 1),
                                        new JobScope.StoredBlock(meta, rowGroup, rowGroup + 1)),
                                "block " + i,
                                0,
                                10);
                if (rowGroup == 2) {
                    report.skipped(job, "enough");
                } else {
                    report.done(job, work);
                }
            }
        }
        report.ended(FrontendKit.query(), new QueryWorkStats(15_000, 15_000, places, 1, work, Caveats.NONE));
        JsonNode jobs = json(report).path("jobs");
        assertThat(jobs.path("places")).hasSize(ExplainReport.MAX_SOURCES);
        JsonNode one = jobs.path("places").path(7);
        assertThat(one.path("jobs").asInt()).isEqualTo(3);
        assertThat(one.path("skipped").asInt()).isEqualTo(1);
        assertThat(one.path("spans").asInt()).isEqualTo(20);
        JsonNode others = jobs.path("others");
        assertThat(others.path("jobs").asInt()).isEqualTo(3 * (places - ExplainReport.MAX_SOURCES));
        assertThat(others.path("bytes").asInt())
                .isEqualTo(200 * (places - ExplainReport.MAX_SOURCES));
    }

    @Test
    void theLongestTracesAreThoseOfAllBlocks() throws Exception {
        FrontendKit kit = new FrontendKit();
        try (LocalWorkers workers =
                        new LocalWorkers(kit.queue, TestQueriers.of(kit.store), 2, 2, 0);
                JobQueue queue = kit.queue) {
            for (String filter : new String[] {"{ }", "{ status = error }"}) {
                List<TraceMatch> all =
                        new ArrayList<>(search(kit, filter, 10_000, ExplainListener.NONE).traces());
                all.sort(TraceOrder.LONGEST.comparator());
                for (int limit : new int[] {1, 7, 50, 1_000}) {
                    List<TraceMatch> longest =
                            search(
                                            kit,
                                            filter + " with (order=\"duration\")",
                                            limit,
                                            ExplainListener.NONE)
                                    .traces();
                    assertThat(longest)
                            .extracting(TraceMatch::traceId)
                            .containsExactlyElementsOf(
                                    all.stream().limit(limit).map(TraceMatch::traceId).toList());
                }
            }
        }
    }
}
