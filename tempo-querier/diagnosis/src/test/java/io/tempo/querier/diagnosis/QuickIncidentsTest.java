package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;

import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.changes.AttributeComparisonPlan;
import io.tempo.querier.diagnosis.changes.ChangeAnalyzer;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.incident.IncidentReport;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.facts.ListOrphans;
import io.tempo.querier.facts.SampleCallTrees;
import io.tempo.querier.facts.job.FactTask;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.plan.TestBudgets;
import io.tempo.querier.job.Task;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** What the pages Search and Changes ask for first: its work, and what it leaves out. */
class QuickIncidentsTest {

    private static final long START = 36_000;
    private static final int MINUTES = 12;
    private static final DiagnosisFilter PAGE =
            DiagnosisFilter.of("", START, START + 60 * MINUTES - 1);
    private static final Instant NOW = Instant.ofEpochSecond(PAGE.endSeconds() + 1);
    private static final Set<IncidentFinder.Detail> CHANGES = Set.of(IncidentFinder.Detail.CHANGES);

    /** Baselines have at most 300 traces, and samples of series at least 24. */
    private static final ReadBudget BUSY = TestBudgets.of(24_000, 10_000, 2_000);

    /** The jobs of one round share their task. */
    private final Set<Task<?>> rounds = Collections.synchronizedSet(Sets.newIdentityHashSet());

    /**
     * A hundred orders a minute, in two blocks. Half fail in the given minutes, all in one zone.
     */
    private SpanSource orders(int firstFailing, int lastFailing) {
        Random random = new Random(1);
        SpanSource source = new SpanSource().withRandomIds(random).within(BUSY);
        for (int minute = 0; minute < MINUTES; minute++) {
            boolean fails = minute >= firstFailing && minute <= lastFailing;
            source.add(START + 60L * minute, 50, order("zone-0", fails ? "sold out" : ""))
                    .add(START + 60L * minute, 50, order("zone-1", ""));
        }
        return source.inBlocks(_ -> random.nextInt(8) == 0 ? 1 : 0)
                .onJob(job -> rounds.add(job.task()));
    }

    private static Call order(String zone, String error) {
        String passedOn = error.isEmpty() ? "" : "500";
        Call stock = server("stock", 1).named("check").failing(error).with("zone", zone);
        return server("web", 1, client("web", 1, stock).failing(passedOn)).failing(passedOn);
    }

    private static IncidentReport quick(DiagnosisSession session, DiagnosisFilter filter)
            throws InterruptedException {
        return IncidentFinder.findQuickly(session, filter, CHANGES);
    }

    private long joins() {
        return rounds.stream()
                .filter(one -> one instanceof FactTask rows && rows.query() instanceof ListOrphans)
                .count();
    }

    @Test
    void thePageChangesTakesOneJoin() throws Exception {
        SpanSource source = orders(9, MINUTES);

        IncidentReport quick =
                source.ask(
                        NOW,
                        session -> {
                            RequestCounter.count(session, PAGE, 10);
                            return quick(session, PAGE);
                        });

        assertThat(joins()).isOne();
        IncidentReport full =
                source.ask(NOW, session -> IncidentFinder.find(session, PAGE, CHANGES));
        assertThat(quick.incidents()).hasSize(1).isEqualTo(full.incidents());
        assertThat(quick.changes())
                .usingRecursiveComparison()
                .ignoringFields("findings.shared", "values", "attributePlan")
                .isEqualTo(full.changes());

        assertThat(quick.changes().attributePlan()).isNotEmpty();
        assertThat(full.changes().attributePlan()).isNull();
        assertThat(full.changes().values()).isNotEmpty();
        ChangeReport.Finding finding = full.changes().findings().getFirst();
        assertThat(finding.shared().getFirst().values().getFirst().value()).isEqualTo("zone-0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{ name = `check` }"})
    void theAttributesOfAComparisonAreReadWithoutRepeatingIt(String query) throws Exception {
        SpanSource source = orders(9, MINUTES);
        DiagnosisFilter current = DiagnosisFilter.of(query, START + 540, PAGE.endSeconds());
        DiagnosisFilter baseline = DiagnosisFilter.of(query, START, START + 539);
        String plan =
                source.ask(
                                NOW,
                                session ->
                                        ChangeAnalyzer.between(session, current, baseline)
                                                .quickReport())
                        .attributePlan();
        rounds.clear();

        AttributeComparisonPlan.Report read =
                source.ask(
                        NOW,
                        session ->
                                AttributeComparisonPlan.parse(plan)
                                        .read(session, current, baseline));

        assertThat(rounds)
                .noneMatch(one ->
                        one instanceof FactTask rows && rows.query() instanceof SampleCallTrees);
        if (query.isEmpty()) {
            assertThat(joins()).isZero();
        }
        ErrorImpact.Value zone = read.shared().getFirst().getFirst().values().getFirst();
        assertThat(List.of(zone.value(), zone.share(), zone.othersShare()))
                .isEqualTo(List.of("zone-0", 1.0, 0.0));
        ChangeReport full =
                source.ask(
                        NOW,
                        session ->
                                ChangeAnalyzer.between(session, current, baseline)
                                        .report(false, true));
        assertThat(read.shared().getFirst()).isEqualTo(full.findings().getFirst().shared());
        assertThat(read.values()).isNotEmpty().isEqualTo(full.values());

        // The traces may have expired since.
        DiagnosisFilter later = current.during(START + 90_000, START + 90_060);
        assertThat(
                        source.ask(
                                        NOW,
                                        session ->
                                                AttributeComparisonPlan.parse(plan)
                                                        .read(session, later, later))
                                .shared())
                .allMatch(List::isEmpty);
    }

    @Test
    void aSampleIsNotUsedToDecideWhetherAnEarlierSilenceConcernsTheFilter() throws Exception {
        SpanSource source = orders(9, MINUTES);
        for (int minute = 0; minute < MINUTES; minute++) {
            if (minute != 5 && minute != 6) {
                source.add(START + 60L * minute, 120, server("mail", 1));
            }
        }
        source.add(START + 250, 1, server("mail", 1).with("zone", "zone-1"));
        DiagnosisFilter late =
                DiagnosisFilter.of("{ span.zone != nil }", START + 480, PAGE.endSeconds());

        IncidentReport quick =
                source.ask(NOW, session -> IncidentFinder.findQuickly(session, late, Set.of()));

        // The baseline begins after the silence.
        assertThat(quick.incidents())
                .singleElement()
                .extracting(one -> one.compared().baselineStart())
                .isEqualTo(START + 430);
    }

    @Test
    void thePageSearchAddsNoJoinForItsIncidents() throws Exception {
        orders(9, MINUTES)
                .ask(
                        NOW,
                        session -> {
                            RequestCounter.count(session, PAGE, 10);
                            return IncidentFinder.findQuickly(session, PAGE, Set.of());
                        });

        assertThat(joins()).isOne();
    }

    @Test
    void aBusyBaselineIsShortenedUnlessAFilterMaySelectFewOfItsTraces() throws Exception {
        SpanSource source = orders(9, MINUTES);

        assertThat(baselineSeconds(source, PAGE)).isEqualTo(75);
        assertThat(baselineSeconds(source, PAGE.withQuery("{ name = `check` }"))).isEqualTo(1200);
        assertThat(baselineSeconds(source.within(ReadBudget.DEFAULT), PAGE)).isEqualTo(1200);
    }

    private static long baselineSeconds(SpanSource source, DiagnosisFilter filter)
            throws Exception {
        IncidentReport.Comparison times =
                source.ask(NOW, session -> IncidentFinder.find(session, filter, Set.of()))
                        .incidents()
                        .getFirst()
                        .compared();
        return times.baselineEnd() - times.baselineStart() + 1;
    }

    @Test
    void anEndedIncidentHasTheSameFiguresInEveryRange() throws Exception {
        SpanSource source = orders(5, 6);
        IncidentReport whole = source.ask(NOW, session -> quick(session, PAGE));
        DiagnosisFilter late = PAGE.during(START + 390, PAGE.endSeconds());

        IncidentReport cut = source.ask(NOW, session -> quick(session, late));
        assertThat(cut).isEqualTo(whole);
        assertThat(
                        source.ask(NOW, session -> IncidentFinder.find(session, late, Set.of()))
                                .incidents())
                .isEqualTo(whole.incidents())
                .singleElement()
                .extracting(Incident::time)
                .matches(time -> !time.ongoing());
    }

    @Test
    void aSearchInASampleOfTheFiltersTracesSaysSo() throws Exception {
        SpanSource source = orders(9, MINUTES);
        DiagnosisFilter broad = PAGE.withQuery("{ name = `check` }");

        IncidentReport quick = source.ask(NOW, session -> quick(session, broad));
        IncidentReport full =
                source.ask(NOW, session -> IncidentFinder.find(session, broad, Set.of()));

        assertThat(quick.warnings())
                .singleElement()
                .asString()
                .contains("a small one may be missing");
        assertThat(full.warnings()).isEmpty();
        assertThat(quick.incidents()).hasSize(1).isEqualTo(full.incidents());
    }

    @Test
    void anIncidentThatTheSampleShowsHasTheFiguresOfAllTraces() throws Exception {
        SpanSource source = new SpanSource().withRandomIds(new Random(1));
        for (int minute = 0; minute < MINUTES; minute++) {
            // The errors move from one zone to the other, so their total does not change.
            boolean hasMoved = minute >= 8;
            for (String zone : List.of("zone-0", "zone-1")) {
                boolean fails = zone.equals("zone-0") == hasMoved;
                source.add(START + 60L * minute, 40, order(zone, fails ? "sold out" : ""))
                        .add(START + 60L * minute, 60, order(zone, ""));
            }
        }
        source.inBlocks(_ -> 0).within(TestBudgets.of(400_000, 10_000, 2_000));
        DiagnosisFilter zone = PAGE.withQuery("{ span.zone = `zone-0` }");

        IncidentReport quick =
                source.ask(NOW, session -> IncidentFinder.findQuickly(session, zone, Set.of()));

        assertThat(quick.incidents()).hasSize(1);
        assertThat(quick.warnings()).isEmpty();
        assertThat(quick)
                .isEqualTo(
                        source.ask(NOW, session -> IncidentFinder.find(session, zone, Set.of())));
    }
}
