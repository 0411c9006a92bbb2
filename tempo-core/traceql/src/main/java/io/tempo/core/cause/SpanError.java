package io.tempo.core.cause;

import com.google.common.base.Ascii;
import com.google.common.primitives.Ints;

import io.tempo.core.cause.SpanTextReader.Value;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.names.DependencyNamer;
import io.tempo.core.names.MessageNormalizer;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.traceql.SpanKind;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The error of a failed span, or an exception that was logged in a span. Collects the type, the
 * message and the code from the span's events, attributes and status, and classifies the error, for
 * example as a time-out.
 */
final class SpanError {

    private static final int MAX_MESSAGE_LENGTH = 500;

    private static final Pattern CANCELLATION =
            Pattern.compile(
                    "(?i)cancel(l?ed|lation)|AbortError|(operation|request) (was )?aborted");
    private static final Pattern CLASS_NAME = Pattern.compile("[\\w.$:\\\\]*(Exception|Error)");
    private static final Pattern TIMEOUT =
            Pattern.compile("(?i)time(d ?| |-)?out|deadline|^(504|408)$");

    private static final Pattern HANG_UP =
            Pattern.compile(
                    "(?i)(connection|socket|stream|channel)\\W?(\\w+"
                        + " ){0,3}(closed|reset|abort|terminated|lost)|closed ?(by|channel|(network"
                        + " )?connection)|I/O error occurred|(side|peer|prematurely) closed|hang"
                        + " ?up|disconnect|broken"
                        + " ?pipe|ECONNRESET|EPIPE|\\bEOF|(premature|http)close|RST_STREAM");

    /**
     * Matches the types of programming errors, such as {@code NullPointerException}, whose texts
     * say nothing about an earlier call.
     */
    private static final Pattern BUG =
            Pattern.compile(
                    "(^|\\.)(Type|Reference|Attribute|Key|Index|Name|NoMethod|ZeroDivision)Error$"
                        + "|(Null(Pointer|Reference)|ClassCast|IndexOutOf\\w+|Arithmetic)Exception$");

    private static final Pattern ONLY_STATUS =
            Pattern.compile(
                    "(?i)(http|status( code)?|error|[\\d\\W])*+(internal server error|bad"
                            + " gateway|service unavailable|not found)?");

    /** Matches codes of at least two words. Single words such as "error" explain nothing. */
    private static final Pattern WORDS =
            Pattern.compile("[a-zA-Z]++(?:[_. -][a-zA-Z]++)++|[A-Z][a-z]++(?:[A-Z][a-z]++)++");

    /** Matches what servers report as the route of a request that matches none of their routes. */
    private static final Pattern NO_ROUTE =
            Pattern.compile("(?i)\\P{L}*|.*(not.?found|unknown|unmatched|no.?route).*");

    private final SpanTree tree;
    private final SpanTextReader texts;
    private final int span;
    private Value type = Value.ABSENT;
    private Value message = Value.ABSENT;
    private Value codeField = Value.ABSENT;
    private String code = "";
    private boolean hasException;

    /** The event that has the exception type; -1 if there is none. */
    private int exceptionEvent = -1;

    /** Whether the type and the message are those of a log record. */
    private boolean isLogged;

    /** The log record that carries the exception. */
    private Logged record;

    /** The text that precedes the code in a message, such as "HTTP ". */
    private String protocol = "";

    /** A log record: its event, and the row of the span or stored record that has the event. */
    private record Logged(int row, int event) {}

    private SpanError(SpanTree tree, SpanTextReader texts, int span) {
        this.tree = tree;
        this.texts = texts;
        this.span = span;
    }

    /**
     * Reads the error of a span, or an exception from a log record.
     *
     * @param row the position of either in the table
     */
    static SpanError of(SpanTree tree, SpanTextReader texts, int row) {
        boolean isLogged = tree.isLogged(row);
        int span = isLogged && tree.parent(row) != SpanTree.NONE ? tree.parent(row) : row;
        SpanError error = new SpanError(tree, texts, span);
        if (isLogged) {
            error.readLogged(new Logged(row, texts.lastEvent(row)));
        } else {
            error.readException();
        }
        Logged logged =
                error.hasText() || !tree.hasFailed(span)
                        ? null
                        : error.mostSevereLogged().orElse(null);
        if (logged != null && error.severity(logged) >= LogRecordSpans.ERROR_SEVERITY) {
            error.readLogged(logged);
        }
        error.readRest();
        if (logged != null && !error.hasText()) {
            // A warning explains a failure only if nothing else does.
            error = new SpanError(tree, texts, span);
            error.readLogged(logged);
            error.readRest();
        }
        return error;
    }

    /**
     * Reads the error of a span without its log records. Only such errors decide whether and where
     * a request failed, so that this is the same before and after the records arrive.
     */
    static SpanError ofSpanAlone(SpanTree tree, SpanTextReader texts, int span) {
        SpanError error = new SpanError(tree, texts, span);
        error.readException();
        error.readRest();
        return error;
    }

    /** The error of the same span without log records; empty unless one explains its failure. */
    Optional<SpanError> withoutLog() {
        return isLogged && tree.hasFailed(span)
                ? Optional.of(ofSpanAlone(tree, texts, span))
                : Optional.empty();
    }

    private void readRest() {
        readErrorLog();
        readFailureEvent();
        readCode();
        readMessage();
    }

    /** The last of the span's log records with the highest severity. */
    private Optional<Logged> mostSevereLogged() {
        List<Logged> all = new ArrayList<>();
        tree.loggedIn(span).forEach(row -> all.add(new Logged(row, texts.lastEvent(row))));
        // A trace that was saved and sent again has its records as events of their spans.
        for (Deque<Integer> open = new ArrayDeque<>(List.of(span)); !open.isEmpty(); ) {
            int row = open.pop();
            IntStream.rangeClosed(texts.firstEvent(row), texts.lastEvent(row))
                    .filter(texts::isLogged)
                    .forEach(event -> all.add(new Logged(row, event)));
            open.addAll(Ints.asList(SpanTree.filter(tree.children(row), tree::passesLogsOn)));
        }
        return all.reversed().stream()
                .max(Comparator.comparingLong(this::severity).thenComparingLong(this::nanos));
    }

    private long severity(Logged logged) {
        Value severity =
                logged.event < texts.firstEvent(logged.row)
                        ? Value.ABSENT
                        : texts.ofEvent(logged.event, LogRecordSpans.SEVERITY);
        return severity.isNumber()
                ? Long.parseLong(severity.text())
                : LogRecordSpans.ERROR_SEVERITY;
    }

    private long nanos(Logged logged) {
        return tree.start(logged.row)
                + (tree.isLogged(logged.row) ? 0 : texts.nanosSinceStart(logged.event));
    }

    /** Reads the type and the message from the span's last exception event that has either. */
    private void readException() {
        int first = texts.firstEvent(span);
        for (int event = texts.lastEvent(span); event >= first && !hasText(); event--) {
            if (!texts.isLogged(event)) {
                readException(event);
            }
        }
    }

    private void readException(int event) {
        type = texts.ofEvent(event, "exception.type");
        message = texts.ofEvent(event, "exception.message");
        exceptionEvent = type.isPresent() ? event : -1;
    }

    private void readLogged(Logged logged) {
        if (logged.event >= texts.firstEvent(logged.row)) {
            readException(logged.event);
        }
        isLogged = hasText();
        record = logged;
    }

    /**
     * Whether the text is that of a log record which says nothing about the failure of another
     * span: a warning, or one that was logged before that span began.
     */
    boolean isLoggedApartFrom(int other) {
        return isLogged
                && (severity(record) < LogRecordSpans.ERROR_SEVERITY
                        || nanos(record) < tree.start(other));
    }

    private void readErrorLog() {
        int first = texts.firstEvent(span);
        for (int event = texts.lastEvent(span); event >= first && !hasText(); event--) {
            type = texts.ofEvent(event, "error.kind");
            message = texts.ofEvent(event, "error.message", "error.object", "error");
            if (hasText()
                    || Ascii.equalsIgnoreCase(texts.eventName(event), "error")
                    || Ascii.equalsIgnoreCase(texts.ofEvent(event, "level").text(), "error")) {
                Value logged = texts.ofEvent(event, "message");
                if (logged.isPresent() && !message.field().equals("event.error")) {
                    message = logged;
                } else if (!hasText() && !Ascii.equalsIgnoreCase(texts.eventName(event), "error")) {
                    message = new Value("event:name", texts.eventName(event), false);
                }
            }
        }
    }

    /**
     * Takes the message from an event such as "job failed", but only if the span has no better
     * text.
     */
    private void readFailureEvent() {
        for (int event = texts.lastEvent(span);
                event >= texts.firstEvent(span) && !hasText();
                event--) {
            if (SemanticConventions.isFailureEvent(texts.eventName(event))
                    && !texts.isLogged(event)) {
                message = texts.reasonOf(event);
                if (!message.isPresent() && !tree.hasErrorStatus(span)) {
                    message = new Value("event:name", texts.eventName(event), false);
                }
            }
        }
    }

    private void readCode() {
        hasException = hasText();
        Value errorType = texts.ofSpan(span, List.of(SemanticConventions.ERROR_TYPE));
        if (!hasException
                && errorType.isPresent()
                && CLASS_NAME.matcher(errorType.text()).matches()) {
            type = errorType;
        }
        Value result = texts.ofSpan(span, SemanticConventions.RESULT);
        String grpc = texts.grpcStatus(span);
        if (texts.httpStatus(span) >= 400) {
            codeField = texts.httpStatusValue(span);
            protocol = "HTTP ";
            code = codeField.text();
        } else if (!grpc.isEmpty() && !grpc.equals("OK")) {
            codeField = texts.grpcStatusValue(span);
            protocol = texts.rpcSystem(span) + " ";
            code = grpc;
        } else if (SemanticConventions.isFailedResult(result.text())) {
            codeField = result;
            protocol = "result ";
            code = result.text();
        } else {
            Value other = texts.ofSpan(span, SemanticConventions.ERROR_CODE);
            if (!other.text().equals(type.text())) {
                codeField = other;
                code = other.text();
            }
        }
    }

    private void readMessage() {
        // An exception without a type is not the original, but a summary by the instrumentation.
        boolean isSummary = !type.isPresent() && message.field().equals("event.exception.message");
        if (isLogged) {
            // Keep the message of the log record, because the TraceQL filter for this error
            // searches for it in the span that carries the logged exception.
            return;
        }
        if (!isInformative(message) || (isSummary && !otherStatusMessage().isEmpty())) {
            message = texts.statusMessage(span);
        }
        if (!isInformative(message)) {
            message = texts.ofSpan(span, SemanticConventions.ERROR_MESSAGE);
        }
        if (!isInformative(message)) {
            message = Value.ABSENT;
        }
    }

    /**
     * Whether a text says more than that there was an error. Zipkin's tag {@code error} is often
     * only a flag, or the status code again.
     */
    private boolean isInformative(Value text) {
        return text.isPresent()
                && !text.text().equals(code)
                && !Ascii.equalsIgnoreCase(text.text(), "true")
                && !Ascii.equalsIgnoreCase(text.text(), "false");
    }

    /** The span's status message if it adds something to the error's type and message; else "". */
    String otherStatusMessage() {
        Value status = texts.statusMessage(span);
        return isInformative(status)
                        && !(type.text() + ": " + message.text()).contains(status.text())
                ? status.text()
                : "";
    }

    /** The error's message; "" if the span has only a type or a code. */
    String message() {
        return message.text();
    }

    int span() {
        return span;
    }

    /** Whether the span has an exception or a message, not only a code. */
    boolean hasText() {
        return type.field().startsWith("event") || message.isPresent();
    }

    /** Whether the error was recorded as an event, which is done where it is thrown or caught. */
    boolean hasException() {
        return hasException;
    }

    /**
     * Whether this error's text contains another error's message or, if that has none, its type or
     * code.
     */
    boolean repeats(SpanError other) {
        String text = message.text();
        return other.message.isPresent()
                ? text.contains(other.message.text())
                : Stream.of(other.type.text(), other.code)
                        .filter(part -> !part.isEmpty())
                        .anyMatch(part -> text.contains(part) || part.equals(type.text()));
    }

    /** Whether two errors of one trace are one error that was reported or wrapped twice. */
    boolean isSameAs(SpanError other) {
        return repeats(other) || (other.hasText() && other.repeats(this));
    }

    /** Whether the callee refused the request, which callers often expect. */
    boolean isRefusal() {
        return tree.outcome(span) == SpanOutcome.REFUSED;
    }

    boolean isCancellation() {
        return tree.outcome(span) == SpanOutcome.CANCELLED
                || SemanticConventions.isClientAbort(type.text())
                || (mentions(CANCELLATION) && !isTimeout());
    }

    boolean isTimeout() {
        return mentions(TIMEOUT);
    }

    /** Whether a connection was closed before its response. */
    boolean isHangUp() {
        return mentions(HANG_UP);
    }

    boolean isBug() {
        return BUG.matcher(type.text()).find();
    }

    boolean isNotFound() {
        return code.equals("404") || code.equals("NOT_FOUND");
    }

    /** Whether a call only found no value, as after a cache miss. */
    boolean isNoValue() {
        return isRefusal() && SemanticConventions.isNoValue(message.text());
    }

    /** Whether the error has an exception, or a message that says more than its HTTP status. */
    boolean explainsItself() {
        return hasException || (hasText() && !ONLY_STATUS.matcher(message.text()).matches());
    }

    /** The code if it is a word, such as {@code context_length_exceeded}; else "". */
    String codeInWords() {
        return protocol.isEmpty() && WORDS.matcher(code).matches() ? code : "";
    }

    /** Whether only an event says that the span failed: it has no status and no code. */
    boolean isOnlyAnEvent() {
        return !tree.hasErrorStatus(span)
                && code.isEmpty()
                && !texts.ofSpan(span, List.of(SemanticConventions.ERROR_TYPE)).isPresent();
    }

    /**
     * Whether a root refused a request that matches none of its routes, such as the request of a
     * robot.
     */
    private boolean lacksRoute() {
        if (tree.parent(span) != SpanTree.NONE
                || !tree.is(span, SpanKind.SERVER)
                || !isRefusal()
                || texts.httpStatus(span) == 0
                || Arrays.stream(tree.spans()).anyMatch(tree::isOutgoing)) {
            return false;
        }
        String operation = texts.operation(span);
        if (!isNotFound() && !code.equals("405")) {
            // Rate limits and checks of credentials often run before routing, and their refusals
            // can be an outage.
            return OperationNamer.isOnlyMethod(operation)
                    && (isLogged || !hasText())
                    && !code.matches("401|408|429");
        }
        String path = texts.path(span);
        return OperationNamer.isOnlyMethod(operation)
                || NO_ROUTE.matcher(operation.substring(operation.indexOf(' ') + 1)).matches()
                || (!texts.ofSpan(span, SemanticConventions.ROUTE).isPresent()
                        && !path.isEmpty()
                        && texts.name(span).endsWith(path));
    }

    boolean isUnansweredCall() {
        return tree.is(span, SpanKind.CLIENT) && !texts.hasResponse(span);
    }

    private boolean mentions(Pattern words) {
        return texts.mentions(code, words)
                || texts.mentions(type.text(), words)
                || texts.mentions(message.text(), words);
    }

    /**
     * Converts the error to a protobuf message of the API.
     *
     * @param withFilter whether the message includes the span's times and a TraceQL filter for such
     *     errors
     */
    TraceCause.Builder toProto(boolean withFilter) {
        boolean outgoing = tree.isOutgoing(span);
        String peer = outgoing ? texts.peer(span) : "";
        TraceCause.Builder error =
                TraceCause.newBuilder()
                        .setSpanID(HexFormat.of().toHexDigits(tree.id(span)))
                        .setServiceName(texts.service(span))
                        .setName(texts.operation(span))
                        .setExceptionType(cut(typeName()))
                        .setMessage(cut(hasText() ? message.text() : codeText(peer)))
                        .setPeer(cut(peer))
                        .setCode(cut(code))
                        .setLacksRoute(lacksRoute());
        Optional<InnermostException> cause = rootCause();
        cause.ifPresent(
                root -> error.setExceptionType(cut(root.type())).setMessage(cut(root.message())));
        String hasCause =
                cause.map(root ->
                                MessageNormalizer.containing(InnermostException.FIELD, root.type()))
                        .orElse("");
        if (withFilter) {
            error.setMessageField(cause.isPresent() ? InnermostException.FIELD : message.field())
                    .setFilter(
                            both(
                                    filter(outgoing ? texts.host(span) : Value.ABSENT),
                                    isLogged ? "" : hasCause))
                    .setStartTimeUnixNano(tree.start(span))
                    .setEndTimeUnixNano(tree.end(span));
        }
        if (withFilter && isLogged) {
            String ofType = type.isPresent() ? type.condition() : "";
            String isRecord =
                    tree.isLogged(record.row)
                            ? LogRecordSpans.CONDITION
                            : "event." + LogRecordSpans.SEVERITY + " != nil";
            error.setLoggedFilter(both(isRecord, both(ofType, hasCause)));
        }
        return error;
    }

    /** Joins two TraceQL conditions, either of which may be empty. */
    private static String both(String a, String b) {
        return a.isEmpty() || b.isEmpty() ? a + b : a + " && " + b;
    }

    /** The cause of a wrapper exception. */
    private Optional<InnermostException> rootCause() {
        if (exceptionEvent < 0 || !InnermostException.mayBeWrapper(type.text(), message.text())) {
            return Optional.empty();
        }
        return InnermostException.in(texts.ofEvent(exceptionEvent, "exception.stacktrace").text());
    }

    /**
     * The exception's type, or "" if it is only a number and there is a message. JavaScript's SDK
     * sends an error's code in place of its type, such as 23 for a time-out.
     */
    private String typeName() {
        return message.isPresent() && type.text().chars().allMatch(Character::isDigit)
                ? ""
                : type.text();
    }

    private String filter(Value host) {
        List<String> conditions = new ArrayList<>();
        if (!tree.hasErrorStatus(span)) {
            conditions.add(tree.outcome(span).condition());
        }
        Stream.of(isLogged ? Value.ABSENT : type, codeField)
                .filter(Value::isPresent)
                .map(Value::condition)
                .forEach(conditions::add);
        if (host.isPresent()) {
            conditions.add(
                    host.isNumber()
                            ? host.condition()
                            : DependencyNamer.hostCondition(host.field(), host.text()));
        }
        return String.join(" && ", conditions);
    }

    private String codeText(String peer) {
        if (peer.isEmpty()) {
            return protocol + code;
        }
        String target = peer + texts.path(span);
        return code.isEmpty()
                ? "call to " + target + " failed"
                : protocol + code + " from " + target;
    }

    static String cut(String text) {
        return MessageNormalizer.cut(text, MAX_MESSAGE_LENGTH);
    }
}
