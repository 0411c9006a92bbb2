package io.tempo.core.cause;

import static io.tempo.core.cause.SpanTree.NONE;

import io.tempo.core.traceql.SpanKind;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;

/**
 * Follows the errors of a trace upwards: decides for each span whether it passes on the error of a
 * child.
 *
 * <p>A span <em>admits</em> a failure by the status error or by its response. Frameworks also put
 * spans around code that catches or returns an error; these have neither, and are looked through.
 * The error of a child was handled if the same call succeeded later, or if the span
 *
 * <ul>
 *   <li>reports success;
 *   <li>has an exception of its own, and began other work after the child; or
 *   <li>went on to a call that succeeded, and admits no failure or has a message of its own; after
 *       a refusal, any further call is enough.
 * </ul>
 */
final class Propagation {

    /** Calls that follow an error without making up for it. */
    private static final Pattern CLEANUP =
            Pattern.compile("(?i)rollback|\\b(abort|close|release|unlock)\\b");

    private final SpanTree tree;
    private final SpanTexts texts;
    private final Map<Integer, Failure> failures = new HashMap<>();

    /** The spans that call another process, or have such a span below them. */
    private final Set<Integer> calling = new HashSet<>();

    /**
     * An error as it leaves a span.
     *
     * @param error of the nearest span with the status error, from this one down
     * @param origin the error of the span in which it began
     * @param suspects the failures of children that were not handled, the blamed one first; none in
     *     the origin
     * @param uncertain whether a step from the origin up to here is a guess
     */
    record Failure(
            int span,
            SpanError error,
            SpanError origin,
            List<Failure> suspects,
            boolean uncertain) {}

    private record Call(String service, String name, String peer, String path) {}

    Propagation(SpanTree tree, SpanTexts texts) {
        this.tree = tree;
        this.texts = texts;
        for (int span : tree.downFrom(tree.roots()).reversed()) {
            if (isCalling(span)) {
                calling.add(span);
            }
            examine(span);
        }
    }

    /** Whether an error began in a span. */
    boolean isOrigin(int span) {
        return failures.containsKey(span) && failures.get(span).suspects().isEmpty();
    }

    private boolean isCalling(int span) {
        return (tree.isOutgoing(span) || tree.is(span, SpanKind.UNSPECIFIED))
                ? !CLEANUP.matcher(texts.name(span)).find()
                : Arrays.stream(tree.children(span)).anyMatch(calling::contains);
    }

    private void examine(int span) {
        List<Failure> suspects = notRetried(tree.children(span));
        if (!tree.hasFailed(span) && (suspects.isEmpty() || reportsSuccess(span))) {
            return;
        }
        SpanError own = SpanError.of(tree, texts, span);
        int lastCall = lastCall(span, child -> !failures.containsKey(child));
        int lastAttempt = lastCall(span, _ -> true);
        suspects.removeIf(
                child ->
                        wasHandled(child, own, child.error().isRefusal() ? lastAttempt : lastCall));
        if (!suspects.isEmpty() && !gaveUpOn(suspects.getFirst(), own)) {
            Failure blamed = suspects.getFirst();
            boolean isGuess =
                    !repeats(own, blamed)
                            && (wentOn(blamed, lastCall)
                                    || (own.hasException() && !admitsFailure(blamed.span())));
            failures.put(
                    span,
                    new Failure(
                            span,
                            tree.hasFailed(span) ? own : blamed.error(),
                            blamed.origin(),
                            suspects,
                            blamed.uncertain() || isGuess));
        } else if (tree.hasFailed(span) && !onlySendsResponse(own)) {
            failures.put(span, new Failure(span, own, own, List.of(), false));
        }
    }

    /** Whether a span has the status error, or a response that is no success. */
    boolean admitsFailure(int span) {
        return tree.hasFailed(span) || Response.of(texts, span).isBad();
    }

    /** For a span without the status error. */
    private boolean reportsSuccess(int span) {
        Response response = Response.of(texts, span);
        if (response != Response.NONE) {
            return response == Response.OK;
        }
        int parent = tree.parent(span);
        if (tree.is(span, SpanKind.SERVER) && parent != NONE) {
            // Some tracers give a server's span no status, so its caller decides.
            SpanError ofCaller = SpanError.of(tree, texts, parent);
            return !tree.hasFailed(parent)
                    || !tree.is(parent, SpanKind.CLIENT)
                    || ofCaller.hasText()
                    || ofCaller.isRefusal();
        }
        return tree.isOk(span) || tree.isOutgoing(span);
    }

    private boolean wasHandled(Failure child, SpanError own, int lastCall) {
        int span = own.span();
        if (!admitsFailure(span)) {
            return wentOn(child, lastCall);
        }
        if (repeats(own, child)) {
            return false;
        }
        if (own.hasException()) {
            int[] children = tree.children(span);
            int last = children[children.length - 1];
            return wentOn(child, CLEANUP.matcher(texts.name(last)).find() ? lastCall : last);
        }
        // Beside an HTTP status, a message is mostly its reason phrase.
        boolean hasOwnMessage = own.hasText() && texts.httpStatus(span) == 0;
        return wentOn(child, lastCall) && (hasOwnMessage || child.error().isRefusal());
    }

    private static boolean repeats(SpanError own, Failure child) {
        return own.repeats(child.error()) || own.repeats(child.origin());
    }

    private boolean wentOn(Failure child, int sibling) {
        return sibling != NONE && tree.beganAfter(sibling, child.span());
    }

    private int lastCall(int span, IntPredicate wanted) {
        return Arrays.stream(tree.children(span))
                .filter(child -> calling.contains(child) && wanted.test(child))
                .reduce(NONE, (_, later) -> later);
    }

    /** Whether a child failed only after the span had timed out, or because it had. */
    private boolean gaveUpOn(Failure child, SpanError own) {
        return own.isTimeout()
                && (child.origin().isCancellation()
                        || (own.isUnansweredCall()
                                && tree.duration(child.span()) > tree.duration(own.span())));
    }

    /** ASGI has a span for sending the response, which repeats the status of its parent. */
    private boolean onlySendsResponse(SpanError error) {
        int span = error.span();
        int parent = tree.parent(span);
        return tree.is(span, SpanKind.INTERNAL)
                && tree.children(span).length == 0
                && !error.hasText()
                && parent != NONE
                && tree.hasFailed(parent)
                && texts.httpStatus(span) != 0
                && texts.httpStatus(span) == texts.httpStatus(parent);
    }

    /**
     * The failures of siblings, without those whose call succeeded later. The most likely cause is
     * first: one that was not cancelled, that is admitted, and that ended last.
     */
    List<Failure> notRetried(int[] siblings) {
        List<Failure> failed = new ArrayList<>();
        if (Arrays.stream(siblings).noneMatch(failures::containsKey)) {
            return failed;
        }
        Map<Call, Integer> lastSuccess = new HashMap<>();
        for (int i = siblings.length - 1; i >= 0; i--) {
            int span = siblings[i];
            Call call =
                    new Call(
                            texts.service(span),
                            texts.name(span),
                            texts.peer(span),
                            texts.path(span));
            Integer success = lastSuccess.get(call);
            if (!failures.containsKey(span)) {
                lastSuccess.putIfAbsent(call, span);
            } else if (success == null || !isRetry(success, span)) {
                failed.add(failures.get(span));
            }
        }
        failed.sort(
                Comparator.comparing((Failure one) -> one.error().isCancellation())
                        .thenComparing(one -> !admitsFailure(one.span()))
                        .thenComparingLong(one -> -tree.end(one.span())));
        return failed;
    }

    /** Different middleware often has the same name, so it must make a call to count. */
    private boolean isRetry(int success, int failure) {
        return tree.beganAfter(success, failure)
                && (tree.hasFailed(failure) || calling.contains(success));
    }
}
