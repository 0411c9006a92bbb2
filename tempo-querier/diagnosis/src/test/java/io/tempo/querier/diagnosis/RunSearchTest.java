package io.tempo.querier.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;

import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.changes.AppRunFinder;
import io.tempo.querier.diagnosis.changes.AppRuns;
import io.tempo.querier.diagnosis.changes.ChangeAnalyzer;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Which two runs of an application the server compares. */
class RunSearchTest {

    private static final DiagnosisFilter ALL = DiagnosisFilter.of("", 1000, 2000);
    private static final Call REQUEST = Call.server("web", 5);
    private static final Call JOB =
            REQUEST.named("job").with(span -> span.setKind(SpanKind.SPAN_KIND_INTERNAL));
    private static final Call START_UP = Call.client("web", 1).with("db.system", "h2");

    /** A trace every ten seconds: "r1" is a request to process 1, "j" a job and "s" a start-up. */
    private static SpanSource traces(String traces) {
        SpanSource source = new SpanSource();
        long second = 1000;
        for (String trace : Splitter.on(' ').split(traces)) {
            Call root = Map.of('r', REQUEST, 'j', JOB, 's', START_UP).get(trace.charAt(0));
            source.add(second += 10, 1, root.inProcess(trace.substring(1)));
        }
        return source;
    }

    private static AppRuns.Report search(SpanSource source, String query) throws Exception {
        return source.ask(session -> AppRunFinder.in(session, ALL.withQuery(query)));
    }

    private static ChangeReport changes(String traces) throws Exception {
        return traces(traces)
                .ask(session ->
                        ChangeAnalyzer.betweenLastRuns(session, ALL, ALL.before(900))
                                .quickReport());
    }

    @ParameterizedTest
    @CsvSource({
        "r1 r1 r2 r2 r3, 1030, 1049, 1050, 0",
        "r1 j2 j3 j4 r4, 1010, 1019, 1040, 2",
        "r1 s2 s3 r3, 1010, 1039, 1040, 0",
        "j1 j2 j3, 1020, 1029, 1030, 0",
        "r1 r2 j3, 1020, 1029, 1030, 0",
        "r1 r2 s3, 1020, 1029, 1030, 0",
        "r1 j9 r1 r2 j9, 1010, 1039, 1040, 0"
    })
    void selectsTheNewestRunAndTheLastOneWithRequests(
            String traces, long baselineStart, long baselineEnd, long start, int skipped)
            throws Exception {
        for (String query :
                List.of("{ }", "{ resource.service.name = `web` }", "{ } | count() > 0")) {
            assertThat(search(traces(traces), query).runs())
                    .isEqualTo(
                            new AppRuns("web", start, 2000, baselineStart, baselineEnd, skipped));
        }
    }

    @ParameterizedTest
    @CsvSource({"r1 r1", "r1 r2 r1 r2", "r1 r2 r1 r3", "j1 r2", "s1 s2", "r1 j2 r1 j2"})
    void oneProcessReplicasAndWorkersAreNotRuns(String traces) throws Exception {
        ChangeReport report = changes(traces);
        assertThat(report.runs()).isNull();
        assertThat(report.baseline().empty()).isTrue();
        assertThat(report.warnings().getFirst()).contains("no two runs", "the time before");
    }

    @ParameterizedTest
    @CsvSource({"r1 j2, true", "r1 s2, true", "j1 s2, true", "j1 j2, false", "r1 r2, false"})
    void anEmptyRunIsSaidToBeEmpty(String traces, boolean isEmpty) throws Exception {
        ChangeReport report = changes(traces);
        assertThat(report.current().empty()).isEqualTo(isEmpty);
        assertThat(report.warnings().toString().contains("newest run is empty")).isEqualTo(isEmpty);
    }

    @Test
    void servicesThatRestartTogetherBeginWithTheFirstRequestToAny() throws Exception {
        Call stock = Call.server("stock", 1);
        SpanSource source =
                traces("r1 r1 r2")
                        .add(1015, 1, Call.server("web", 5, stock.inProcess("1")).inProcess("1"))
                        .add(1040, 1, Call.server("web", 5, stock.inProcess("2")).inProcess("2"));
        assertThat(search(source, "{ }").runs())
                .isEqualTo(new AppRuns("web", 1030, 2000, 1010, 1029, 0));
    }

    @Test
    void aLoadTestHidesNoRunsButABusyServerHasNone() throws Exception {
        SpanSource source =
                traces("r1")
                        .add(1100, 998, REQUEST.inProcess("2"))
                        .add(1100, 1100, JOB.inProcess("2"));
        assertThat(search(source, "{ }").runs()).isNotNull();
        source.add(1200, 2500, REQUEST.inProcess("3"));
        assertThat(search(source, "{ }").runs())
                .isEqualTo(new AppRuns("web", 1200, 2000, 1100, 1199, 0));
        source.add(1200, 100, REQUEST.inProcess("4"));
        assertThat(search(source, "{ }").reason()).as("with replicas").contains("too many");

        SpanSource shared = traces("r1 r2").add(1100, 11_000, Call.server("other", 1));
        assertThat(search(shared, "{ }").reason()).contains("too many");
        assertThat(search(shared, "{ resource.service.name = `web` }").runs()).isNotNull();
    }

    @Test
    void aListBeyondTheMemoryLimitDoesNotFailTheComparison() throws Exception {
        SpanSource source =
                traces("r1").add(1100, 900, REQUEST.inProcess("2")).withAnswerBytes(2 << 20);
        assertThat(
                        source.ask(session ->
                                        ChangeAnalyzer.betweenLastRuns(
                                                        session, ALL, ALL.before(900))
                                                .quickReport())
                                .warnings()
                                .getFirst())
                .contains("too many");
    }

    @Test
    void aBusyFilterIsRecognizedWithoutAScanOfTheWholeRange() throws Exception {
        SpanSource source = new SpanSource();
        for (long minute : new long[] {1000, 1300, 1900}) {
            for (int merchant = 0; merchant < 3; merchant++) {
                source.add(minute, 1_200, REQUEST.with("merchant", "m" + merchant));
            }
        }
        Set<JobScope> scanned = ConcurrentHashMap.newKeySet();
        source.inBlocks(one ->
                        one.getScopeSpans(0).getSpans(0).getStartTimeUnixNano() / 100_000_000_000L)
                .onJob(job -> {
                    if (job instanceof Job.Scan scan) {
                        scanned.add(scan.scope());
                    }
                });

        assertThat(search(source, "{ span.merchant = `m1` }").reason()).contains("too many");
        assertThat(scanned).hasSize(1);
    }
}
