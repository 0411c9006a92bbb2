package io.tempo.querier.diagnosis.errors;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import static java.util.stream.Collectors.joining;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.cause.ErrorKey;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.SpanSource;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.errors.ErrorReport.Group;
import io.tempo.querier.diagnosis.requests.SamplingReport;

import org.junit.jupiter.api.Test;

import java.util.List;

class ErrorReportBuilderTest {

    private final SpanSource source = new SpanSource();

    private void fail(int count, String message) {
        source.add(1000, count, server("web", 5).failing(message));
    }

    private ErrorReport report() throws Exception {
        return source.ask(traces ->
                ErrorReportBuilder.report(traces, DiagnosisFilter.of("", 1000, 1100), 10));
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
                .allSatisfy(group -> assertThat(tracesOf(group)).isEqualTo(group.requests()));
    }

    @Test
    void theQueryOfAGroupSelectsOnlyItsSpansAfterTypedWordsAndAFilter() throws Exception {
        Call failed = client("web", 1, server("bank", 1).failing("declined"));
        source.add(1000, 3, server("web", 5, failed).with("tenant", "globex"));
        source.add(1000, 2, server("web", 5, failed).with("tenant", "acme"));
        source.add(1000, 4, server("web", 5, failed).with("tenant", "globex").named("other"));
        DiagnosisFilter typed =
                DiagnosisFilter.of("({ words(`globex`) } && { }) | { name = `other` }", 1000, 1100);
        Group group =
                source.ask(traces -> ErrorReportBuilder.report(traces, typed, 10))
                        .groups()
                        .getFirst();
        assertThat(source.count(group.query() + " | count() = 1")).isEqualTo(4);
    }

    private int tracesOf(Group group) {
        return source.count(group.query());
    }

    @Test
    void valuesInTheNamesOfSpansMakeNoGroups() throws Exception {
        for (int i = 0; i < 30; i++) {
            Call query = client("web", 1).named("UPDATE baskets SET paid = 1 WHERE id = " + i);
            source.add(1000, 1, server("web", 5, query.failing("locked")).failing(""));
        }
        assertThat(report().groups())
                .extracting(Group::operation, this::tracesOf)
                .containsExactly(tuple("UPDATE baskets SET paid = ? WHERE id = ?", 30));
        assertThat(report().warnings()).isEmpty();
    }

    @Test
    void namesThatStillAllDifferAreAWarning() throws Exception {
        for (char user = 'a'; user <= 'z'; user++) {
            source.add(1000, 1, server("web", 5).named("GET /users/" + user).failing("locked"));
        }
        assertThat(report().warnings())
                .singleElement()
                .asString()
                .startsWith("web has too many different span names: 26");
    }

    @Test
    void aServiceHasItsNamespaceOnlyIfAnotherSharesItsName() throws Exception {
        source.add(1000, 3, server("shop/api", 5).failing("locked"))
                .add(1000, 2, server("shop/cart", 5).failing("locked"))
                .add(1001, 1, server("billing/api", 5));
        assertThat(report().groups())
                .extracting(Group::service, this::tracesOf)
                .containsExactly(tuple("shop/api", 3), tuple("cart", 2));
    }

    @Test
    void robotsAndBackgroundWorkAreNoiseAfterTheOutage() throws Exception {
        Call missing = server("web", 1).with("http.status_code", "404");
        source.add(1000, 1, server("web", 5).failing("locked"))
                .add(1000, 2, missing.named("GET /carts/{id}").with("http.route", "/carts/{id}"))
                .add(1000, 3, missing.named("GET"))
                .add(1000, 3, missing.named("GET /**").with("http.route", "/**"))
                .add(1000, 3, missing.named("GET /.env").with("url.path", "/.env"))
                .add(1000, 4, client("worker", 1).failing("refused"));
        ErrorReport report = report();
        assertThat(report.groups())
                .extracting(Group::message, Group::noise, this::tracesOf)
                .containsExactly(
                        tuple("locked", false, 1),
                        tuple("HTTP 404", false, 2),
                        tuple("Requests without a route", true, 9),
                        tuple("refused", true, 4));
        assertThat(report.failedRequests()).isEqualTo(1);
        assertThat(report.backgroundTraces()).isEqualTo(4);
    }

    @Test
    void aLongJobFailsWhenItEnds() throws Exception {
        source.add(100, 1, server("loader", 950_000).failing("the volume is full"));
        assertThat(report().groups()).extracting(Group::lastUnixMs).containsExactly(1_050_000L);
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
        assertThat(report.failedRequests()).isEqualTo(3);
        assertThat(report.groups().getFirst().message()).isEqualTo("disk full");
        assertThat(report.handledRequests()).isEqualTo(6000);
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
        assertThat(source.count(query)).isEqualTo(3);
    }

    @Test
    void sampledTracesCountForThoseThatWereDropped() throws Exception {
        source.add(1000, 5, server("web", 5).failing("disk full").sampled());
        fail(2, "disk full");
        assertThat(report().failedRequests()).isEqualTo(42);
        assertThat(report().warnings())
                .singleElement()
                .asString()
                .contains("sampled before they were stored");
    }

    @Test
    void anErrorThatHappenedOnceIsListedAndAFrequentOneIsCountedExactly() throws Exception {
        source.add(1001, 9000, server("web", 5).failing("busy"));
        for (int i = 0; i < 10; i++) {
            source.add(
                    1001,
                    1,
                    server("web", 5, server("rare" + i, 1).failing("lost")).failing("lost"));
        }
        ErrorReport report = report();
        assertThat(report.groups()).map(Group::failed).hasSize(11).containsOnly(9000L, 1L);
        assertThat(report.groups().getFirst().counts().subList(1, 6)).containsOnly(1500L);
    }

    @Test
    void anErrorThatHasFallenAgainIsNotGrowing() throws Exception {
        Call failing = server("mail", 5).failing("full");
        source.add(900, 2, failing).add(900, 100, server("web", 5));
        source.add(1000, 60, failing).add(1038, 100, server("web", 5));
        assertThat(report().groups()).extracting(Group::trend).containsExactly("peaked");
    }

    @Test
    void aNewOrGrowingErrorComesFirstEvenIfItIsHandled() throws Exception {
        Call growing = server("mail", 5).failing("full");
        source.add(900, 100, server("web", 5).failing("busy"))
                .add(900, 2, growing)
                .add(900, 60, server("web", 5));
        fail(100, "busy");
        source.add(1000, 40, growing)
                .add(1000, 20, server("web", 5, client("web", 1).failing("miss")).ok());
        assertThat(report().groups())
                .extracting(Group::message, Group::trend)
                .containsExactly(tuple("full", "growing"), tuple("miss", "new"), tuple("busy", ""));
    }

    @Test
    void rareMessagesOfAnOperationThatOftenFailsAreListedAndCountedExactly() throws Exception {
        source.add(1001, 9000, server("web", 5).failing("busy"));
        for (String message :
                List.of("disk full", "no user 7", "no user 8", "a\n".repeat(400), "lost")) {
            source.add(1001, 1, server("web", 5).failing(message));
        }
        ErrorReport report = report();
        assertThat(report.groups()).map(Group::failed).containsExactly(9000L, 2L, 1L, 1L, 1L);
        assertThat(report.warnings()).isEmpty();
    }

    @Test
    void frequentErrorsWithoutAStatusMessageHideNoRareOne() throws Exception {
        source.add(1001, 3000, server("web", 5).with("http.status_code", "500"));
        source.add(1001, 1, server("web", 5).with("http.status_code", "503"));
        assertThat(report().groups())
                .map(Group::code, Group::failed)
                .containsExactly(tuple("500", 3000L), tuple("503", 1L));
        assertThat(report().warnings()).isEmpty();
    }

    @Test
    void aLaterBurstDoesNotMakeAChronicErrorNew() throws Exception {
        source.add(990, 600, server("web", 5)).add(1040, 300, server("web", 5).failing("busy"));
        source.add(1001, 6, server("web", 5).failing("busy"));
        assertThat(report().groups()).map(Group::trend).containsExactly("");
    }

    @Test
    void anErrorThatBeginsBesideAChronicOneOfItsOperationComesFirst() throws Exception {
        Call chronic = server("web", 5).failing("busy");
        source.add(920, 300, chronic).add(980, 300, chronic).add(1040, 300, chronic);
        source.add(1071, 60, server("web", 5).failing("disk full"));
        assertThat(report().groups())
                .extracting(Group::message, Group::trend)
                .containsExactly(tuple("disk full", "new"), tuple("busy", ""));
    }

    @Test
    void aCallWhoseCalleeHasNotArrivedIsNoGroupButADeadCalleeIs() throws Exception {
        long recent = SpanSource.PRESENT - 2;
        source.add(
                        recent,
                        1,
                        client("web", 1, server("stock", 1).failing("disk full")).failing("500"))
                .add(recent, 1, client("web", 1).failing("500"))
                .add(recent, 1, client("web", 1).failing("refused"));
        ErrorReport report =
                source.ask(traces ->
                        ErrorReportBuilder.report(
                                traces, DiagnosisFilter.of("", recent, recent + 2), 1));
        assertThat(report.groups())
                .map(Group::message)
                .containsExactlyInAnyOrder("disk full", "refused");
        assertThat(report.incompleteRequests()).isEqualTo(1);
    }

    @Test
    void aFewLostCalleesAreNoGroupButManyUnansweredCallsAre() throws Exception {
        Call unanswered = client("web", 1).failing("503");
        source.add(
                        1000,
                        100,
                        client("web", 1, server("stock", 1).failing("disk full")).failing("503"))
                .add(1000, 2, unanswered);
        assertThat(report().groups()).map(Group::message).containsExactly("disk full");
        source.add(1000, 20, unanswered);
        assertThat(report().groups()).map(Group::message).containsExactly("disk full", "503");
    }

    @Test
    void impactWeighsEachTraceAndNamesTheRouteBehindAProxy() throws Exception {
        Call route = server("shop", 1).named("GET /cart").failing("busy");
        source.add(
                        1000,
                        10,
                        server("proxy", 1, route.with("tenant.id", "large").sampled()).named("GET"))
                .add(1000, 20, server("proxy", 1, route.with("tenant.id", "small")).named("GET"));
        String id = report().groups().getFirst().id();
        ErrorImpact impact =
                source.ask(traces ->
                                ErrorReportBuilder.impact(
                                        traces, DiagnosisFilter.of("", 1000, 1100), 10, id))
                        .orElseThrow();
        assertThat(impact.text()).startsWith("about 100 requests, all GET /cart");
        assertThat(impact.fields().getFirst().values())
                .extracting(ErrorImpact.Value::value, ErrorImpact.Value::requests)
                .containsExactly(tuple("large", 80L), tuple("small", 20L));
    }

    @Test
    void oneSampledTraceAmongManyIsNoticed() throws Exception {
        source.add(1001, 5000, server("web", 1)).add(1001, 1, server("ads", 1).sampled());
        assertThat(
                        source.ask(traces ->
                                        SamplingReport.of(
                                                traces, DiagnosisFilter.of("", 1000, 1100)))
                                .withThreshold())
                .isOne();
    }

    @Test
    void quotedInputDoesNotSplitAGroup() throws Exception {
        fail(1, "invalid integer: \"bench\"");
        fail(1, "invalid integer: \"chair\"");
        Group group = report().groups().getFirst();
        assertThat(group.message()).isEqualTo("invalid integer: <value>");
        assertThat(tracesOf(group)).isEqualTo(2);
    }

    @Test
    void anErrorIsNotListedAtOtherTimesOfItsTrace() throws Exception {
        source.add(1000, 1, server("web", 500_000, client("web", 1).failing("miss")));
        assertThat(report().groups()).isEmpty();
    }

    @Test
    void anErrorHasTheTimeOfItsSpanNotOfItsTrace() throws Exception {
        source.add(1000, 1, server("web", 1500, client("web", 1).failing("miss")));
        assertThat(report().groups().getFirst().firstUnixMs()).isEqualTo(1_001_501);
    }

    private static Call throwing(String type, String message, String stackTrace) {
        return server("web", 5)
                .failing(message)
                .with(span ->
                        span.addEventsBuilder()
                                .setName("exception")
                                .addAttributes(text("exception.type", type))
                                .addAttributes(text("exception.message", message))
                                .addAttributes(text("exception.stacktrace", stackTrace)));
    }

    private static KeyValue text(String key, String value) {
        return KeyValue.newBuilder()
                .setKey(key)
                .setValue(AnyValue.newBuilder().setStringValue(value))
                .build();
    }

    /** The impact of all groups together. */
    private ErrorImpact impact() throws Exception {
        String ids = report().groups().stream().map(Group::id).collect(joining(","));
        DiagnosisFilter all = DiagnosisFilter.of("", 1000, 1100);
        return source.ask(traces -> ErrorReportBuilder.impact(traces, all, 10, ids)).orElseThrow();
    }

    @Test
    void aWrapperThatQuotesItsCauseIsGroupedByTheCause() throws Exception {
        String type = "jakarta.servlet.ServletException";
        String cause = "java.lang.IllegalStateException: no stock";
        String message = "Request processing failed: " + cause;
        String stack =
                "%s: %s\n\tat a.B.c(B.java:1)\nCaused by: %s".formatted(type, message, cause);
        source.add(1000, 3, throwing(type, message, stack));
        assertThat(report().groups())
                .extracting(Group::exceptionType, Group::message, this::tracesOf)
                .containsExactly(tuple("java.lang.IllegalStateException", "no stock", 3));
    }

    @Test
    void impactCountsCustomersApartFromUsersAndListsThem() throws Exception {
        for (int i = 0; i < 16; i++) {
            Call request =
                    server("web", 5)
                            .with("enduser.id", "u" + i)
                            .with("user.email", "u" + i / 2)
                            .with("customer.id", "c" + i % 8);
            source.add(1000, 1, request.failing("busy"));
        }
        ErrorImpact impact = impact();
        assertThat(impact.text()).contains("; 8 customers", "; 16 users").doesNotContain("8 users");
        assertThat(impact.fields())
                .filteredOn(field -> field.key().equals("span.customer.id"))
                .flatExtracting(ErrorImpact.Field::values)
                .hasSize(8);
    }

    @Test
    void impactOfSeveralGroupsHasAllTheirCallersAndCustomers() throws Exception {
        for (String caller : List.of("shop", "admin")) {
            Call failed = server("stock", 1).failing("down for " + caller);
            Call request = server(caller, 5, client(caller, 1, failed).failing("500"));
            source.add(1000, caller.length(), request.failing("500").with("tenant.id", caller));
        }
        ErrorImpact impact = impact();
        assertThat(impact.text()).startsWith("9 requests");
        assertThat(impact.group().roots())
                .extracting(ErrorReport.Root::service)
                .containsExactly("admin", "shop");
        assertThat(tracesOf(impact.group())).isEqualTo(9);
        assertThat(impact.parts()).extracting(Group::requests).containsExactly(5L, 4L);
        assertThat(impact.text()).contains("2 tenants");
    }

    @Test
    void impactSaysHowManyOfItsRequestsFailedUnlessAllDid() throws Exception {
        Call miss = client("web", 1).failing("miss");
        source.add(1000, 3, server("web", 5, miss).failing("500"));
        assertThat(impact().text()).isEqualTo("3 requests, all serve");
        source.add(1000, 4, server("web", 5, miss).ok());
        assertThat(impact().text()).isEqualTo("7 requests, all serve; 3 of them failed");
    }

    @Test
    void aGroupCountsTheRootsThatItLeavesOut() throws Exception {
        for (char name = 'a'; name < 'h'; name++) {
            Call failed = server("stock", 1).failing("down");
            source.add(1000, 1, server("web", 5, failed).named("GET /" + name).failing("500"));
        }
        assertThat(report().groups().getFirst().omittedRoots()).isEqualTo(2);
        assertThat(impact().group().roots()).hasSize(7);
    }

    @Test
    void impactHasEachDistinctStackTraceWithATrace() throws Exception {
        for (int i = 0; i < 12; i++) {
            String frame = i < 3 ? "Cart.Add()" : "Order.Pay()";
            String message = "no order " + i;
            source.add(1000 + i, 1, throwing("Null", message, message + "\n   at Shop." + frame));
        }
        source.add(1050, 1, throwing("Null", "no order 12", ""));
        List<ErrorImpact.StackTrace> found = impact().stackTraces();
        assertThat(found)
                .extracting(
                        one -> one.text().lines().toList().getLast().strip(), one -> one.traces())
                .containsExactly(tuple("at Shop.Order.Pay()", 9), tuple("at Shop.Cart.Add()", 3));
        String query =
                "{ trace:id = `%s` && event.exception.stacktrace =~ `(?s).*Cart.*` }"
                        .formatted(found.getLast().traceID());
        assertThat(source.count(query)).isOne();
    }

    @Test
    void longStackTracesComeFromASmallerSample() throws Exception {
        String stack = "Overflow: deep" + "\n\tat shop.Tree.walk(Tree.java:1)".repeat(3000);
        source.add(1000, 60, throwing("Overflow", "deep", stack));
        assertThat(impact().stackTraces())
                .singleElement()
                .matches(one -> one.text().equals(stack) && one.traces() < 50);
    }
}
