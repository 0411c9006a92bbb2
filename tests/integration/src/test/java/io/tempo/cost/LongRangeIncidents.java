package io.tempo.cost;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockMeta;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.incident.IncidentReport;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.facts.plan.TestBudgets;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.IndexKit;
import io.tempo.querier.job.TraceColumns;
import io.tempo.simulation.Simulation;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Counts the work of the web UI's incident search over a long range. A {@link Scenario} has too few
 * blocks for that. Here 20 hours have 50 blocks, which count as large, and nine outages.
 */
final class LongRangeIncidents {

    private static final long START = 1_767_225_600;
    private static final int PARTITIONS = 5;
    private static final int PERIODS = 10;
    private static final int PERIOD_SECONDS = 7_200;
    private static final int HEALTHY_PERIODS = 2;
    private static final int OUTAGE_SECONDS = 600;

    /** An outage has this many errors of one kind in each block, and of another in only one. */
    private static final int ERRORS = 20;

    private final IndexKit kit = new IndexKit();
    private final Random random = new Random(7);

    private LongRangeIncidents() {}

    static void measure(Simulation simulation, Figures figures)
            throws IOException, InterruptedException {
        measure(simulation, figures, "long range", true);
        // As at a high rate, where so many blocks are too new for a day file.
        measure(simulation, figures, "no day files", false);
    }

    /** Searches with empty caches, and again after two more hours. Checks both results. */
    private static void measure(
            Simulation simulation, Figures figures, String name, boolean withDayFiles)
            throws IOException, InterruptedException {
        LongRangeIncidents range = new LongRangeIncidents();
        range.kit.resultCacheBytes = 32 << 20;
        for (int block = 0; block < PERIODS * PARTITIONS; block++) {
            range.write(block / PARTITIONS, block % PARTITIONS);
        }
        if (withDayFiles) {
            range.kit.indexAll();
        } else {
            for (BlockMeta block : range.kit.live) {
                BlockWork.index(range.kit, block);
            }
            range.kit.publish();
        }
        BlockWork work = new BlockWork(range.kit, figures);

        try (IndexKit.Server server = range.kit.server()) {
            // The newest come first. Without any one of its errors, an outage would be 20 short.
            assertThat(affected(search(server, 0, PERIODS)))
                    .containsExactly(100L, 40L, 120L, 120L, 120L, 120L, 120L, 120L, 120L);
            work.record(name + ", incidents, first", server);

            for (int partition = 0; partition < PARTITIONS; partition++) {
                BlockWork.index(range.kit, range.write(PERIODS, partition));
            }
            range.kit.publish();
            server.poll();
            // Until its cached index catalog expires, the server would scan the new blocks.
            simulation.advance(Duration.ofMinutes(1));
            assertThat(affected(search(server, 60, PERIODS + 1)))
                    .containsExactly(120L, 100L, 40L, 120L, 120L, 120L, 120L, 120L, 120L, 120L);
            work.record(name + ", incidents, after new blocks", server);
        }
    }

    /** The affected requests of each incident, rounded to tens. */
    private static List<Long> affected(IncidentReport report) {
        return report.incidents().stream()
                .map(one -> Math.round(one.impact().requests() / 10.0) * 10)
                .toList();
    }

    private static IncidentReport search(IndexKit.Server server, long fromSecond, long periods)
            throws InterruptedException {
        long end = START + periods * PERIOD_SECONDS - 1;
        return server.frontend.withSubqueries(
                FrontendKit.query(),
                queries -> {
                    DiagnosisSession session =
                            new DiagnosisSession(
                                    queries,
                                    Instant.ofEpochSecond(end + 600),
                                    TestBudgets.of(1_000, 10_000, 2_000),
                                    false);
                    return IncidentFinder.findQuickly(
                            session, DiagnosisFilter.of("", START + fromSecond, end), Set.of());
                });
    }

    private BlockMeta write(int period, int partition) throws IOException {
        TracesData.Builder block = TracesData.newBuilder();
        ResourceSpans.Builder resource = block.addResourceSpansBuilder();
        resource.getResourceBuilder()
                .addAttributesBuilder()
                .setKey("service.name")
                .getValueBuilder()
                .setStringValue("web");
        var spans = resource.addScopeSpansBuilder();
        long start = START + (long) period * PERIOD_SECONDS;
        for (int second = 10 * partition; second < PERIOD_SECONDS; second += 10 * PARTITIONS) {
            spans.addSpans(request(start + second, ""));
        }
        for (int i = 0; period >= HEALTHY_PERIODS && i < ERRORS; i++) {
            long second =
                    start + PERIOD_SECONDS / 2 + (long) i * OUTAGE_SECONDS / ERRORS + partition;
            if (partition == period % PARTITIONS) {
                spans.addSpans(request(second, "disk full"));
                if (period == PERIODS - 1) {
                    // This block has the most of the other error, but none during the outage.
                    second -= PERIOD_SECONDS / 3;
                    spans.addSpans(request(second, "connection refused"));
                }
            }
            spans.addSpans(request(second, "connection refused"));
        }
        return kit.write(TraceColumns.of(block.build()));
    }

    private Span.Builder request(long second, String error) {
        Span.Builder span = Span.newBuilder().setTraceId(id().concat(id())).setSpanId(id());
        span.setName("GET /orders").setKind(Span.SpanKind.SPAN_KIND_SERVER);
        span.setStartTimeUnixNano(second * 1_000_000_000);
        span.setEndTimeUnixNano(second * 1_000_000_000 + 20_000_000);
        if (!error.isEmpty()) {
            span.getStatusBuilder().setCode(Status.StatusCode.STATUS_CODE_ERROR).setMessage(error);
        }
        return span;
    }

    private ByteString id() {
        return ByteString.copyFrom(Longs.toByteArray(random.nextLong()));
    }
}
