package io.tempo.core.cause;

import com.google.common.hash.Hashing;

import io.tempo.core.names.DependencyNamer;
import io.tempo.core.names.MessageNormalizer;
import io.tempo.core.tempopb.TraceCause;

import java.nio.charset.StandardCharsets;

/**
 * The fields by which errors are grouped: errors with equal keys count as the same error.
 *
 * @param service the full name, as {@link io.tempo.core.names.ServiceNamer} has it
 * @param message the message with placeholders for ids and numbers; "" if the span has only a code,
 *     or is a time-out, whose wording depends on whether the caller or the callee noticed it first
 */
public record ErrorKey(
        String service,
        String operation,
        String exceptionType,
        String code,
        String peer,
        String message) {

    /**
     * The message that stands for all rare messages of an operation that has very many different
     * ones.
     */
    public static final String OTHER_MESSAGES = "(other messages)";

    /** The one key of all requests that were refused because they match no route. */
    public static final ErrorKey WITHOUT_ROUTE =
            new ErrorKey("", "", "", "", "", "Requests without a route");

    /**
     * The key of an error from a search with {@link DetailsHint#ERRORS}, whose message is still as
     * it was sent.
     */
    public static ErrorKey of(TraceCause error) {
        return ofMasked(masked(error).build());
    }

    /**
     * Returns a copy of an error with placeholders for the ids and numbers in its message, and
     * without its span id and its times.
     */
    static TraceCause.Builder masked(TraceCause error) {
        return error.toBuilder()
                .setMessage(
                        error.getMessageField().isEmpty()
                                ? ""
                                : MessageNormalizer.ofMessage(error.getMessage()))
                .clearSpanID()
                .clearStartTimeUnixNano()
                .clearEndTimeUnixNano();
    }

    /**
     * The key of an error whose message already has placeholders for ids and numbers, as in a
     * {@link ErrorAnalysis.Origin}.
     */
    public static ErrorKey ofMasked(TraceCause error) {
        if (error.getLacksRoute()) {
            return WITHOUT_ROUTE;
        }
        return new ErrorKey(
                error.getServiceName(),
                error.getName(),
                error.getExceptionType(),
                error.getCode(),
                DependencyNamer.atAnyAddress(error.getPeer()),
                error.getWaitingFor().isEmpty() ? error.getMessage() : "");
    }

    /**
     * Returns a key like {@link #ofMasked}, but without the data that a log record adds. Incidents
     * use this key, since a record may reach the block of its span only with a later compaction.
     */
    public static ErrorKey ofSpanAlone(TraceCause error) {
        return ofMasked(error.hasWithoutLog() ? error.getWithoutLog() : error);
    }

    /** The TraceQL condition for a masked message, in the field from which it was read. */
    public static String messageCondition(String field, String masked) {
        return field.equals(InnermostException.FIELD)
                ? MessageNormalizer.containing(field, masked)
                : MessageNormalizer.condition(field, masked);
    }

    public ErrorKey withOtherMessages() {
        return new ErrorKey(service, operation, exceptionType, code, peer, OTHER_MESSAGES);
    }

    /** An id for this key: 16 hexadecimal digits, which are equal in every process. */
    public String id() {
        String text = String.join("\0", service, operation, exceptionType, code, peer, message);
        return Hashing.farmHashFingerprint64().hashString(text, StandardCharsets.UTF_8).toString();
    }
}
