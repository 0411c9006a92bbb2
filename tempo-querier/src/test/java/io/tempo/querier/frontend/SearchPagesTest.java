package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.testing.Golden;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.TestSpans;
import io.tempo.querier.Querier;

import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;

/** Pages over traces that are split among blocks, and often start at the same time. */
@Timeout(120)
final class SearchPagesTest {

    private static final long SECOND = 1_000_000_000L;
    private static final int TRACES = 60;
    private static final int BLOCKS = 6;

    private record Span(int trace, int block, long startNanos, long durationNanos, String name) {}

    private final List<Span> spans = new ArrayList<>();

    @ParameterizedTest
    @CsvSource({
        "newest, 1, false",
        "newest, 7, false",
        "newest, 7, true",
        "newest, 60, false",
        "duration, 1, false",
        "duration, 7, false",
        "random, 7, true"
    })
    void everyTraceIsOnExactlyOnePage(String order, int limit, boolean compacts) throws Exception {
        Random random = new Random(Seeds.ofRun() + limit);
        FrontendKit kit =
                new FrontendKit(limit == 1 ? FrontendKit.SMALL_JOBS : "query_frontend: {}");
        kit.results.resize(1 << 24);
        for (int trace = 1; trace <= TRACES; trace++) {
            for (int part = random.nextInt(3); part >= 0; part--) {
                long start = (Golden.START_SECONDS + 10L * random.nextInt(30)) * SECOND;
                String name = part == 0 || random.nextBoolean() ? "wanted" : "other";
                spans.add(
                        new Span(
                                trace,
                                random.nextInt(BLOCKS),
                                start,
                                random.nextInt(20) * SECOND,
                                name));
            }
        }
        for (int block = 0; block < BLOCKS; block++) {
            store(kit, new UUID(4, block), block, block + 1);
        }
        String query = "{ name = \"wanted\" } with (order=\"" + order + "\")";
        List<TraceId> found = new ArrayList<>();
        try (var _ = new LocalWorkers(kit.queue, new Querier(kit.store), 2)) {
            Optional<SearchPage> page = Optional.of(SearchPage.FIRST);
            for (int number = 1; page.isPresent(); number++) {
                assertThat(number).isLessThanOrEqualTo(TRACES / limit + 3);
                SearchAnswer answer =
                        kit.frontend.search(
                                FrontendKit.query(),
                                FrontendKit.search(query, limit),
                                page.get(),
                                PartialAnswers.unwanted());
                assertThat(answer.traces()).hasSizeLessThanOrEqualTo(limit);
                answer.traces().stream().map(TraceMatch::traceId).forEach(found::add);
                page = answer.next();
                if (compacts && number == 2) {
                    compact(kit);
                }
            }
        }
        assertThat(found)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.rangeClosed(1, TRACES).mapToObj(t -> new TraceId(0, t)).toList());
    }

    private void compact(FrontendKit kit) throws IOException {
        store(kit, new UUID(5, 0), 0, BLOCKS);
        List<UUID> inputs = IntStream.range(0, BLOCKS).mapToObj(b -> new UUID(4, b)).toList();
        kit.blocks.update(TenantId.SINGLE_TENANT, List.of(), inputs, List.of(), List.of());
    }

    private void store(FrontendKit kit, UUID id, int fromBlock, int toBlock) throws IOException {
        TestSpans columns = new TestSpans();
        for (int i = 0; i < spans.size(); i++) {
            Span span = spans.get(i);
            if (span.block >= fromBlock && span.block < toBlock) {
                columns.begin(span.trace, i + 1, 0)
                        .name(span.name)
                        .time(span.startNanos, span.durationNanos)
                        .end();
            }
        }
        kit.store(id, columns.columns());
    }
}
