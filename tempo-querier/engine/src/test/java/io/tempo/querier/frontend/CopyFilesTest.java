package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.CutTraces.MINUTE;
import static io.tempo.querier.frontend.CutTraces.START;
import static io.tempo.querier.frontend.PartialResultListener.unwanted;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Bytes;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.copies.TraceCopiesPart;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.split.NeighbourBlocks;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;

/**
 * Split traces and those with errors are read from the trace copies in the indexes of their blocks.
 */
final class CopyFilesTest {

    private static final int TRACES = 12_000;
    private static final String FAILED = "{ status = error } | select(span.token, event.why)";
    private static final String HEAT_MAP =
            "{ nestedSetLeft = 1 || (nestedSetLeft = 2 && trace:rootName = `` && trace:rootService"
                    + " = ``) } | histogram_over_time(trace:duration) by (trace:outcome) with"
                    + " (exemplars=true";

    private static final List<String> EXCEPTIONS =
            List.of(
                    "{ event.exception.type != nil }",
                    "{ event.exception.type =~ `Type[02]` }",
                    "{ event:name = `exception` }");

    private final IndexKit kit = new IndexKit();

    /** Of two blocks, the second also has late spans for one trace in 100 of the first. */
    @BeforeEach
    void writeBlocks() throws IOException {
        Random random = new Random(1);
        List<TestSpans> blocks = List.of(new TestSpans(), new TestSpans());
        for (int trace = 0; trace < 2 * TRACES; trace++) {
            long id = random.nextLong();
            long root = random.nextLong();
            long start = START + 1 + trace * 20_000_000L;
            TestSpans out = blocks.get(trace / TRACES);
            out.begin(id, root, 0).name("order").time(start, random.nextInt(100)).end();
            for (int child = 0; child < 3; child++) {
                boolean isLate = child == 2 && trace % 100 == 0;
                TestSpans own = isLate ? blocks.getLast() : out;
                own.begin(id, random.nextLong(), root)
                        .name(isLate ? "mail" : "pay")
                        .time(start + (isLate ? MINUTE : 0), 0)
                        .attribute("token", new BigInteger(200, random).toString(32));
                if (child == 2 && trace % 150 == 0) {
                    own.status(2, "")
                            .event(
                                    0,
                                    "exception",
                                    Map.of(
                                            "why",
                                            "cause " + trace,
                                            "exception.type",
                                            "Type" + trace % 4));
                }
                own.end();
            }
        }
        for (TestSpans block : blocks) {
            kit.write(block.columns());
        }
    }

    private void index(Predicate<TraceId> knownAsSplit) throws IOException {
        for (BlockMeta block : kit.live) {
            TraceIds split =
                    NeighbourBlocks.sharedTraces(
                            kit.indexes.blocks(),
                            block,
                            NeighbourBlocks.of(block, kit.live),
                            TRACES);
            assertThat(split.size()).isEqualTo(TRACES / 100);
            kit.indexes.writeBlockIndex(
                    block,
                    Optional.of(new TraceCopiesPart(split.filter(knownAsSplit))),
                    IndexKit.MEMORY_BYTES,
                    () -> false);
        }
        kit.publish();
    }

    @Test
    void copyFilesSpareTheReadsOfScatteredPages() throws Exception {
        kit.indexAll();
        long joined = heatMap("").work().work().bytes();
        long searched = search(FAILED).work().work().bytes();

        index(_ -> true);

        assertThat(heatMap("").work().work().bytes()).isLessThan(joined / 5);
        assertThat(search(FAILED).work().work().bytes()).isLessThan(searched / 5);
        assertAnswersOfAScan();
    }

    @Test
    void exceptionsAreReadFromTheCopyFiles() throws Exception {
        index(_ -> true);

        for (String query : EXCEPTIONS) {
            SearchAnswer answer = search(query);
            assertThat(answer.work().work().steps())
                    .as(query)
                    .containsOnlyKeys("narrowed by exceptions, read from the trace copies");
            assertThat(answer.traces())
                    .hasSize(2 * TRACES / 150)
                    .isEqualTo(search(query + " with (index=false)").traces());
        }
    }

    @Test
    void splitTracesThatACopyFileLacksAreReadFromTheBlock() throws Exception {
        index(id -> id.low() % 2 == 0);

        assertAnswersOfAScan();
    }

    @Test
    void aDamagedCopyFileChangesNoAnswer() throws Exception {
        index(_ -> true);
        for (BlockMeta block : kit.live) {
            String key = BlockStore.key(IndexKit.TENANT, block.blockId(), BlockStore.SPAN_INDEX);
            byte[] index = kit.objects.get(key);
            index[Bytes.indexOf(index, "PAR1".getBytes(UTF_8)) + 100] ^= 1;
            kit.objects.put(key, index);
        }

        assertAnswersOfAScan();
        assertThat(kit.indexes.survey(IndexKit.TENANT).entries()).isEmpty();
    }

    private void assertAnswersOfAScan() throws InterruptedException {
        MetricsAnswer heatMap = heatMap("");
        assertThat(
                        heatMap.series().stream()
                                .flatMapToDouble(one -> Arrays.stream(one.values()))
                                .sum())
                .isEqualTo(2.0 * TRACES);
        assertThat(NewBlocksTest.values(heatMap))
                .isEqualTo(NewBlocksTest.values(heatMap(", index=false")));
        for (String query :
                List.of(
                        FAILED,
                        "{ name = `order` } > " + FAILED,
                        "{ name = `order` } > " + EXCEPTIONS.getFirst())) {
            assertThat(search(query).traces())
                    .hasSize(2 * TRACES / 150)
                    .isEqualTo(search(query + " with (index=false)").traces());
        }
    }

    private MetricsAnswer heatMap(String hints) throws InterruptedException {
        MetricsRequest request =
                new MetricsRequest(
                        TimeAxis.range(START, START + 10 * MINUTE, 5 * MINUTE), false, 0, 1L << 30);
        try (IndexKit.Server server = kit.server()) {
            return server.frontend.metrics(
                    FrontendKit.query(),
                    new SeriesTask(HEAT_MAP + hints + ")", request),
                    0,
                    unwanted());
        }
    }

    private SearchAnswer search(String query) throws InterruptedException {
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(query),
                        new SearchTask.Limits(START, START + 10 * MINUTE, 1000, 0, 1L << 30));
        try (IndexKit.Server server = kit.server()) {
            return server.frontend.search(FrontendKit.query(), task, unwanted());
        }
    }
}
