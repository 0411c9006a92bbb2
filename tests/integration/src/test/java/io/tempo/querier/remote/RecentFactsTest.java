package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.Ownerships;
import io.tempo.livestore.SteppedLiveStore;
import io.tempo.querier.PartitionJobRunner;
import io.tempo.querier.ScanScheduler;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.diagnosis.requests.RequestReport;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.facts.job.FactTask;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.queue.LocalWorkers;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;

/** The diagnosis in microservices mode, where spans arrive between any two jobs of a query. */
@FullSuite
class RecentFactsTest implements RecentPartitions, JobRunner {
    private static final Instant NOW = FrontendKit.CLOCK.instant();
    private static final DiagnosisFilter RANGE =
            DiagnosisFilter.of("", NOW.getEpochSecond() - 300, NOW.getEpochSecond());
    private static final int FIRST_TRACES = 1_000;

    private final List<SteppedLiveStore> partitions = new ArrayList<>();
    private final ScanScheduler scheduler = TestQueriers.scheduler();
    private long traces;
    private long summarizedSpans;
    private int jobs;

    @AfterEach
    void stop() {
        partitions.forEach(SteppedLiveStore::close);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 6})
    void aQuerySummarizesRecentSpansOnceAndSeesAllThatCameBeforeIt(int count, @TempDir Path folder)
            throws Exception {
        for (int partition = 0; partition < count; partition++) {
            Path volume = Files.createDirectory(folder.resolve("partition-" + partition));
            partitions.add(
                    new SteppedLiveStore(
                            volume, new MemoryObjectStore(FrontendKit.CLOCK), FrontendKit.CLOCK));
        }
        push(FIRST_TRACES);
        FrontendKit kit = FrontendKit.overPartitions(() -> Ownerships.withoutOwners(count));
        try (var _ = new LocalWorkers(kit.queue, TestQueriers.of(kit.store, this), 2, 2, 0);
                var _ = kit.queue) {
            for (int visit = 0; visit < 2; visit++) {
                long before = traces;
                summarizedSpans = 0;
                jobs = 0;

                RequestReport report =
                        kit.frontend.withSubqueries(
                                FrontendKit.query(),
                                queries -> {
                                    DiagnosisSession session =
                                            new DiagnosisSession(
                                                    queries, NOW, ReadBudget.DEFAULT, false);
                                    ErrorReportBuilder.report(session, RANGE, 10);
                                    ErrorReportBuilder.report(
                                            session, RANGE.withQuery("{ name = `GET /` }"), 10);
                                    return RequestCounter.count(session, RANGE, 10);
                                });

                assertThat(jobs).isGreaterThanOrEqualTo(6 * count);
                assertThat(report.requests()).isBetween(before, traces);
                // A job that is held up in transit can ask for a later view, and so for new rows.
                assertThat(summarizedSpans).isBetween(2 * before, 2 * (2 * traces));
            }
        }
    }

    /** Sends traces of two spans to each partition. One in ten fails. */
    private void push(int each) throws IngestBackpressureException {
        long start = Duration.ofSeconds(NOW.getEpochSecond() - 10).toNanos();
        for (SteppedLiveStore partition : partitions) {
            ScopeSpans.Builder spans = ScopeSpans.newBuilder();
            for (int i = 0; i < each; i++) {
                Status.StatusCode code =
                        ++traces % 10 == 0
                                ? Status.StatusCode.STATUS_CODE_ERROR
                                : Status.StatusCode.STATUS_CODE_UNSET;
                Span root =
                        Span.newBuilder()
                                .setTraceId(bytes(1).concat(bytes(traces)))
                                .setSpanId(bytes(1))
                                .setName("GET /")
                                .setStatus(Status.newBuilder().setCode(code))
                                .setStartTimeUnixNano(start)
                                .setEndTimeUnixNano(start + 1_000_000)
                                .build();
                spans.addSpans(root)
                        .addSpans(
                                root.toBuilder()
                                        .setName("query")
                                        .setSpanId(bytes(2))
                                        .setParentSpanId(bytes(1)));
            }
            partition.send(
                    TenantId.SINGLE_TENANT,
                    ResourceSpans.newBuilder().addScopeSpans(spans).build());
        }
    }

    private static ByteString bytes(long id) {
        return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(id).array());
    }

    @Override
    public synchronized JobResult run(Job job, JobControl control) {
        try {
            Job received = JobCodec.decode(JobCodec.encode(job));
            push(1);
            JobResult result =
                    new PartitionJobRunner(
                                    this,
                                    1,
                                    false,
                                    FrontendKit.CLOCK,
                                    scheduler,
                                    new SimpleMeterRegistry())
                            .run(received, control)
                            .result();
            if (job.task() instanceof FactTask) {
                jobs++;
                summarizedSpans += result.work().spans();
            }
            return result;
        } catch (NotOwnedException | IngestBackpressureException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public Opened open(TenantId tenant, int partition, Predicate<UUID> stored) {
        return new Opened(partitions.get(partition).recent().open(tenant), Duration.ZERO);
    }

    @Override
    public int partitionCount() {
        return partitions.size();
    }
}
