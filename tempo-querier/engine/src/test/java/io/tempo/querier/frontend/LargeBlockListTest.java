package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.PartialResultListener.unwanted;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.HashRange;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FullSuite;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.BlockScanDecision;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.remote.Wire;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

/** A query-frontend with 100,000 large blocks in groups. A stub plays the queriers. */
final class LargeBlockListTest {

    private static final int BLOCKS = 100_000;
    private static final long START = 1_767_225_600;
    private static final long SECOND = 1_000_000_000;

    /** The share of answers in the Helm chart's default heap of 614 MiB. */
    private static final long ANSWER_BYTES = 307 << 20;

    private final AtomicInteger indexJobs = new AtomicInteger();
    private final AtomicInteger scans = new AtomicInteger();
    private volatile boolean excludes;

    private JobResult run(Job job) {
        if (!(job.task() instanceof IndexTask)) {
            scans.incrementAndGet();
            return new JobResult(new Answer.Traces(List.of(), 0, List.of()), JobWorkStats.NONE);
        }
        indexJobs.incrementAndGet();
        List<BlockScanDecision> choices = new ArrayList<>();
        for (BlockMeta block : ((JobScope.Places) job.scope()).blocks()) {
            BlockScanDecision choice = new BlockScanDecision(BlockScanDecision.MAY_MATCH);
            choice.rowGroupCount = block.totalRecords();
            choice.rowGroups = new BitSet();
            choice.rowGroups.set(0, excludes ? 0 : block.totalRecords());
            choices.add(choice);
        }
        return new JobResult(new Answer.Selection(choices, 1, Optional.empty()), JobWorkStats.NONE);
    }

    @Test
    @FullSuite
    void aSearchOverAllBlocksTakesFewJobsAndLittleMemory() throws Exception {
        IndexKit kit = new IndexKit();
        List<IndexEntry> files = new ArrayList<>();
        for (int number = 0; number < BLOCKS; number++) {
            Instant start = Instant.ofEpochSecond(START + 12L * number);
            UUID id = new UUID(3, number);
            kit.live.add(
                    new BlockMeta(
                            "vParquet5",
                            id,
                            IndexKit.TENANT.value(),
                            start,
                            start.plusSeconds(200),
                            1_000_000,
                            600 << 20,
                            1,
                            6,
                            1,
                            1,
                            List.of(),
                            1,
                            List.of(),
                            List.of(),
                            0,
                            HashRange.ALL));
            files.add(
                    new IndexEntry(
                            BlockStore.key(IndexKit.TENANT, id, IndexStore.BLOCK_INDEX),
                            1 << 26,
                            List.of(id)));
        }
        for (List<BlockMeta> group : Lists.partition(kit.live, 128)) {
            String key =
                    "%s%s/2026-01-01-%d.idx"
                            .formatted(IndexStore.FOLDER, IndexKit.TENANT.value(), files.size());
            files.add(new IndexEntry(key, 1 << 30, Lists.transform(group, BlockMeta::blockId)));
        }
        kit.indexes.publish(IndexKit.TENANT, IndexCatalog.of(files));
        kit.wire = _ -> Wire.to((job, _) -> run(job));
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(
                                "{ span.order = 7 } with (scan_traces=20000000)"),
                        new SearchTask.Limits(
                                START * SECOND, (START + 14 * 86_400) * SECOND, 20, 3, 1 << 20));
        try (IndexKit.Server server = kit.new Server(ANSWER_BYTES)) {
            for (boolean excluded : List.of(true, false)) {
                excludes = excluded;
                QueryContext query = FrontendKit.query();
                SearchAnswer answer =
                        server.frontend.search(query, task, SearchPage.FIRST, unwanted());
                assertThat(indexJobs.getAndSet(0)).isBetween(40, 60);
                assertThat(scans.getAndSet(0)).isLessThanOrEqualTo(excluded ? 0 : 200);
                assertThat(answer.next().isEmpty()).isEqualTo(excluded);
                assertThat(query.peakMemoryBytes()).isLessThan(40 << 20);
            }
            assertThat(server.reads.take()).allMatch(key -> key.endsWith("/catalog"));
        }
    }
}
