package io.tempo.querier.diagnosis.errors;

import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.tempo.core.testing.FullSuite;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.SpanSource;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.diagnosis.requests.RequestReport;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The diagnosis of a system with more errors or operations than a sample has traces. */
@FullSuite
class ThousandsOfErrorsTest {

    private static final long BEFORE = 1000;
    private static final long NOW = 1100;
    private static final DiagnosisFilter RANGE = DiagnosisFilter.of("", NOW - 1, NOW + 99);
    private static final DiagnosisFilter BASELINE = DiagnosisFilter.of("", BEFORE - 1, BEFORE + 98);

    @Test
    void ofThousandsOfErrorsThoseThatDoMostHarmComeFirst() throws Exception {
        SpanSource source = new SpanSource();
        for (long second : new long[] {BEFORE, NOW}) {
            source.add(second, 10_000, server("web", 1).with("plan", "free"));
            for (int job = 0; job < 3000; job++) {
                Call handled = server("job" + job, 1).failing("broken");
                source.add(second, 2, server("web", 1, handled).ok().with("plan", "free"));
            }
        }
        source.add(
                        NOW,
                        900,
                        server("web", 1, server("fraud", 1).failing("no model"))
                                .failing("no model")
                                .with("plan", "free"))
                .add(NOW, 1, server("mailer", 1).failing("no such address"))
                .inBlocks(one ->
                        one.getScopeSpans(0).getSpans(0).getStartTimeUnixNano() / 50_000_000_000L);

        ErrorReport errors = source.ask(traces -> ErrorReportBuilder.report(traces, RANGE, 10));

        assertThat(errors.groups().subList(0, 2))
                .extracting(ErrorReport.Group::service, ErrorReport.Group::failed)
                .containsExactly(tuple("fraud", 900L), tuple("mailer", 1L));
        assertThat(errors.groups().size() + errors.omittedGroups()).isEqualTo(3002);
        assertThat(errors.failedRequests()).isEqualTo(901);
        assertThat(errors.handledRequests()).isEqualTo(6000);
        assertThat(errors.estimated()).isFalse();

        DiagnosisFilter free =
                DiagnosisFilter.of(
                        "{ span.plan = `free` }", RANGE.startSeconds(), RANGE.endSeconds());
        RequestReport filtered = source.ask(traces -> RequestCounter.count(traces, free, 10));
        assertThat(filtered.requestsWithErrors()).isEqualTo(6900);

        ChangeReport changes =
                source.ask(traces -> SpanSource.changes(traces, RANGE, BASELINE, false));
        assertThat(changes.findings())
                .extracting(ChangeReport.Finding::service)
                .containsExactly("fraud");
        assertThat(changes.current().sample().traces()).isLessThan(4000);
    }

    @Test
    void anErrorThatHappenedOnceHasItsPlaceInTheList() throws Exception {
        SpanSource source = new SpanSource();
        for (int job = 0; job < 2600; job++) {
            Call handled = server("web", 1, server("job" + job, 1).failing("broken")).ok();
            source.add(BEFORE, job < 160 ? 101 : 1, handled.with("plan", "free"))
                    .add(NOW, job < 160 ? 101 : 1, handled.with("plan", "free"));
        }
        Call tax = server("web", 1, server("tax", 1).failing("no rate")).ok();
        source.add(NOW, 8000, server("web", 1).ok().with("plan", "paid"))
                .add(NOW, 1, server("mailer", 1).failing("no such address"))
                .add(NOW, 1, tax.with("plan", "paid"))
                .add(NOW, 30, server("web", 1, server("cache", 1).failing("evicted")).ok())
                .inBlocks(one ->
                        one.getScopeSpans(0).getSpans(0).getStartTimeUnixNano() / 100_000_000_000L);

        List<ErrorReport.Group> groups =
                source.ask(traces -> ErrorReportBuilder.report(traces, RANGE, 10)).groups();

        assertThat(groups.subList(0, 2))
                .extracting(
                        ErrorReport.Group::service,
                        ErrorReport.Group::requests,
                        ErrorReport.Group::trend)
                .containsExactly(tuple("cache", 30L, "new"), tuple("mailer", 1L, ""));
        Optional<ErrorImpact> impact =
                source.ask(traces ->
                        ErrorReportBuilder.impact(traces, RANGE, 10, groups.getFirst().id()));
        assertThat(impact).isPresent();
        DiagnosisFilter paid = RANGE.withQuery("{ span.plan = `paid` }");
        assertThat(source.ask(traces -> ErrorReportBuilder.report(traces, paid, 10)).groups())
                .extracting(ErrorReport.Group::service, ErrorReport.Group::requests)
                .containsExactly(tuple("tax", 1L));
    }

    @Test
    void failedCallsOfAQueryAreListedWhenNoneCanBeLookedUp() throws Exception {
        SpanSource source = new SpanSource().add(NOW, 20_000, request(server("stock", 1)));
        for (int job = 0; job < 130; job++) {
            Call call = Call.client("job" + job, 1).with("db.system", "mysql").failing("deadlock");
            Call failing = server("job" + job, 1, call).failing("deadlock");
            source.add(NOW, 20, failing.with("plan", "free"))
                    .add(NOW, 5, failing.with("plan", "paid"));
        }
        source.inBlocks(_ -> 0);
        DiagnosisFilter free = RANGE.withQuery("{ span.plan = `free` }");

        ErrorReport errors = source.ask(traces -> ErrorReportBuilder.report(traces, free, 10));

        assertThat(errors.groups().size() + errors.omittedGroups()).isEqualTo(130);
    }

    @Test
    void theTrendsOfASampledQueryAreThoseOfTheCounts() throws Exception {
        SpanSource source = new SpanSource();
        for (long second : new long[] {BEFORE, NOW}) {
            source.add(second, 4000, request(server("stock", 1)));
        }
        source.add(NOW, 12, request(server("fraud", 1).failing("no model")))
                .inBlocks(one ->
                        one.getScopeSpans(0).getSpans(0).getStartTimeUnixNano() / 100_000_000_000L);
        DiagnosisFilter free = RANGE.withQuery("{ span.plan = `free` }");

        assertThat(source.ask(traces -> ErrorReportBuilder.report(traces, free, 10)).groups())
                .extracting(ErrorReport.Group::service, ErrorReport.Group::trend)
                .containsExactly(tuple("fraud", "new"));
    }

    @Test
    void aFrequentErrorIsDescribedByAllItsTraces() throws Exception {
        SpanSource source = new SpanSource().add(NOW, 10_000, server("web", 1));
        for (int job = 0; job < 3000; job++) {
            source.add(NOW, 1, server("web", 1, server("job" + job, 1).failing("broken")).ok());
        }
        for (int shop = 0; shop < 50; shop++) {
            Call fraud = server("fraud", 1).failing("no model");
            source.add(
                    NOW,
                    10,
                    server("shop" + shop, 1, fraud)
                            .named("buy" + (char) ('a' + shop % 25))
                            .failing("no model"));
        }
        source.inBlocks(_ -> 0);

        ErrorReport.Group fraud =
                source.ask(traces -> ErrorReportBuilder.report(traces, RANGE, 10))
                        .groups()
                        .getFirst();

        assertThat(fraud.failed()).isEqualTo(500);
        assertThat(fraud.roots()).hasSizeGreaterThan(2);
        assertThat(fraud.examinedTraces()).isEqualTo(500);
        assertThat(
                        source.ask(traces ->
                                        ErrorReportBuilder.impact(traces, RANGE, 10, fraud.id()))
                                .orElseThrow()
                                .text())
                .isEqualTo("500 requests, 2% shop0 buya");
    }

    @Test
    void theCountsSayWhichErrorsHaveChanged() throws Exception {
        Call ledger = server("ledger", 1);
        SpanSource source =
                jobs(2450)
                        .add(BEFORE, 10, request(ledger.failing("locked")))
                        .add(BEFORE, 90, request(ledger))
                        .add(NOW, 50, request(ledger.failing("locked")))
                        .add(NOW, 50, request(ledger));

        ChangeReport changes = changes(source, "{ }");

        assertThat(changes.findings())
                .extracting(
                        ChangeReport.Finding::service,
                        ChangeReport.Finding::before,
                        ChangeReport.Finding::after)
                .containsExactly(tuple("ledger", 0.1, 0.5));
        assertThat(changes.current().failedShare()).isEqualTo(0.2024);
    }

    @Test
    void aQueryHasTheChangesOfItsOwnErrorsAndNoOthers() throws Exception {
        Call ledger = server("ledger", 1);
        Call paid = server("api", 1, ledger).with("plan", "paid");
        SpanSource source =
                jobs(2450)
                        .add(BEFORE, 10, request(ledger.failing("locked")))
                        .add(BEFORE, 80, request(ledger))
                        .add(NOW, 60, request(ledger.failing("locked")))
                        .add(NOW, 30, request(ledger));
        for (long second : new long[] {BEFORE, NOW}) {
            source.add(second, 10, paid).add(second, 12_000, server("api", 1).with("plan", "paid"));
        }

        assertThat(changes(source, "{ span.plan = `free` }").findings())
                .extracting(ChangeReport.Finding::text)
                .containsExactly("ledger serve: 11% → 67% failed");
        assertThat(changes(source, "{ span.plan = `paid` }").findings()).isEmpty();
    }

    @Test
    void aShortRangeHasItsShareOfManyErrors() throws Exception {
        SpanSource source = new SpanSource().add(NOW, 30_000, request(server("stock", 1)));
        for (int job = 0; job < 500; job++) {
            source.add(NOW, 60, request(server("job" + job, 1).failing("broken")));
        }
        source.inBlocks(_ -> 0);
        DiagnosisFilter free = DiagnosisFilter.of("{ span.plan = `free` }", NOW + 20, NOW + 39);

        ChangeReport changes =
                source.ask(traces -> SpanSource.changes(traces, free, free.before(20), false));

        assertThat(changes.current().failedShare()).isEqualTo(0.5);
        assertThat(changes.current().sample().total()).isEqualTo(20_000);
    }

    @Test
    void thousandsOfOperationsCountForTheirService() throws Exception {
        SpanSource source = new SpanSource().add(NOW, 10_000, server("cdn", 1));
        for (int route = 0; route < 2000; route++) {
            String name =
                    "GET /"
                            + Integer.toString(route, 26)
                                    .chars()
                                    .mapToObj(digit ->
                                            Character.toString('a' + Character.digit(digit, 26)))
                                    .collect(Collectors.joining());
            source.add(NOW, 10, server("web", 1, server("stock", 1)).named(name));
        }
        source.inBlocks(_ -> 0);
        DiagnosisFilter web = RANGE.withQuery("{ resource.service.name = `web` }");

        assertThat(source.ask(traces -> RequestCounter.count(traces, web, 10)).requests())
                .isEqualTo(20_000);
    }

    @Test
    void operationsThatOnlyOneSampleHasAreNotNew() throws Exception {
        SpanSource source = new SpanSource();
        for (int job = 0; job < 1000; job++) {
            Call call = server("job" + job, 1, Call.client("job" + job, 1).ok());
            source.add(BEFORE, 42, call).add(NOW, job == 7 ? 600 : 42, call);
        }
        source.inBlocks(one ->
                (one.getScopeSpans(0).getSpans(0).getStartTimeUnixNano() / 1_000_000_000 - BEFORE)
                        / 25);

        ChangeReport changes =
                source.ask(traces -> SpanSource.changes(traces, RANGE, BASELINE, false));

        assertThat(changes.findings())
                .extracting(ChangeReport.Finding::service)
                .containsExactly("job7");
    }

    /**
     * In the baseline and in the current time, each of this many jobs fails once and succeeds four
     * times.
     */
    private static SpanSource jobs(int jobs) {
        SpanSource source = new SpanSource();
        for (long second : new long[] {BEFORE, NOW}) {
            for (int job = 0; job < jobs; job++) {
                Call call = server("job" + job, 1);
                source.add(second, 1, request(call.failing("broken")))
                        .add(second, 4, request(call));
            }
        }
        return source.inBlocks(
                one -> one.getScopeSpans(0).getSpans(0).getStartTimeUnixNano() / 100_000_000_000L);
    }

    private static Call request(Call job) {
        return server("web", 1, job).failing(job.error()).with("plan", "free");
    }

    private static ChangeReport changes(SpanSource source, String query) throws Exception {
        return source.ask(traces ->
                SpanSource.changes(
                        traces, RANGE.withQuery(query), BASELINE.withQuery(query), false));
    }
}
