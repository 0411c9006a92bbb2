package io.tempo.querier;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PatientControl;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceLocation;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** The sources of many traces in a bucket. */
final class BlockLookupsTest {

    private final FrontendKit kit;
    private final FaultyObjectStore objects;
    private final Task.FindTraces task;

    BlockLookupsTest() throws IOException {
        kit = new FrontendKit();
        objects = new FaultyObjectStore(kit.objects);
        Set<TraceId> ids = new LinkedHashSet<>(List.of(new TraceId(7, 7)));
        for (int block = 0; block < FrontendKit.BLOCKS; block += 2) {
            SpanColumns spans = FrontendKit.section(block);
            IntStream.range(0, spans.traceCount).mapToObj(spans::traceId).forEach(ids::add);
        }
        task = new Task.FindTraces(List.copyOf(ids));
    }

    private JobResult find(boolean inParallel) {
        BlockStore store = new BlockStore(objects, 1 << 24, 1 << 24, new ColumnCache(1 << 24));
        JobScope.Places all =
                new JobScope.Places(List.of(), kit.blocks.blocks(TenantId.SINGLE_TENANT).live());
        return new Querier(
                        store,
                        Querier.NO_PARTITIONS,
                        TestQueriers.scheduler(),
                        kit.indexes,
                        inParallel)
                .run(new Job.Lookup(TenantId.SINGLE_TENANT, task, all), new PatientControl());
    }

    @Test
    void parallelLookupsFindWhatSequentialOnesDo() {
        assertThat(task.answerOf(find(true)).places())
                .hasSizeGreaterThanOrEqualTo(task.ids().size() - 1)
                .isEqualTo(task.answerOf(find(false)).places());
    }

    @Test
    void anUnreadableBlockIsReportedOnceAndTheOthersAreAsked() {
        objects.failWhen((_, key) -> {
            if (key.contains(FrontendKit.id(2).toString())) {
                throw new IOException("connection reset");
            }
        });
        JobResult result = find(true);
        assertThat(result.work().unreadable()).singleElement().asString().contains("reset");
        assertThat(task.answerOf(result).places())
                .extracting(TraceLocation::block)
                .contains(FrontendKit.id(0), FrontendKit.id(4))
                .doesNotContain(FrontendKit.id(2));
    }
}
