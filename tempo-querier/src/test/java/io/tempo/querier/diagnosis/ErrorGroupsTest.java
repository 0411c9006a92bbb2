package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.tempo.querier.diagnosis.ErrorReport.Group;

import org.junit.jupiter.api.Test;

import java.util.List;

class ErrorGroupsTest {

    private final SpanSource source = new SpanSource();

    private void fail(int count, String message) {
        source.add(1000, count, server("web", 5).failing(message));
    }

    private ErrorReport report() throws Exception {
        return ErrorGroups.find(source, Selection.of("", 1000, 1100)).report(10);
    }

    @Test
    void messagesDifferInWordsAndStatusCodesButNotInNumbersAndIds() throws Exception {
        fail(9, "disk full");
        fail(4, "user 39 (a@b.example) not found: \"$1\" \\ `x`");
        fail(3, "user 7.5 (7f3a-c9) not found: \"$2\" \\ `x`");
        fail(2, "failed with status code 503");
        fail(1, "failed with status code 404");
        assertThat(report().groups())
                .extracting(Group::message, Group::failed)
                .containsExactly(
                        tuple("disk full", 9L),
                        tuple("user <n> (<id>) not found: \"$<n>\" \\ `x`", 7L),
                        tuple("failed with status code 503", 2L),
                        tuple("failed with status code 404", 1L));
    }

    @Test
    void theQueryOfAGroupFindsItsTraces() throws Exception {
        fail(4, "user 39 not found:\n\"[a]\" \\ `x`");
        fail(3, "user 40 not found:\n\"[a]\" \\ `x`");
        fail(2, "too long\n".repeat(100));
        assertThat(report().groups())
                .hasSize(2)
                .allSatisfy(
                        group -> {
                            Selection spans = Selection.of(group.query(), 1000, 1100);
                            assertThat(source.search(new TraceSource.Search(spans, 99, 1)).traces())
                                    .hasSize((int) group.requests());
                        });
    }

    @Test
    void messagesThatAllDifferEndInOneGroup() throws Exception {
        for (char name = 'a'; name <= 'z'; name++) {
            fail(1, "no user " + name);
        }
        assertThat(report().groups())
                .hasSize(9)
                .first()
                .extracting(Group::message, Group::requests)
                .containsExactly(ErrorKey.OTHER_MESSAGES, 18L);
    }

    @Test
    void rareFailuresAreCountedExactlyAmongManyHandledErrors() throws Exception {
        source.add(1000, 6000, server("web", 5, client("web", 1).failing("miss")).ok());
        fail(3, "disk full");
        ErrorReport report = report();
        assertThat(report.sample().sampled()).isTrue();
        assertThat(report.failedRequests()).isEqualTo(3);
        assertThat(report.groups().getFirst().message()).isEqualTo("disk full");
        assertThat(report.handledRequests()).isCloseTo(6000, withinPercentage(7));
    }

    @Test
    void addressesQueriesAndColourCodesDoNotSplitAGroupOrBreakItsQuery() throws Exception {
        for (String host : List.of("192.0.2.1", "192.0.2.2", "2001:db8::1", "bank")) {
            source.add(
                    1000,
                    1,
                    client("web", 1)
                            .named("GET /items/7?from=" + host)
                            .with("server.address", host)
                            .failing("\033[31m refused"));
        }
        List<Group> groups = report().groups();
        assertThat(groups)
                .extracting(Group::peer, Group::requests)
                .containsExactly(tuple("<ip>", 3L), tuple("bank", 1L));
        String query = groups.getFirst().query();
        assertThat(query).doesNotContain("\033");
        assertThat(
                        source.search(new TraceSource.Search(Selection.of(query, 1000, 1100), 9, 1))
                                .traces())
                .hasSize(3);
    }

    @Test
    void sampledTracesCountForThoseThatWereDropped() throws Exception {
        source.add(1000, 5, server("web", 5).failing("disk full").sampled());
        fail(2, "disk full");
        assertThat(report().failedRequests()).isEqualTo(42);
        assertThat(report().warnings()).singleElement().asString().contains("trace state");
    }

    @Test
    void anErrorHasTheTimeOfItsSpanNotOfItsTrace() throws Exception {
        source.add(1000, 1, server("web", 1500, client("web", 1).failing("miss")));
        assertThat(report().groups().getFirst().firstUnixMs()).isEqualTo(1_001_500);
    }
}
