package io.tempo.cost;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.MutableClock;
import io.tempo.core.testing.Ownerships;
import io.tempo.livestore.SteppedLiveStore;
import io.tempo.querier.PartitionJobRunner;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.facts.job.FactTask;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.queue.LocalWorkers;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Counts the spans in memory that a live-store summarizes for a request in microservices mode. A
 * {@link Scenario} has too few spans to fill a slice. Here one partition gets a sixth of 10,000
 * spans a second.
 */
final class RecentSpans implements RecentPartitions, JobRunner {

    /** Each has two spans. */
    private static final int TRACES_PER_SECOND = 800;

    /** The query-frontend's clock stands after the last span. */
    private static final Instant START = FrontendKit.CLOCK.instant().minusSeconds(30);

    private final MutableClock clock = new MutableClock(START);
    private final AtomicLong summarized = new AtomicLong();
    private final SteppedLiveStore store;
    private final PartitionJobRunner reader;
    private final FrontendKit kit;
    private final Figures figures;
    private long traces;

    private RecentSpans(Path folder, Figures figures) throws IOException, InterruptedException {
        this.figures = figures;
        store = new SteppedLiveStore(folder, new MemoryObjectStore(clock), clock);
        reader =
                new PartitionJobRunner(
                        this, 1, false, clock, TestQueriers.scheduler(), new SimpleMeterRegistry());
        kit = FrontendKit.overPartitions(() -> Ownerships.withoutOwners(1));
    }

    static void measure(Path folder, Figures figures)
            throws IOException, InterruptedException, IngestBackpressureException {
        RecentSpans spans = new RecentSpans(folder, figures);
        JobRunner querier = TestQueriers.of(spans.kit.store, spans);
        // With one worker, no two jobs can race to summarize the same slice.
        try (var _ = spans.store;
                var _ = new LocalWorkers(spans.kit.queue, querier, 1, 1, 0);
                var _ = spans.kit.queue) {
            spans.receive(22);
            spans.countRequests("until now, first", 22);
            spans.receive(2);
            spans.countRequests("until now, 2 s later", 24);
            spans.receive(5);
            spans.countRequests("an earlier range", 8);
        }
    }

    private void receive(int seconds) throws IngestBackpressureException {
        for (int second = 0; second < seconds; second++) {
            long start = Duration.ofMillis(clock.millis() + 500).toNanos();
            ScopeSpans.Builder spans = ScopeSpans.newBuilder();
            for (int i = 0; i < TRACES_PER_SECOND; i++) {
                Span root =
                        Span.newBuilder()
                                .setTraceId(id(1).concat(id(++traces)))
                                .setSpanId(id(1))
                                .setName("GET /")
                                .setStartTimeUnixNano(start)
                                .setEndTimeUnixNano(start + 1_000_000)
                                .build();
                spans.addSpans(root)
                        .addSpans(root.toBuilder().setSpanId(id(2)).setParentSpanId(id(1)));
            }
            clock.advance(Duration.ofSeconds(1));
            store.send(
                    TenantId.SINGLE_TENANT,
                    ResourceSpans.newBuilder().addScopeSpans(spans).build());
        }
    }

    /** Asks for the requests of the first seconds, and checks their number. */
    private void countRequests(String name, long seconds) throws InterruptedException {
        long start = START.getEpochSecond();
        DiagnosisFilter range = DiagnosisFilter.of("", start, start + seconds - 1);
        long requests =
                kit.frontend.withSubqueries(
                        FrontendKit.query(),
                        queries -> {
                            DiagnosisSession session =
                                    new DiagnosisSession(
                                            queries, clock.instant(), ReadBudget.DEFAULT, false);
                            return RequestCounter.count(session, range, 10).requests();
                        });
        assertThat(requests).as(name).isEqualTo(seconds * TRACES_PER_SECOND);
        figures.put("recent spans, " + name, "summarizedSpans", summarized.getAndSet(0));
    }

    private static ByteString id(long number) {
        return ByteString.copyFrom(Longs.toByteArray(number));
    }

    @Override
    public JobResult run(Job job, JobControl control) {
        try {
            JobResult result = reader.run(job, control).result();
            if (job.task() instanceof FactTask) {
                summarized.addAndGet(result.work().spans());
            }
            return result;
        } catch (NotOwnedException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public Opened open(TenantId tenant, int partition, Predicate<UUID> stored) {
        return new Opened(store.recent().open(tenant), Duration.ZERO);
    }

    @Override
    public int partitionCount() {
        return 1;
    }
}
