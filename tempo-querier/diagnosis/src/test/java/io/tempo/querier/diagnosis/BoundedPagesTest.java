package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.LongRangeKit.END;
import static io.tempo.querier.diagnosis.LongRangeKit.START;
import static io.tempo.querier.frontend.PartialResultListener.unwanted;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.testing.TestBlocks;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.IndexKit;
import io.tempo.querier.frontend.SearchAnswer;
import io.tempo.querier.frontend.SearchPage;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.TraceColumns;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Pages with {@code scan_traces} over overlapping blocks, with split, late and tied traces. */
class BoundedPagesTest {

    private static final long SECOND = 1_000_000_000;
    private static final int BLOCKS = 12;
    private static final int TRACES = 240;

    private record Match(long id, long second) {}

    private final IndexKit kit = new IndexKit();
    private final List<Match> matches = new ArrayList<>();

    private void store(long seed) throws IOException {
        Random random = new Random(seed);
        TracesData.Builder[] blocks = new TracesData.Builder[BLOCKS];
        Arrays.setAll(blocks, _ -> TracesData.newBuilder());
        for (long id = 1; id <= TRACES; id++) {
            int offset = 3 * random.nextInt(20 * BLOCKS);
            int block = offset / 60 + (random.nextInt(20) == 0 ? 2 : 0);
            boolean isMatch = random.nextInt(4) == 0;
            int delay = random.nextInt(3) == 0 ? 60 : 0;
            add(blocks, block, span(id, 1, "root", offset));
            add(
                    blocks,
                    block + delay / 60,
                    span(id, 2, isMatch ? "wanted" : "other", offset + delay)
                            .setParentSpanId(bytes(1)));
            if (isMatch) {
                matches.add(new Match(id, offset));
            }
        }
        matches.sort(
                Comparator.comparingLong(Match::second).reversed().thenComparingLong(Match::id));
        for (TracesData.Builder block : blocks) {
            kit.write(
                    TraceColumns.of(block.build()),
                    TestBlocks.withRowGroupBytes(kit.spec(BlockVersion.VPARQUET5), 2_000));
        }
        kit.indexAll();
        kit.resultCacheBytes = seed % 2 * (32 << 20);
    }

    private static Span.Builder span(long trace, long id, String name, int offset) {
        return Span.newBuilder()
                .setTraceId(bytes(0).concat(bytes(trace)))
                .setSpanId(bytes(id))
                .setName(name)
                .setStartTimeUnixNano((START + offset) * SECOND)
                .setEndTimeUnixNano((START + offset) * SECOND + 1_000);
    }

    private static ByteString bytes(long value) {
        return ByteString.copyFrom(Longs.toByteArray(value));
    }

    private static void add(TracesData.Builder[] blocks, int block, Span.Builder span) {
        blocks[Math.min(block, BLOCKS - 1)]
                .addResourceSpansBuilder()
                .addScopeSpansBuilder()
                .addSpans(span);
    }

    @ParameterizedTest
    @CsvSource({
        "1, { name = `wanted` }",
        "2, { name = `wanted` }",
        "3, { name = `wanted` }",
        "4, { name = `root` } > { name = `wanted` }"
    })
    void allPagesHaveEachMatchOnceAndInOrder(long seed, String query) throws Exception {
        store(seed);
        try (IndexKit.Server server = kit.server()) {
            for (int limit : List.of(4, 7, 100)) {
                SearchTask task =
                        new SearchTask(
                                new SearchTask.Question.TraceQlQuery(
                                        query + " with (scan_traces=10)"),
                                new SearchTask.Limits(
                                        START * SECOND, END * SECOND, limit, 3, 1 << 30));
                List<Long> found = new ArrayList<>();
                for (var page = Optional.of(SearchPage.FIRST); page.isPresent(); ) {
                    SearchAnswer answer =
                            server.frontend.search(
                                    FrontendKit.query(), task, page.get(), unwanted());
                    answer.traces().forEach(trace -> found.add(trace.traceId().low()));
                    page = answer.next();
                    assertThat(answer.work().caveats().missing())
                            .hasSize(page.isPresent() && answer.traces().size() < limit ? 1 : 0);
                }
                assertThat(found)
                        .as("pages of %d", limit)
                        .containsExactlyElementsOf(matches.stream().map(Match::id).toList());
            }
        }
    }
}
