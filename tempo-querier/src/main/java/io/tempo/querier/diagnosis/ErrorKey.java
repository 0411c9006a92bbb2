package io.tempo.querier.diagnosis;

import com.google.common.hash.Hashing;

import io.tempo.core.cause.Peers;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.tempopb.TraceCause;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/**
 * What tells one error from another.
 *
 * @param message masked; "" if the span has only a code, or is a time-out, whose words depend on
 *     which side noticed it first
 */
record ErrorKey(
        String service,
        String operation,
        String exceptionType,
        String code,
        String peer,
        String message) {

    /** Stands for the rare messages of an operation that has very many. */
    static final String OTHER_MESSAGES = "(other messages)";

    static ErrorKey of(TraceCause error) {
        return new ErrorKey(
                error.getServiceName(),
                Masks.ofName(error.getName()),
                error.getExceptionType(),
                error.getCode(),
                Peers.masked(error.getPeer()),
                error.getMessageField().isEmpty() || !error.getWaitingFor().isEmpty()
                        ? ""
                        : Masks.ofMessage(error.getMessage()));
    }

    /** The errors of a trace, its cause first. */
    static List<TraceCause> errorsOf(TraceMatch trace) {
        return Stream.concat(
                        trace.details().cause().stream(), trace.details().otherErrors().stream())
                .toList();
    }

    ErrorKey withOtherMessages() {
        return new ErrorKey(service, operation, exceptionType, code, peer, OTHER_MESSAGES);
    }

    /** 16 hexadecimal digits, the same in every process. */
    String id() {
        String text = String.join("\0", service, operation, exceptionType, code, peer, message);
        return Hashing.farmHashFingerprint64().hashString(text, StandardCharsets.UTF_8).toString();
    }
}
