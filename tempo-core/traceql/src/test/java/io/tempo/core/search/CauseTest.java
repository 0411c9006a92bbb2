package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.proto.trace.v1.Status;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.cause.DetailsHint;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.tempopb.TraceRequest;
import io.tempo.core.testing.Traces;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.SearchStats;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.util.List;

/** The details that a search gives for a trace. */
class CauseTest {

    @Test
    void followsTheChildThatEndedLastAndNamesItsHost() throws Exception {
        TraceDetails details =
                detailsOf(
                        failed(1, 0, 0, 100, "").addAttributes(text("http.status_code", "500")),
                        get(2, 10, 20, "http://coupons/c/1", 404),
                        get(3, 30, 90, "https://me:secret@bank:443/charge?card=1", 503));
        assertThat(details.cause().orElseThrow().getChainList())
                .map(TraceCause::getMessage)
                .containsExactly("HTTP 500", "HTTP 503 from bank/charge");
        assertThat(details.cause().map(cause -> cause.toBuilder().clearChain().build()))
                .hasValue(
                        TraceCause.newBuilder()
                                .setSpanID("0000000000000003")
                                .setServiceName("shop")
                                .setName("GET")
                                .setMessage("HTTP 503 from bank/charge")
                                .setPeer("bank")
                                .setCode("503")
                                .build());
        assertThat(details.otherErrors())
                .extracting(TraceCause::getCode, TraceCause::getUncertain)
                .containsExactly(tuple("404", false));
        assertThat(details.rootStatusCode()).isEqualTo(500);
    }

    @Test
    void takesTypeAndMessageFromTheLastException() throws Exception {
        Span.Builder child =
                failed(2, 1, 10, 20, "status text")
                        .addEvents(exception("IOError", "retried"))
                        .addEvents(exception("a.Deadlock", "gave up"));
        assertThat(detailsOf(failed(1, 0, 0, 30, "root"), child).cause().orElseThrow())
                .extracting(TraceCause::getExceptionType, TraceCause::getMessage)
                .containsExactly("a.Deadlock", "gave up");
    }

    @ParameterizedTest
    @CsvSource({"23, timed out, ''", "23, '', 23", "E23, timed out, E23"})
    void aNumberIsTheTypeOnlyIfThereIsNoMessage(String type, String message, String expected)
            throws Exception {
        Span.Builder root = failed(1, 0, 0, 30, "").addEvents(exception(type, message));
        assertThat(detailsOf(root).cause().orElseThrow().getExceptionType()).isEqualTo(expected);
    }

    @Test
    void prefersAFailedChildToOneWithoutAStatus() throws Exception {
        assertThat(
                        messageOf(
                                failed(1, 0, 0, 100, ""),
                                failed(2, 1, 10, 20, "card declined"),
                                span(3, 1, 30, 90),
                                failed(4, 3, 40, 50, "cache timeout")))
                .isEqualTo("card declined");
    }

    @Test
    void staysAtItsOwnErrorIfWorkWentOnAfterTheFailedChild() throws Exception {
        Span.Builder root = failed(1, 0, 0, 100, "").addEvents(exception("NPE", "price is null"));
        assertThat(messageOf(root, failed(2, 1, 10, 20, "cache timeout"), span(3, 1, 30, 40)))
                .isEqualTo("price is null");
        assertThat(messageOf(root, span(3, 1, 5, 9), failed(2, 1, 10, 20, "cache timeout")))
                .isEqualTo("cache timeout");
    }

    @Test
    void aRollbackDoesNotHideTheErrorThatTheParentWraps() throws Exception {
        assertThat(
                        messageOf(
                                failed(1, 0, 0, 100, "")
                                        .addEvents(exception("Dao", "cannot save: deadlock")),
                                failed(2, 1, 10, 20, "deadlock"),
                                span(3, 1, 30, 40)))
                .isEqualTo("deadlock");
    }

    @Test
    void passesOverRefusalsRetriesAndCancellations() throws Exception {
        Span.Builder root = failed(1, 0, 0, 100, "").addAttributes(text("http.status_code", "500"));
        assertThat(messageOf(root, get(2, 10, 20, "http://a/", 404), span(3, 1, 30, 40)))
                .isEqualTo("HTTP 500");
        assertThat(
                        messageOf(
                                root,
                                get(2, 10, 20, "http://a/", 503),
                                get(3, 30, 40, "http://a/", 200)))
                .isEqualTo("HTTP 500");
        assertThat(
                        messageOf(
                                root,
                                failed(2, 1, 10, 20, "disk full"),
                                failed(3, 1, 10, 21, "context canceled")))
                .isEqualTo("disk full");
    }

    @Test
    void aRequestThatSucceededHasOnlyOtherErrors() throws Exception {
        TraceDetails details =
                detailsOf(
                        span(1, 0, 0, 100),
                        get(2, 10, 20, "http://a/", 404),
                        get(3, 30, 40, "http://a/", 404));
        assertThat(details.cause()).isEmpty();
        assertThat(details.otherErrorCount()).isEqualTo(2);
        assertThat(details.otherErrors()).extracting(TraceCause::getCount).containsExactly(2);
        TraceDetails plain = detailsOf(span(1, 0, 0, 9), span(2, 1, 50, 60));
        assertThat(plain.errors()).isEmpty();
        assertThat(plain.request().getDurationNanos()).isEqualTo(9);
    }

    @Test
    void aFailedConsumerAndASpanWithoutItsParentCanBeTheCause() throws Exception {
        Span.Builder consumer =
                failed(2, 1, 50, 60, "no address").setKind(SpanKind.SPAN_KIND_CONSUMER);
        assertThat(messageOf(span(1, 0, 0, 10), consumer)).isEqualTo("no address");
        assertThat(messageOf(failed(1, 0, 0, 100, "root"), failed(2, 9, 5, 9, "orphan")))
                .isEqualTo("orphan");
    }

    @Test
    void looksThroughASpanWithoutAStatusAndDoubtsItsFallback() throws Exception {
        Span.Builder root = failed(1, 0, 0, 100, "").addAttributes(text("http.status_code", "502"));
        Span.Builder handler = span(2, 1, 1, 90).setKind(SpanKind.SPAN_KIND_INTERNAL);
        Span.Builder query = failed(3, 2, 10, 20, "deadlock");
        Span.Builder next = span(4, 2, 30, 40).setKind(SpanKind.SPAN_KIND_CLIENT);
        assertThat(detailsOf(root, handler, query, next).cause().orElseThrow())
                .extracting(TraceCause::getMessage, TraceCause::getUncertain)
                .containsExactly("deadlock", true);
        assertThat(
                        messageOf(
                                root.clone().addEvents(exception("NPE", "no price")),
                                handler,
                                query,
                                next))
                .isEqualTo("no price");
        assertThat(messageOf(root, handler, query, next.setName("ROLLBACK"))).isEqualTo("deadlock");
    }

    @Test
    void saysWhereTheTraceDoesNotDecide() throws Exception {
        Span.Builder call = get(2, 10, 20, "http://a/", 500);
        assertThat(detailsOf(span(1, 0, 0, 11), call).cause().orElseThrow().getUncertain())
                .isFalse();
        assertThat(detailsOf(span(1, 0, 0, 30), call).cause().orElseThrow().getUncertain())
                .isTrue();
        Span.Builder server = span(1, 0, 0, 30).setKind(SpanKind.SPAN_KIND_SERVER);
        assertThat(detailsOf(server, call).outcome()).isEqualTo(TraceOutcome.UNDECIDED);
        server.addAttributes(text("http.status_code", "200"));
        assertThat(detailsOf(server, call).outcome()).isEqualTo(TraceOutcome.HANDLED);
        assertThat(detailsOf(server, get(2, 40, 50, "http://a/", 500)).outcome())
                .isEqualTo(TraceOutcome.UNDECIDED);
    }

    @Test
    void workThatATimeoutCancelledIsNoErrorOfItsOwnWhateverItsClock() throws Exception {
        for (int skew : List.of(0, -500, 500)) {
            TraceDetails details =
                    detailsOf(
                            failed(1, 0, 0, 100, "deadline exceeded")
                                    .setKind(SpanKind.SPAN_KIND_CLIENT),
                            failed(2, 1, skew + 1, skew + 103, "")
                                    .setKind(SpanKind.SPAN_KIND_SERVER),
                            span(3, 2, skew + 2, skew + 9),
                            failed(4, 2, skew + 10, skew + 102, "context canceled"));
            assertThat(details.cause().orElseThrow().getWaitingFor()).isEqualTo("shop span-4");
            assertThat(details.otherErrors()).isEmpty();
        }
    }

    @Test
    void aSpanThatOnlySendsTheResponseIsNoCause() throws Exception {
        KeyValue status = text("http.status_code", "502");
        assertThat(
                        messageOf(
                                failed(1, 0, 0, 100, "").addAttributes(status),
                                failed(2, 1, 10, 20, "deadlock"),
                                failed(3, 1, 30, 31, "")
                                        .setKind(SpanKind.SPAN_KIND_INTERNAL)
                                        .addAttributes(status)))
                .isEqualTo("deadlock");
    }

    @Test
    void theTopSpanStandsForAMissingRootAndAMethodGetsItsPath() throws Exception {
        Span.Builder top =
                span(2, 9, 0, 9).setName("GET").addAttributes(text("http.target", "/a?key=1"));
        assertThat(detailsOf(top, span(1, 2, 1, 2)).request())
                .isEqualTo(
                        TraceRequest.newBuilder()
                                .setServiceName("shop")
                                .setName("GET")
                                .setPath("/a")
                                .build());
    }

    @Test
    void readsTheMessagesOfZipkinAndJaeger() throws Exception {
        assertThat(messageOf(failed(1, 0, 0, 9, "").addAttributes(text("error", "no answer"))))
                .isEqualTo("no answer");
        Span.Event.Builder log =
                Span.Event.newBuilder()
                        .setName("error")
                        .addAttributes(text("message", "no driver"));
        assertThat(messageOf(failed(1, 0, 0, 9, "").addEvents(log))).isEqualTo("no driver");
    }

    @Test
    void theHintJoinsThoseOfTheQuery() {
        assertThat(DetailsHint.addedTo("{ } // all")).isEqualTo("{ } // all\nwith (details=true)");
        assertThat(DetailsHint.addedTo("{\n name = `😀` } with (order=`duration`)"))
                .isEqualTo("{\n name = `😀` } with (details=true, order=`duration`)");
        assertThat(DetailsHint.addedTo("{ name = ")).isEqualTo("{ name = ");
    }

    @ParameterizedTest
    @CsvSource({
        "http.response.status_code=503, FAILED",
        "http.status_code=429, REFUSED",
        "http.status_code=499, CANCELLED",
        "status=500 outcome=SERVER_ERROR, FAILED",
        "status=500, NO_ERRORS",
        "rpc.status_code=NOT_FOUND, REFUSED",
        "http.status_code=200 grpc.status_code=13, FAILED",
        "error.type=timeout, FAILED",
        "gen_ai.response.finish_reasons=error, FAILED",
        "gen_ai.response.finish_reasons=stop, NO_ERRORS"
    })
    void aResponseCountsWithoutTheStatusError(String attributes, TraceOutcome outcome)
            throws Exception {
        Span.Builder root = span(1, 0, 0, 9);
        Splitter.on(' ')
                .withKeyValueSeparator('=')
                .split(attributes)
                .forEach((key, value) -> root.addAttributes(text(key, value)));
        assertThat(detailsOf(root).outcome()).isEqualTo(outcome);
    }

    @Test
    void anEventCountsUnlessTheSpanReportsSuccess() throws Exception {
        Span.Builder job = span(1, 0, 0, 9);
        job.addEventsBuilder()
                .setName("job failed")
                .addAttributes(text("job.reason", "no address"));
        assertThat(messageOf(job)).isEqualTo("no address");
        assertThat(detailsOf(job.addAttributes(text("http.status_code", "200"))).outcome())
                .isEqualTo(TraceOutcome.NO_ERRORS);
    }

    @Test
    void aStatusOf200DoesNotProveThatTheTopOperationWasHandled() throws Exception {
        Span.Builder root = span(1, 0, 0, 100).addAttributes(text("http.status_code", "200"));
        Span.Builder operation = span(2, 1, 1, 90);
        Span.Builder field =
                failed(3, 2, 2, 80, "fetch failed").setKind(SpanKind.SPAN_KIND_INTERNAL);
        assertThat(detailsOf(root, operation, field).outcome()).isEqualTo(TraceOutcome.UNDECIDED);
        assertThat(detailsOf(root, operation, field.clone().setName("chat.stream")).outcome())
                .isEqualTo(TraceOutcome.FAILED);
        operation.addAttributes(text("graphql.operation.type", "query"));
        assertThat(detailsOf(root, operation, field).outcome()).isEqualTo(TraceOutcome.FAILED);
    }

    @Test
    void workThatNobodyWaitedForIsNotHandled() throws Exception {
        Span.Builder root = span(1, 0, 0, 100).addAttributes(text("http.status_code", "202"));
        assertThat(detailsOf(root, get(2, 90, 9_000_000, "http://a/", 503)).outcome())
                .isEqualTo(TraceOutcome.UNDECIDED);
        Span.Builder job = span(2, 1, 10, 90).setKind(SpanKind.SPAN_KIND_CONSUMER);
        assertThat(detailsOf(root, job, failed(3, 2, 20, 30, "down"), span(4, 2, 40, 50)).outcome())
                .isEqualTo(TraceOutcome.UNDECIDED);
    }

    @Test
    void anotherStatementOfTheSameNameIsNoRetry() throws Exception {
        TraceCause cause =
                detailsOf(
                                failed(1, 0, 0, 100, ""),
                                failed(2, 1, 10, 20, "duplicate key")
                                        .setName("db")
                                        .addAttributes(text("db.statement", "INSERT")),
                                span(3, 1, 30, 40)
                                        .setName("db")
                                        .addAttributes(text("db.statement", "ROLLBACK")))
                        .cause()
                        .orElseThrow();
        assertThat(cause.getMessage()).isEqualTo("duplicate key");
        assertThat(cause.getUncertain()).isFalse();
    }

    @Test
    void theReasonIsShownWhereverItWasRecorded() throws Exception {
        assertThat(messageOf(failed(1, 0, 0, 99, "too long"), get(2, 1, 9, "http://a/", 400)))
                .isEqualTo("too long");
        assertThat(
                        messageOf(
                                failed(1, 0, 0, 9, "pool is empty")
                                        .addEvents(exception("", "an error occurred"))))
                .isEqualTo("pool is empty");
        assertThat(
                        detailsOf(
                                        failed(1, 0, 0, 9, "cannot save")
                                                .addEvents(exception("IOError", "disk full")))
                                .cause()
                                .orElseThrow()
                                .getChainList())
                .map(TraceCause::getMessage)
                .containsExactly("cannot save", "disk full");
        assertThat(messageOf(failed(1, 0, 0, 9, "").addAttributes(text("grpc.message", "locked"))))
                .isEqualTo("locked");
        assertThat(
                        detailsOf(
                                        failed(1, 0, 0, 9, "")
                                                .addAttributes(
                                                        text("error.type", "java.io.IOException")))
                                .cause()
                                .orElseThrow()
                                .getExceptionType())
                .isEqualTo("java.io.IOException");
    }

    @Test
    void ofParallelCallsThatFailWithOneTextTheFirstIsBlamed() throws Exception {
        TraceDetails details =
                detailsOf(
                        failed(1, 0, 0, 100, ""),
                        failed(2, 1, 10, 50, "corrupt"),
                        failed(3, 1, 10, 60, "rpc error: corrupt"));
        assertThat(details.cause().orElseThrow().getName()).isEqualTo("span-2");
        assertThat(details.otherErrors()).isEmpty();
    }

    @Test
    void aCalleeThatNoticesTheDeadlineFirstIsStillWaitedFor() throws Exception {
        assertThat(
                        detailsOf(
                                        failed(1, 0, 0, 100, "deadline exceeded")
                                                .setKind(SpanKind.SPAN_KIND_CLIENT),
                                        failed(2, 1, 1, 99, "").setKind(SpanKind.SPAN_KIND_SERVER))
                                .cause()
                                .orElseThrow())
                .extracting(TraceCause::getMessage, TraceCause::getWaitingFor)
                .containsExactly("deadline exceeded", "shop span-2");
    }

    @Test
    void ofASpanThatIsSentTwiceTheLastReportCounts() throws Exception {
        assertThat(
                        messageOf(
                                span(1, 0, 0, 0),
                                span(2, 1, 5, 5),
                                failed(2, 1, 5, 50, "disk full"),
                                failed(1, 0, 0, 60, "a step failed")))
                .isEqualTo("disk full");
    }

    @Test
    void aSpanThatIsItsOwnParentNamesTheRequest() throws Exception {
        assertThat(detailsOf(span(1, 1, 0, 9)).request().getName()).isEqualTo("span-1");
    }

    @ParameterizedTest
    @CsvSource({
        "messaging.message.id",
        "messaging.kafka.offset",
        "messaging.message_id",
        "messaging.nats.sequence",
        "other"
    })
    void onlyTheSameMessageIsARetry(String key) throws Exception {
        Span.Builder batch = span(1, 0, 0, 400).setKind(SpanKind.SPAN_KIND_CONSUMER);
        Span.Builder first = consuming(failed(2, 1, 10, 50, "no postcode"), key, "7");
        assertThat(detailsOf(batch, first, consuming(span(3, 1, 60, 90), key, "8")).outcome())
                .isEqualTo(TraceOutcome.FAILED);
        assertThat(detailsOf(batch, first, consuming(span(3, 1, 60, 90), key, "7")).outcome())
                .isEqualTo(key.equals("other") ? TraceOutcome.FAILED : TraceOutcome.HANDLED);
    }

    @Test
    void aLaterAttemptCountsWhereverItHangs() throws Exception {
        String key = "messaging.message.id";
        Span.Builder root = span(1, 0, 0, 5).setKind(SpanKind.SPAN_KIND_PRODUCER);
        Span.Builder call = get(3, 12, 20, "http://mail/", 503).setParentSpanId(id(2));
        Span.Builder resend = span(4, 2, 21, 25).setKind(SpanKind.SPAN_KIND_PRODUCER);
        for (Span.Builder attempt : List.of(span(2, 1, 10, 30), failed(2, 1, 10, 30, "retry"))) {
            consuming(attempt, key, "7");
            Span.Builder again = consuming(span(5, 4, 60, 90), key, "7");
            assertThat(detailsOf(root, attempt, call, resend, again).outcome())
                    .isEqualTo(TraceOutcome.HANDLED);
            Span.Builder other = consuming(span(5, 4, 60, 90), key, "8");
            assertThat(detailsOf(root, attempt, call, resend, other).outcome())
                    .isNotEqualTo(TraceOutcome.HANDLED);
        }
    }

    @ParameterizedTest
    @CsvSource({"404, 40", "404, 90", "403, 90", "503, 40", "503, 90"})
    void aParallelCallDoesNotExplainAnUnrelatedException(int status, long millis) throws Exception {
        long ms = 1_000_000;
        TraceDetails details =
                detailsOf(
                        failed(1, 0, 0, 100 * ms, "")
                                .addEvents(exception("TypeError", "name of undefined")),
                        get(2, ms, 80 * ms, "http://accounts/", 200),
                        get(3, 2 * ms, millis * ms, "http://avatars/", status));
        assertThat(details.cause().orElseThrow())
                .extracting(TraceCause::getName, TraceCause::getMessage)
                .containsExactly("span-1", "name of undefined");
        assertThat(details.otherErrors())
                .extracting(TraceCause::getUncertain)
                .containsExactly(status == 503);
    }

    @Test
    void aFailedCallBeatsARefusedOneThatEndsLater() throws Exception {
        long ms = 1_000_000;
        Span.Builder bank = get(2, ms, 20 * ms, "http://bank/", 503);
        Span.Builder avatar = get(3, ms, 90 * ms, "http://avatars/", 404);
        assertThat(messageOf(failed(1, 0, 0, 100 * ms, ""), bank, avatar))
                .isEqualTo("HTTP 503 from bank/");
        Span.Builder refusing =
                span(1, 0, 0, 100 * ms).addAttributes(text("http.status_code", "404"));
        assertThat(messageOf(refusing, bank, avatar)).isEqualTo("HTTP 404 from avatars/");
    }

    @ParameterizedTest
    @CsvSource({
        "Connection was closed",
        "socket hang up",
        "read ECONNRESET",
        "Broken pipe",
        "use of closed network connection",
        "An I/O error occurred while sending to the backend."
    })
    void aConnectionThatClosesAtATimeoutIsItsConsequence(String text) throws Exception {
        TraceDetails details =
                detailsOf(
                        failed(1, 0, 0, 2700, "The timeout of 2500ms has been exceeded"),
                        failed(2, 1, 20, 2520, text).setKind(SpanKind.SPAN_KIND_CLIENT),
                        failed(3, 2, 21, 2510, text).setKind(SpanKind.SPAN_KIND_SERVER),
                        span(4, 3, 30, 3200).setKind(SpanKind.SPAN_KIND_CLIENT));
        assertThat(details.cause().orElseThrow())
                .extracting(TraceCause::getName, TraceCause::getWaitingFor)
                .containsExactly("span-1", "shop span-4");
        assertThat(details.otherErrors()).isEmpty();
        assertThat(messageOf(failed(1, 0, 0, 2700, "timeout"), failed(2, 1, 20, 90, text)))
                .isEqualTo(text);
    }

    @Test
    void aTimeoutNamesTheHostThatItsCalleeWaitedFor() throws Exception {
        TraceDetails details =
                detailsOf(
                        failed(1, 0, 0, 100, "timed out").setKind(SpanKind.SPAN_KIND_CLIENT),
                        span(2, 1, 1, 600).setKind(SpanKind.SPAN_KIND_SERVER),
                        span(3, 2, 2, 599)
                                .setKind(SpanKind.SPAN_KIND_CLIENT)
                                .addAttributes(text("server.address", "bank")));
        assertThat(details.cause().orElseThrow().getWaitingFor()).isEqualTo("shop span-3 to bank");
    }

    @Test
    void theStatusOkSilencesARefusalButNoFailure() throws Exception {
        Status.Builder ok = Status.newBuilder().setCode(Status.StatusCode.STATUS_CODE_OK);
        Span.Builder root = span(1, 0, 0, 9).setStatus(ok);
        assertThat(detailsOf(root.clone().addAttributes(text("http.status_code", "404"))).outcome())
                .isEqualTo(TraceOutcome.NO_ERRORS);
        assertThat(detailsOf(root.clone().addAttributes(text("http.status_code", "503"))).outcome())
                .isEqualTo(TraceOutcome.FAILED);
        root.addAttributes(text("status", "429")).addAttributes(text("outcome", "CLIENT_ERROR"));
        assertThat(detailsOf(root).outcome()).isEqualTo(TraceOutcome.REFUSED);
    }

    @Test
    void theCodesOfOtherRpcSystemsAreNotThoseOfGrpc() throws Exception {
        TraceDetails details =
                detailsOf(
                        failed(1, 0, 0, 9, "")
                                .addAttributes(text("rpc.system.name", "jsonrpc"))
                                .addAttributes(text("rpc.response.status_code", "1")));
        assertThat(details.outcome()).isEqualTo(TraceOutcome.FAILED);
        assertThat(details.cause().orElseThrow().getMessage()).isEqualTo("jsonrpc 1");
    }

    @Test
    void anEventWithoutAStatusLeavesTheRequestUndecided() throws Exception {
        Span.Builder root = span(1, 0, 0, 9);
        root.addEventsBuilder().setName("cache lookup failed");
        assertThat(detailsOf(root).outcome()).isEqualTo(TraceOutcome.UNDECIDED);
        Span.Builder consumer =
                span(1, 0, 0, 9)
                        .setKind(SpanKind.SPAN_KIND_CONSUMER)
                        .addEvents(exception("IOError", "no cache"));
        assertThat(detailsOf(consumer).outcome()).isEqualTo(TraceOutcome.UNDECIDED);
    }

    @Test
    void aLoneCallOrConnectionIsBackground() throws Exception {
        Span.Builder call = failed(1, 0, 0, 9, "refused").setKind(SpanKind.SPAN_KIND_CLIENT);
        Span.Builder connection = failed(2, 1, 1, 8, "refused").setName("tcp.connect");
        assertThat(detailsOf(call, connection).outcome()).isEqualTo(TraceOutcome.BACKGROUND);
        assertThat(detailsOf(call.clone().clearStatus()).request().getBackground()).isTrue();
        assertThat(detailsOf(call, span(2, 1, 1, 8).setKind(SpanKind.SPAN_KIND_SERVER)).outcome())
                .isEqualTo(TraceOutcome.FAILED);
    }

    @Test
    void backgroundWorkMayArriveInSeveralExportsOfOneService() throws Exception {
        Span.Builder call = failed(1, 0, 0, 9, "refused").setKind(SpanKind.SPAN_KIND_CLIENT);
        Span.Builder connection = failed(2, 1, 1, 8, "refused").setName("tcp.connect");
        for (String service : List.of("shop", "proxy")) {
            ResourceSpans.Builder earlier = export(service, connection);
            earlier.getResourceBuilder().addAttributes(text("host.name", "web-1"));
            assertThat(detailsOf(DetailsHint.CAUSE, earlier, export("shop", call)).outcome())
                    .isEqualTo(
                            service.equals("shop") ? TraceOutcome.BACKGROUND : TraceOutcome.FAILED);
        }
    }

    private static Span.Builder consuming(Span.Builder span, String key, String message) {
        return span.setName("process")
                .setKind(SpanKind.SPAN_KIND_CONSUMER)
                .addAttributes(text(key, message));
    }

    private static String messageOf(Span.Builder... spans) throws Exception {
        return detailsOf(spans).cause().orElseThrow().getMessage();
    }

    private static TraceDetails detailsOf(Span.Builder... spans) throws Exception {
        return detailsOf(DetailsHint.CAUSE, spans);
    }

    private static TraceDetails detailsOf(DetailsHint hint, Span.Builder... spans)
            throws Exception {
        return detailsOf(hint, export("shop", spans));
    }

    private static ResourceSpans.Builder export(String service, Span.Builder... spans) {
        ResourceSpans.Builder resource = ResourceSpans.newBuilder();
        resource.getResourceBuilder().addAttributes(text("service.name", service));
        List.of(spans).forEach(resource.addScopeSpansBuilder()::addSpans);
        return resource;
    }

    /** Searches recent spans and a block, which must agree. The query matches only the root. */
    private static TraceDetails detailsOf(DetailsHint hint, ResourceSpans.Builder... exports)
            throws Exception {
        TracesData.Builder data = TracesData.newBuilder();
        List.of(exports).forEach(data::addResourceSpans);
        SpanColumns columns = Traces.columns(data.build().toByteArray());
        String query = "{ name = `span-1` }";
        String detailed = TraceQl.withHint(query, hint.text());
        TraceTable stored = TableSource.written(columns, BlockVersion.VPARQUET5).table(0);
        TraceMatch match = search(detailed, new SpanTable(columns));
        assertThat(search(detailed, stored).details()).isEqualTo(match.details());
        assertThat(TraceMatch.fromProto(match.toProto(false)).details()).isEqualTo(match.details());
        String outcome = match.details().outcome().word();
        assertThat(
                        search(
                                        "{ trace:outcome = `"
                                                + (outcome.isEmpty() ? "ok" : outcome)
                                                + "` }",
                                        stored)
                                .traceId())
                .isEqualTo(match.traceId());
        assertThat(search(query, stored).details()).isEqualTo(TraceDetails.NONE);
        return match.details();
    }

    private static TraceMatch search(String query, TraceTable table) {
        TopTraces result = new TopTraces(1);
        SearchExecutor.of(TraceQl.parseAndValidate(query))
                .evaluate(table, SearchRequest.EVERYTHING, result, new SearchStats());
        return result.results().getFirst();
    }

    private static Span.Builder span(long id, long parent, long start, long end) {
        return Span.newBuilder()
                .setTraceId(id(1).concat(id(1)))
                .setSpanId(id(id))
                .setParentSpanId(parent == 0 ? ByteString.EMPTY : id(parent))
                .setName("span-" + id)
                .setStartTimeUnixNano(1000 + start)
                .setEndTimeUnixNano(1000 + end);
    }

    private static Span.Builder failed(long id, long parent, long start, long end, String message) {
        return span(id, parent, start, end)
                .setStatus(
                        Status.newBuilder()
                                .setCode(Status.StatusCode.STATUS_CODE_ERROR)
                                .setMessage(message));
    }

    /** An HTTP call of the root. */
    private static Span.Builder get(long id, long start, long end, String url, int status) {
        return (status < 400 ? span(id, 1, start, end) : failed(id, 1, start, end, ""))
                .setName("GET")
                .setKind(SpanKind.SPAN_KIND_CLIENT)
                .addAttributes(text("url.full", url))
                .addAttributes(
                        KeyValue.newBuilder()
                                .setKey("http.response.status_code")
                                .setValue(AnyValue.newBuilder().setIntValue(status)));
    }

    private static Span.Event.Builder exception(String type, String message) {
        return Span.Event.newBuilder()
                .setName("exception")
                .addAttributes(text("exception.type", type))
                .addAttributes(text("exception.message", message));
    }

    private static KeyValue text(String key, String value) {
        return KeyValue.newBuilder()
                .setKey(key)
                .setValue(AnyValue.newBuilder().setStringValue(value))
                .build();
    }

    private static ByteString id(long id) {
        return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(id).array());
    }
}
