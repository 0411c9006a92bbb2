package io.tempo.core.cause;

import io.tempo.core.tempopb.TraceCause;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Collects the evidence for the cause of a failed request: the error texts of the failed spans from
 * the top of the trace down to the cause.
 */
final class ErrorChain {

    private static final int MAX_LENGTH = 10;

    /**
     * A message that contains an error's code and has at most this many characters is taken to only
     * restate the code, and not to explain it.
     */
    private static final int SHORT_MESSAGE = 50;

    private ErrorChain() {}

    /**
     * Lists each distinct error text once, at the deepest span that has it. The list is empty if
     * there is only one text.
     */
    static List<TraceCause> of(SpanTree tree, SpanTextReader texts, int cause) {
        Map<String, TraceCause> byText = new LinkedHashMap<>();
        Set<String> codes = new HashSet<>();
        for (int span = cause;
                span != SpanTree.NONE && byText.size() < MAX_LENGTH;
                span = tree.parent(span)) {
            if (!tree.hasFailed(span)) {
                continue;
            }
            SpanError error = SpanError.of(tree, texts, span);
            TraceCause link = error.toProto(false).build();
            boolean hasNewCode = !link.getCode().isEmpty() && codes.add(link.getCode());
            if (span == cause || error.hasText() || hasNewCode) {
                byText.putIfAbsent(
                        link.getMessage().isEmpty() ? link.getExceptionType() : link.getMessage(),
                        link);
            }
            String status = SpanError.cut(error.otherStatusMessage());
            if (!status.isEmpty()) {
                byText.putIfAbsent(
                        status, link.toBuilder().clearExceptionType().setMessage(status).build());
            }
        }
        return byText.size() < 2 ? List.of() : List.copyOf(byText.values()).reversed();
    }

    /**
     * Finds an explanation for an error that has a code but no text, such as a call that got HTTP
     * 404. It is the message of the nearest failed ancestor in the same service, such as "no such
     * user", or else its code, such as {@code context_length_exceeded}. The message of a
     * programming error, such as a {@code NullPointerException}, describes another problem, so it
     * is skipped unless it repeats the code.
     */
    static Optional<String> reasonFor(SpanError bare, List<SpanError> above, SpanTextReader texts) {
        return above.stream()
                .takeWhile(error -> texts.service(error.span()).equals(texts.service(bare.span())))
                .filter(error -> !error.isBug() || error.repeats(bare))
                .filter(error -> !error.isLoggedApartFrom(bare.span()))
                .filter(error -> error.hasException() || texts.httpStatus(error.span()) == 0)
                .map(error -> reasonIn(error, bare))
                .filter(reason -> !reason.isEmpty())
                .findFirst();
    }

    private static String reasonIn(SpanError error, SpanError bare) {
        if (error.message().length() > (error.repeats(bare) ? SHORT_MESSAGE : 0)) {
            return error.message();
        }
        return error.codeInWords().isEmpty() || !bare.codeInWords().isEmpty()
                ? ""
                : error.codeInWords() + ": " + bare.toProto(false).getMessage();
    }
}
