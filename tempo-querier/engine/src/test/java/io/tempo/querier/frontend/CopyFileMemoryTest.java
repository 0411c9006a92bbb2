package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.CutTraces.MINUTE;
import static io.tempo.querier.frontend.CutTraces.START;
import static io.tempo.querier.frontend.PartialResultListener.unwanted;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.index.copies.TraceCopiesPart;
import io.tempo.core.memory.MemoryPool;
import io.tempo.core.model.TraceIds;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.TestSpans;
import io.tempo.querier.job.SearchTask;

import org.junit.jupiter.api.Test;

import java.util.Base64;
import java.util.Optional;
import java.util.Random;

/** A join of few traces may touch more copy files than fit into memory. */
final class CopyFileMemoryTest {

    private static final long POOL_BYTES = 2 << 20;

    private final Random random = new Random(1);

    @Test
    void copyFilesThatExceedTheMemoryDoNotRefuseAQuery() throws Exception {
        IndexKit kit = new IndexKit();
        for (boolean isRoot : new boolean[] {true, false}) {
            TestSpans spans = backgroundTraces();
            spans.begin(Long.MAX_VALUE, isRoot ? 1 : 2, isRoot ? 0 : 1)
                    .name(isRoot ? "send" : "receive")
                    .time(START + 1, 1)
                    .status(2, "")
                    .end();
            kit.indexes.writeBlockIndex(
                    kit.write(spans.columns()),
                    Optional.of(new TraceCopiesPart(TraceIds.NONE)),
                    IndexKit.MEMORY_BYTES,
                    () -> false);
        }
        kit.publish();
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(
                                "{ name = `send` } > { name = `receive` }"),
                        new SearchTask.Limits(START, START + MINUTE, 100, 0, 1L << 30));
        MemoryPool pool = new MemoryPool(POOL_BYTES, 1 << 20, new SimpleMeterRegistry());

        try (IndexKit.Server tight = kit.server(pool);
                IndexKit.Server ample = kit.server()) {
            assertThat(indexReads(ample, task))
                    .as("reads of indexes when the copy files fit into memory")
                    .isGreaterThan(indexReads(tight, task));
        }
    }

    /** Checks that the search finds the trace, and counts its reads of index files. */
    private static long indexReads(IndexKit.Server server, SearchTask task) throws Exception {
        assertThat(server.frontend.search(FrontendKit.query(), task, unwanted()).traces())
                .hasSize(1);
        return server.reads.take().stream()
                .filter(key -> key.endsWith(BlockStore.SPAN_INDEX))
                .count();
    }

    /** Their failed traces make a copy file of more than 1 MiB. */
    private TestSpans backgroundTraces() {
        TestSpans spans = new TestSpans();
        for (int trace = 0; trace < 1000; trace++) {
            long id = random.nextLong();
            boolean fails = trace % 15 == 0;
            byte[] body = new byte[fails ? 17_000 : 10_500];
            random.nextBytes(body);
            spans.begin(id, 1, 0)
                    .name("order")
                    .time(START + 1, 1)
                    .status(fails ? 2 : 0, "")
                    .attribute("body", Base64.getEncoder().encodeToString(body))
                    .end();
            for (int child = 2; child <= 20; child++) {
                spans.begin(id, child, 1).name("step").time(START + 1, 1).end();
            }
        }
        return spans;
    }
}
