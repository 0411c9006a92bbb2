package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.memory.MemoryRefusedException;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentView;
import io.tempo.core.recent.SegmentSlice;
import io.tempo.core.testing.TestSpans;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.frontend.queue.LocalWorkers;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.remote.MemoryPart;
import io.tempo.querier.sources.RecentSource;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Queries whose recent spans leave memory before they are read. */
@Timeout(300)
final class ExpiredSpansTest {

    private static final SpanColumns RECENT = FrontendKit.section(0);

    private final AtomicInteger opened = new AtomicInteger();
    private final AtomicInteger closed = new AtomicInteger();

    @Test
    void theQueryIsRefusedAndItsRetryCountsEachSpanOnce() throws Exception {
        assertThatThrownBy(() -> count(1)).isInstanceOf(MemoryRefusedException.class);

        MetricsAnswer answer = count(1);

        assertThat(answer.work().caveats().missing()).isEmpty();
        assertThat(spans(answer)).isEqualTo(FrontendKit.SPANS);
    }

    @Test
    void aPartThatArrivesAfterTheSplitTracesWereFoundIsNoTraceOfItsOwn() throws Exception {
        long time = FrontendKit.CLOCK.instant().minusSeconds(1).toEpochMilli() * 1_000_000;
        TestSpans stored = new TestSpans();
        stored.begin(1, 1, 0).name("parent").time(time, 1).end();
        TestSpans segment = new TestSpans();
        segment.begin(2, 1, 0).name("child").time(time, 1).end();
        MemoryPart before = new MemoryPart(new UUID(3, 2), segment.columns());
        TestSpans grown = new TestSpans();
        grown.begin(2, 1, 0).name("child").time(time, 1).end();
        grown.begin(1, 2, 1).name("child").time(time, 1).end();
        MemoryPart after = new MemoryPart(before.blockId(), grown.columns());
        AtomicBoolean evicted = new AtomicBoolean();
        LivePart part = new Growing(before, after, evicted);
        RecentView view = new FixedView(Set.of(part.blockId()), List.of(part), () -> {});
        FrontendKit kit = new FrontendKit(new RecentSource.InProcess(_ -> view), 1L << 30);
        kit.store(new UUID(3, 1), stored.columns());
        JobRunner querier =
                (job, control) -> {
                    evicted.compareAndSet(false, job.task() instanceof SearchTask);
                    return TestQueriers.of(kit.store).run(job, control);
                };

        try (var _ = new LocalWorkers(kit.queue, querier, 2, 2, 0);
                JobQueue _ = kit.queue) {
            SearchTask orphans =
                    FrontendKit.search("{ name = \"parent\" } !> { name = \"child\" }", 10);
            assertThat(
                            kit.frontend
                                    .search(
                                            FrontendKit.query(),
                                            orphans,
                                            PartialResultListener.unwanted())
                                    .traces())
                    .extracting(trace -> trace.traceId().low())
                    .containsExactly(2L);
        }
    }

    /** A segment that has got more spans by the time it is evicted. */
    private record Growing(LivePart before, LivePart after, AtomicBoolean evicted)
            implements LivePart {
        @Override
        public RecentPart readable() {
            return evicted.get() ? after : before;
        }

        @Override
        public Optional<TraceIds> evictedTraces() {
            return Optional.of(TraceIds.of(List.of(before.table().traceId(0))))
                    .filter(_ -> evicted.get());
        }

        @Override
        public UUID blockId() {
            return before.blockId();
        }

        @Override
        public long startNanos() {
            return before.startNanos();
        }

        @Override
        public long endNanos() {
            return before.endNanos();
        }

        @Override
        public int traceCount() {
            return before.traceCount();
        }

        @Override
        public int spanCount() {
            return before.spanCount();
        }

        @Override
        public TraceTable table() {
            return before.table();
        }

        @Override
        public List<SegmentSlice> slices() {
            throw new UnsupportedOperationException("no test asks this part for rows");
        }

        @Override
        public boolean contains(TraceId id) {
            return before.contains(id);
        }

        @Override
        public SpanColumns find(TraceId id) {
            return before.find(id);
        }
    }

    /** Counts the spans of stored blocks, and of one in memory that expires in the first views. */
    private MetricsAnswer count(int expiringViews) throws Exception {
        RecentSource recent =
                new RecentSource.InProcess(_ -> view(opened.incrementAndGet() <= expiringViews));
        FrontendKit kit = new FrontendKit(recent, 1L << 30);
        for (int block = 1; block < FrontendKit.BLOCKS; block++) {
            kit.list(block);
        }
        try (var _ = new LocalWorkers(kit.queue, TestQueriers.of(kit.store), 2, 2, 0);
                JobQueue _ = kit.queue) {
            return kit.frontend.metrics(
                    FrontendKit.query(),
                    FrontendKit.series("{ } | count_over_time()"),
                    0,
                    PartialResultListener.unwanted());
        } finally {
            assertThat(closed).hasValue(opened.get());
            assertThat(kit.answers.used()).isZero();
        }
    }

    private static double spans(MetricsAnswer answer) {
        return Arrays.stream(answer.series().getFirst().values()).filter(v -> v > 0).sum();
    }

    private RecentView view(boolean expired) {
        LivePart part = new Part(FrontendKit.id(0), 0, Long.MAX_VALUE, expired);
        return new FixedView(Set.of(part.blockId()), List.of(part), closed::incrementAndGet);
    }

    private record Part(UUID blockId, long startNanos, long endNanos, boolean isExpired)
            implements LivePart {

        @Override
        public int traceCount() {
            return RECENT.traceCount;
        }

        @Override
        public int spanCount() {
            return RECENT.spanCount;
        }

        @Override
        public TraceTable table() {
            if (isExpired) {
                throw MemoryRefusedException.overloaded("the spans were evicted");
            }
            return new SpanTable(RECENT);
        }

        @Override
        public List<SegmentSlice> slices() {
            throw new UnsupportedOperationException("no test asks this part for rows");
        }

        @Override
        public boolean contains(TraceId id) {
            throw new UnsupportedOperationException();
        }

        @Override
        public SpanColumns find(TraceId id) {
            throw new UnsupportedOperationException();
        }
    }
}
