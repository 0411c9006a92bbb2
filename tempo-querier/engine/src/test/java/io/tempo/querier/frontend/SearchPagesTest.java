package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Golden;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.testing.TestSpans;
import io.tempo.querier.job.SearchTask;

import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/**
 * Pages over untidy traces: fragments are seconds or days apart, stored twice, outside the time
 * range, or do not match, and many start at the same time.
 */
@Timeout(300)
final class SearchPagesTest {

    private static final long SECOND = 1_000_000_000L;
    private static final long DAY = 86_400 * SECOND;
    private static final long START = Golden.START_SECONDS * SECOND;
    private static final int DAYS = 4;
    private static final int BLOCKS_PER_DAY = 2;

    private final IndexKit kit = new IndexKit();
    private final Set<TraceId> matching = new HashSet<>();

    @ParameterizedTest
    @CsvSource({
        "newest, 40, 1",
        "newest, 600, 50",
        "duration, 40, 1",
        "duration, 600, 50",
        "duration, 600, 300",
        "random, 40, 1",
        "random, 600, 50"
    })
    @FullSuite
    void everyTraceIsOnOnePage(String order, int traces, int limit) throws Exception {
        store(traces, new Random(Seeds.ofRun() + limit));
        try (IndexKit.Server server = kit.server()) {
            assertThat(allOf(page -> ask(server, order, limit, page))).hasSameSizeAs(matching);
        }
    }

    /** With no more split traces than a token remembers. */
    @ParameterizedTest
    @CsvSource({"newest, 150, 10", "duration, 240, 20", "random, 150, 10"})
    void alsoWhileBlocksAreMerged(String order, int traces, int limit) throws Exception {
        Random random = new Random(Seeds.ofRun() + limit);
        store(traces, random);
        allOf(page -> {
            try (IndexKit.Server server = kit.server()) {
                SearchAnswer answer = ask(server, order, limit, page);
                if (kit.live.size() > 1 && random.nextBoolean()) {
                    Collections.shuffle(kit.live, random);
                    kit.merge(List.copyOf(kit.live.subList(0, 2)), null);
                }
                return answer;
            }
        });
    }

    private interface Pages {
        SearchAnswer get(SearchPage page) throws Exception;
    }

    /** The traces of all pages, checked for repeated and missing ones. */
    private List<TraceId> allOf(Pages pages) throws Exception {
        List<TraceId> found = new ArrayList<>();
        Set<SearchPage> asked = new HashSet<>();
        Optional<SearchPage> page = Optional.of(SearchPage.FIRST);
        while (page.isPresent()) {
            assertThat(asked.add(page.get())).as("each page moves on").isTrue();
            assertThat(page.get().shown()).hasSizeLessThanOrEqualTo(SearchPage.MAX_SHOWN);
            SearchAnswer answer = pages.get(page.get());
            answer.traces().stream().map(TraceMatch::traceId).forEach(found::add);
            page = answer.next();
        }
        assertThat(found).doesNotHaveDuplicates();
        // A merge can make a trace match whose matching fragment was outside the range.
        assertThat(found).containsAll(matching);
        return found;
    }

    private static SearchAnswer ask(
            IndexKit.Server server, String order, int limit, SearchPage page)
            throws InterruptedException {
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(
                                "{ name = \"wanted\" } with (order=\"" + order + "\")"),
                        new SearchTask.Limits(START + DAY, START + DAYS * DAY, limit, 3, 1L << 40));
        SearchAnswer answer =
                server.frontend.search(
                        FrontendKit.query(), task, page, PartialResultListener.unwanted());
        assertThat(answer.traces()).hasSizeLessThanOrEqualTo(limit);
        return answer;
    }

    /** Each trace begins with its root. The first day is outside the range of the search. */
    private void store(int traces, Random random) throws IOException {
        List<TestSpans> blocks = new ArrayList<>();
        while (blocks.size() < DAYS * BLOCKS_PER_DAY) {
            blocks.add(new TestSpans());
        }
        for (int trace = 1; trace <= traces; trace++) {
            int day = random.nextInt(DAYS);
            long offset = 10 * SECOND * random.nextInt(30);
            for (int span = 1, spans = 1 + random.nextInt(4); span <= spans; span++) {
                boolean isWanted = random.nextInt(3) > 0;
                long duration = random.nextInt(20) * SECOND;
                for (int copies = random.nextInt(8) == 0 ? 2 : 1; copies > 0; copies--) {
                    blocks.get(day * BLOCKS_PER_DAY + random.nextInt(BLOCKS_PER_DAY))
                            .begin(trace, span, span == 1 ? 0 : 1)
                            .name(isWanted ? "wanted" : "other")
                            .time(START + day * DAY + offset, duration)
                            .end();
                }
                if (isWanted && day > 0) {
                    matching.add(new TraceId(0, trace));
                }
                day = random.nextBoolean() ? day : random.nextInt(day, DAYS);
                offset += 10 * SECOND * random.nextInt(30);
            }
        }
        for (TestSpans block : blocks) {
            BlockMeta meta =
                    kit.write(
                            block.columns(),
                            TestBlocks.withRowGroupBytes(kit.spec(BlockVersion.VPARQUET5), 20_000));
            if (random.nextInt(4) > 0) {
                kit.index(meta, IndexKit.MEMORY_BYTES);
            }
        }
        kit.publish();
    }
}
