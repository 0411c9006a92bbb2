package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.testing.FullSuite;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.SpanSource.Question;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.map.ServiceMapBuilder;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.plan.TestBudgets;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Pins the reports for each way in which traces are read, with their estimates, marks and warnings.
 * After an intended change, {@code -Drecord=true} rewrites the recordings; review their diff.
 */
@FullSuite
class RecordedResponsesTest {
    private static final Path RECORDINGS = Path.of("src/test/resources/recorded-responses");
    private static final long START = 7_200;
    private static final int MINUTES = 48;
    private static final int HEALTHY_MINUTES = 38;
    private static final long FAULT = START + 60 * HEALTHY_MINUTES;
    private static final long END = START + 60 * MINUTES - 1;
    private static final SpanSource FEW_BLOCKS = shop(16);
    private static final SpanSource MANY_BLOCKS = shop(1);

    private static final ObjectMapper JSON =
            new ObjectMapper()
                    .findAndRegisterModules()
                    .setDefaultPropertyInclusion(JsonInclude.Include.NON_DEFAULT)
                    .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS);

    enum Mode {
        COMPLETE,
        SHARE_OF_TRACES,
        SAMPLE_OF_BLOCKS,
        MAX_TRACES
    }

    /** A third of the spans of "stock" arrive late, in the next block. */
    private static SpanSource shop(int minutesPerBlock) {
        Random random = new Random(1);
        SpanSource source = new SpanSource().withRandomIds(random);
        for (long minute = START; minute < END; minute += 60) {
            source.add(minute, 100, order("gold", ""))
                    .add(minute, 50, order("free", ""))
                    .add(minute, 1, order("free", "expired"))
                    .add(minute, minute < FAULT ? 0 : 40, order("gold", "sold out"));
        }
        Call archive = client("web", 1, server("archive", 1)).with("server.address", "archive");
        return source.add(START + 600, 1, server("web", 1, archive).with("plan", "gold"))
                .inBlocks(one -> {
                    Span span = one.getScopeSpans(0).getSpans(0);
                    long minute = TimeUnit.NANOSECONDS.toMinutes(span.getStartTimeUnixNano());
                    boolean isLate = span.getName().equals("check") && random.nextInt(3) == 0;
                    return (minute - START / 60) / minutesPerBlock + (isLate ? 1 : 0);
                });
    }

    private static Call order(String plan, String error) {
        String passedOn = error.isEmpty() ? "" : "500";
        Call stock = server("stock", 3).named("check").failing(error).with("plan", plan);
        Call call = client("web", 1, stock).with("server.address", "stock").failing(passedOn);
        return server("web", 1, call).failing(passedOn);
    }

    private static Map<String, Question<Object>> reports(DiagnosisFilter filter) {
        Map<String, Question<Object>> reports = new LinkedHashMap<>();
        reports.put("requests", session -> RequestCounter.count(session, filter, 600));
        reports.put("errors", session -> ErrorReportBuilder.report(session, filter, 600));
        reports.put(
                "map",
                session -> {
                    ServiceMapBuilder map = new ServiceMapBuilder(session, filter);
                    map.addCalls(session.now());
                    return List.of(map.build(), map.hasExactFailures());
                });
        reports.put(
                "changes",
                session ->
                        SpanSource.changes(
                                session,
                                filter.during(FAULT, END),
                                filter.during(START, FAULT - 1),
                                true));
        reports.put("incidents", session -> IncidentFinder.findQuickly(session, filter, Set.of()));
        return reports;
    }

    private static JsonNode response(Mode mode, Question<Object> report) throws Exception {
        ReadBudget small = TestBudgets.of(4_000, 10_000, 2_000);
        SpanSource source =
                switch (mode) {
                    case COMPLETE, MAX_TRACES -> FEW_BLOCKS.within(ReadBudget.DEFAULT);
                    case SHARE_OF_TRACES -> FEW_BLOCKS.within(small);
                    case SAMPLE_OF_BLOCKS -> MANY_BLOCKS.within(small);
                };
        return source.ask(session -> {
            session.limitTo(mode == Mode.MAX_TRACES ? 1_500 : Long.MAX_VALUE);
            return JSON.valueToTree(List.of(report.of(session), session.sampledShare()));
        });
    }

    @ParameterizedTest
    @EnumSource
    void reportsEqualTheirRecordings(Mode mode) throws Exception {
        List<String> lines = new ArrayList<>();
        for (String query : List.of("{}", "{ span.plan = `gold` }")) {
            for (Map.Entry<String, Question<Object>> report :
                    reports(DiagnosisFilter.of(query, START, END)).entrySet()) {
                lines.add(report.getKey() + " " + query + " " + response(mode, report.getValue()));
            }
        }
        Path recording = RECORDINGS.resolve(mode.name().toLowerCase(Locale.ROOT) + ".txt");
        if (Boolean.getBoolean("record")) {
            Files.write(recording, lines);
        }

        assertThat(lines).containsExactlyElementsOf(Files.readAllLines(recording));
    }
}
