package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.counts.Stratum.Kind;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.errors.ErrorGroups;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.map.ServiceMap;
import io.tempo.querier.diagnosis.population.Population;
import io.tempo.querier.diagnosis.requests.RequestReport;
import io.tempo.querier.diagnosis.requests.Requests;

import org.junit.jupiter.api.Test;

import java.util.List;

/** Pages fold the long tail if their counts exceed the memory of a query. */
class SmallMemoryTest {
    private static final Selection ALL = Selection.of("", 1000, 1200);
    private static final int RARE = 1_500;

    private static String word(int number) {
        return "x"
                + (char) ('g' + number / 400)
                + (char) ('g' + number / 20 % 20)
                + (char) ('g' + number % 20);
    }

    /** The frequent error comes last, when the budget is already used up. */
    private static SpanSource rareErrorsAndAnOutage() {
        SpanSource source = new SpanSource().withAnswerBytes(4 << 20);
        for (int job = 0; job < RARE; job++) {
            source.add(1000, 1, server("jobs", 1).named(word(job)).failing("broken"));
        }
        return source.add(1100, 200, server("fraud", 1).failing("no model"))
                .inBlocks(
                        one ->
                                one.getScopeSpans(0).getSpans(0).getStartTimeUnixNano()
                                        / 100_000_000_000L);
    }

    @Test
    void rareErrorsAreFoldedAndTheOthersStayExact() throws Exception {
        SpanSource source = rareErrorsAndAnOutage();

        ErrorReport errors = source.ask(session -> ErrorGroups.report(session, ALL, 10));
        RequestReport requests = source.ask(session -> Requests.count(session, ALL, 10));

        assertThat(errors.failedRequests()).isEqualTo(RARE + 200);
        assertThat(errors.estimated()).isFalse();
        assertThat(errors.warnings()).anyMatch(text -> text.contains("counted together"));
        ErrorReport.Group first = errors.groups().getFirst();
        assertThat(List.of(first.service(), first.failed(), first.estimated()))
                .isEqualTo(List.of("fraud", 200L, false));
        assertThat(requests.failedRequests()).isEqualTo(RARE + 200);
        assertThat(requests.estimated()).isEmpty();
        assertThat(requests.warnings()).isEmpty();
    }

    @Test
    void everyErrorIsInOneGroupWhoseCountIsExactOrMarked() throws Exception {
        List<ErrorReport.Group> groups =
                rareErrorsAndAnOutage()
                        .ask(
                                session ->
                                        ErrorGroups.groupsOf(
                                                Population.of(session, ALL, 10, Kind.ERROR)));

        assertThat(groups.stream().mapToLong(ErrorReport.Group::requests).sum())
                .isEqualTo(RARE + 200);
        assertThat(groups)
                .filteredOn(ErrorReport.Group::estimated)
                .extracting(ErrorReport.Group::operation)
                .containsExactly("(other operations)");
    }

    @Test
    void rareHostsAreOneNodeOfTheMap() throws Exception {
        SpanSource source = new SpanSource().withAnswerBytes(1 << 20);
        for (int host = 0; host < 4 * RARE; host += 100) {
            Call[] calls = new Call[100];
            for (int i = 0; i < calls.length; i++) {
                calls[i] =
                        client("crawler", 1).with("server.address", word(host + i) + ".org").ok();
            }
            source.add(1000, 1, server("crawler", 1, calls));
        }
        source.add(
                1100,
                1,
                server(
                        "crawler",
                        1,
                        client("crawler", 1).with("server.address", "down.org").failing("reset")));

        ServiceMap map = source.map(ALL);

        assertThat(map.edges().stream().mapToLong(ServiceMap.Edge::calls).sum())
                .isEqualTo(4 * RARE + 1);
        assertThat(map.edges().getFirst().to()).isEqualTo("external:down.org");
        ServiceMap.Edge others = map.edges().get(1);
        assertThat(others.to()).isEqualTo("external:(others)");
        assertThat(others.estimated()).isTrue();
        assertThat(map.warnings()).anyMatch(text -> text.contains("counted together"));
    }
}
