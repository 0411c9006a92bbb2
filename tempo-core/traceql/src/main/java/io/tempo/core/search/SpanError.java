package io.tempo.core.search;

import com.google.common.base.Ascii;

import io.tempo.core.search.SpanTexts.Value;
import io.tempo.core.tempopb.TraceCause;

import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a failed span says about its error. */
final class SpanError {

    private static final int MAX_MESSAGE_LENGTH = 500;

    /** By number, as in grpc/doc/statuscodes.md. */
    private static final List<String> GRPC_CODES =
            List.of(
                    "OK",
                    "CANCELLED",
                    "UNKNOWN",
                    "INVALID_ARGUMENT",
                    "DEADLINE_EXCEEDED",
                    "NOT_FOUND",
                    "ALREADY_EXISTS",
                    "PERMISSION_DENIED",
                    "RESOURCE_EXHAUSTED",
                    "FAILED_PRECONDITION",
                    "ABORTED",
                    "OUT_OF_RANGE",
                    "UNIMPLEMENTED",
                    "INTERNAL",
                    "UNAVAILABLE",
                    "DATA_LOSS",
                    "UNAUTHENTICATED");

    private final SpanTree tree;
    private final SpanTexts texts;
    private final int span;
    private Value type = Value.ABSENT;
    private Value message = Value.ABSENT;
    private Value codeField = Value.ABSENT;
    private String code = "";

    /** "HTTP ", "gRPC ", or "" for the code of another protocol. */
    private String protocol = "";

    private SpanError(SpanTree tree, SpanTexts texts, int span) {
        this.tree = tree;
        this.texts = texts;
        this.span = span;
    }

    static SpanError of(SpanTree tree, SpanTexts texts, int span) {
        SpanError error = new SpanError(tree, texts, span);
        error.readEvents();
        error.readCode();
        error.readMessage();
        return error;
    }

    /** Type and message come from one event: the last exception, else the last error log. */
    private void readEvents() {
        int first = texts.firstEvent(span);
        for (int event = texts.lastEvent(span); event >= first && !hasText(); event--) {
            type = texts.ofEvent(event, "exception.type");
            message = texts.ofEvent(event, "exception.message");
        }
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

    private void readCode() {
        Value grpc = texts.ofSpan(span, "rpc.grpc.status_code");
        if (texts.httpStatus(span) >= 400) {
            codeField = texts.httpStatusValue(span);
            protocol = "HTTP ";
            code = codeField.text();
        } else if (grpc.isPresent() && !grpc.text().equals("0")) {
            codeField = grpc;
            protocol = "gRPC ";
            long number = grpc.isNumber() ? Long.parseLong(grpc.text()) : -1;
            code =
                    number > 0 && number < GRPC_CODES.size()
                            ? GRPC_CODES.get((int) number)
                            : grpc.text();
        } else {
            Value other = texts.ofSpan(span, "db.response.status_code", "error.type");
            if (!other.text().equals(type.text())) {
                codeField = other;
                code = other.text();
            }
        }
    }

    private void readMessage() {
        if (!isInformative(message)) {
            message = texts.statusMessage(span);
        }
        if (!isInformative(message)) {
            message =
                    texts.ofSpan(span, "error.message", "error.msg", "exception.message", "error");
        }
        if (!isInformative(message)) {
            message = Value.ABSENT;
        }
    }

    /** Zipkin's tag {@code error} is often only a flag, or the status code again. */
    private boolean isInformative(Value text) {
        return text.isPresent()
                && !text.text().equals(code)
                && !Ascii.equalsIgnoreCase(text.text(), "true")
                && !Ascii.equalsIgnoreCase(text.text(), "false");
    }

    /** Whether the span has an exception or a message, not only a code. */
    boolean hasText() {
        return type.isPresent() || message.isPresent();
    }

    /** Whether the error was recorded as an event, which is done where it is thrown or caught. */
    boolean hasException() {
        return type.isPresent() || message.field().startsWith("event");
    }

    /** Whether this error repeats or wraps another one. */
    boolean repeats(SpanError other) {
        String text = message.text();
        return other.message.isPresent()
                ? text.contains(other.message.text())
                : Stream.of(other.type.text(), other.code)
                        .filter(part -> !part.isEmpty())
                        .anyMatch(part -> text.contains(part) || part.equals(type.text()));
    }

    /** Whether the callee refused the request, which callers often expect. */
    boolean isRefusal() {
        return protocol.equals("HTTP ") ? code.startsWith("4") : code.equals("NOT_FOUND");
    }

    boolean isCancellation() {
        return Stream.of(code, type.text(), message.text())
                .anyMatch(text -> Ascii.toLowerCase(text).matches("(?s).*cancel(l?ed|lation).*"));
    }

    /**
     * The error as API message.
     *
     * @param withFilter whether it says how to search for such errors
     */
    TraceCause toProto(boolean withFilter) {
        boolean outgoing = tree.isOutgoing(span);
        String peer = outgoing ? texts.peer(span) : "";
        TraceCause.Builder error =
                TraceCause.newBuilder()
                        .setSpanID(HexFormat.of().toHexDigits(tree.id(span)))
                        .setServiceName(texts.service(span))
                        .setName(texts.name(span))
                        .setExceptionType(cut(type.text()))
                        .setMessage(cut(hasText() ? message.text() : codeText(peer)))
                        .setPeer(cut(peer))
                        .setCode(cut(code));
        if (withFilter) {
            error.setMessageField(message.field())
                    .setFilter(
                            Stream.of(type, codeField, outgoing ? texts.host(span) : Value.ABSENT)
                                    .filter(Value::isPresent)
                                    .map(Value::condition)
                                    .collect(Collectors.joining(" && ")));
        }
        return error.build();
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

    private static String cut(String text) {
        if (text.length() <= MAX_MESSAGE_LENGTH) {
            return text;
        }
        int end = MAX_MESSAGE_LENGTH - 1;
        return text.substring(0, Character.isLowSurrogate(text.charAt(end)) ? end - 1 : end) + "…";
    }
}
