package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.SpanColumns;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.incident.IncidentReport;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;
import io.tempo.querier.diagnosis.incident.Severity;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.facts.CountRoutes;
import io.tempo.querier.facts.CountTraces;
import io.tempo.querier.facts.job.FactTask;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.frontend.FixedView;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.IndexKit;
import io.tempo.querier.remote.MemoryPart;
import io.tempo.querier.sources.RecentSource;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/** The work that searches for incidents share, and when they must not. */
class SharedIncidentsTest {
    private static final long START = 36_000;
    private static final int MINUTES = 12;
    private static final DiagnosisFilter RANGE =
            DiagnosisFilter.of("", START, START + 60 * MINUTES - 5);
    private static final Instant NOW = Instant.ofEpochSecond(RANGE.endSeconds() + 1);

    private final IndexKit kit = new IndexKit();
    private final AtomicInteger detections = new AtomicInteger();
    private final AtomicInteger counts = new AtomicInteger();
    private IndexKit.Server server;

    @AfterEach
    void stop() {
        server.close();
    }

    /** Requests to some services, which fail with a message in the last four minutes. */
    private static SpanColumns requests(String message, String... services) {
        SpanSource source = new SpanSource();
        for (int minute = 0; minute < MINUTES; minute++) {
            for (String service : services) {
                source.add(
                        START + 60L * minute,
                        30,
                        server(service, 1).failing(minute < 8 ? "" : message));
            }
        }
        return source.columns();
    }

    /** With one source, each detection and each count of errors takes one job. */
    private void start() {
        kit.onJob(job -> {
            if (job.task() instanceof FactTask task) {
                if (task.query() instanceof CountRoutes routes
                        && routes.selectedTraces().filter().isEmpty()
                        && routes.stepSeconds() == 10) {
                    detections.incrementAndGet();
                } else if (task.query() instanceof CountTraces) {
                    counts.incrementAndGet();
                }
            }
        });
        server = kit.server();
    }

    private <T> T ask(String tenant, boolean isShared, SpanSource.Question<T> question)
            throws InterruptedException {
        return server.frontend.withSubqueries(
                FrontendKit.query(tenant, new AtomicBoolean(), Duration.ZERO),
                queries ->
                        question.of(
                                new DiagnosisSession(queries, NOW, ReadBudget.DEFAULT, isShared)));
    }

    private List<Incident> page(DiagnosisFilter filter) throws InterruptedException {
        return ask(
                        IndexKit.TENANT.value(),
                        true,
                        session -> IncidentFinder.findQuickly(session, filter, Set.of()))
                .incidents();
    }

    @Test
    void pagesWithOtherFiltersAndNearlyTheSameTimeDetectOnce() throws Exception {
        kit.write(requests("sold out", "cart", "stock"));
        start();

        assertThat(page(RANGE)).hasSize(2);
        assertThat(page(RANGE.withQuery("{ resource.service.name = `cart` }")))
                .extracting(Incident::service)
                .containsExactly("cart");
        assertThat(page(RANGE.during(START + 1, RANGE.endSeconds() + 1))).hasSize(2);
        assertThat(detections).hasValue(1);

        assertThat(page(RANGE.during(START, START + 60))).isEmpty();
        assertThat(detections).hasValue(2);
    }

    @Test
    void anotherTenantSeesNoIncident() throws Exception {
        kit.write(requests("sold out", "cart"));
        start();
        assertThat(page(RANGE)).hasSize(1);

        IncidentReport ofOther =
                ask("other", true, session -> IncidentFinder.findQuickly(session, RANGE, Set.of()));
        assertThat(ofOther.incidents()).isEmpty();
    }

    @Test
    void aRewrittenBlockIsSearchedAgainAndARemovedOneLeavesNothing() throws Exception {
        BlockMeta healthy = kit.write(requests("", "cart"));
        start();
        assertThat(page(RANGE)).isEmpty();

        kit.live.remove(healthy);
        kit.write(requests("sold out", "cart"));
        server.poll();
        assertThat(page(RANGE)).hasSize(1);
        server.own.retainCached((_, _) -> true);
        page(RANGE);
        assertThat(detections).hasValue(2);

        server.own.retainCached((_, _) -> false);
        page(RANGE);
        assertThat(detections).hasValue(3);
    }

    @Test
    void alertsSeeNewSpansAtOnce() throws Exception {
        UUID id = new UUID(2, 2);
        AtomicReference<SpanColumns> recent = new AtomicReference<>(requests("", "cart"));
        kit.recent =
                new RecentSource.InProcess(_ ->
                        new FixedView(
                                Set.of(id), List.of(new MemoryPart(id, recent.get())), () -> {}));
        start();
        SpanSource.Question<Integer> alerts =
                session -> IncidentFinder.states(session, RANGE, Severity.MINOR).size();
        assertThat(ask(IndexKit.TENANT.value(), false, alerts)).isZero();
        assertThat(page(RANGE)).isEmpty();

        recent.set(requests("sold out", "cart"));

        assertThat(ask(IndexKit.TENANT.value(), false, alerts)).isOne();
    }

    @Test
    void incidentsOfTheSameTimeCountErrorsOnce() throws Exception {
        kit.write(requests("sold out", "cart", "stock", "search"));
        start();

        assertThat(page(RANGE))
                .hasSize(3)
                .allSatisfy(one -> assertThat(one.description().harm()).startsWith("118 requests"));
        assertThat(counts).hasValue(1);
    }
}
