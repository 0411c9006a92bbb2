package io.tempo.core.cause;

import static io.tempo.core.cause.SpanTree.NONE;

import io.tempo.core.model.SemanticConventions;
import io.tempo.core.traceql.SpanKind;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;

/**
 * Follows the errors of a trace upwards, and decides for each span whether it passes on the error
 * of a child or has handled it. For example, if a query fails and its service then answers with
 * HTTP 500, the server span passes on the query's error.
 *
 * <p>A span that reports neither success nor failure, as those of frameworks often do, is taken to
 * pass on the error below it. A span has handled the error of a child if the same call succeeded
 * later, or if the span
 *
 * <ul>
 *   <li>reports success;
 *   <li>has an exception of its own, and began other work after the child; or
 *   <li>went on to a call that succeeded, and has not failed or has a message of its own. If the
 *       child was refused, as with HTTP 4xx, any further call is enough.
 * </ul>
 *
 * <p>Going on after an error does not count as handling it if a span further up then fails without
 * giving a reason. A span that does give a reason passes on a child's error only if that error
 * {@linkplain #fits can explain} the reason.
 */
final class ErrorPropagation {

    /**
     * Matches the names of calls that clean up after an error, such as a rollback. Their success is
     * no recovery from the error.
     */
    private static final Pattern CLEANUP =
            Pattern.compile("(?i)rollback|\\b(abort|close|release|unlock)\\b");

    /** Matches the names of calls by which a consumer tells its queue what became of a message. */
    private static final Pattern SETTLEMENT =
            Pattern.compile(
                    "(?i)\\b(n?ack|settle|fail|reject|abandon|delay|retry|requeue|dlq|dead.?letter)\\b");

    /** Parallel calls that end within this time of each other are taken to have ended together. */
    private static final long TOGETHER_NANOS = 5_000_000;

    /**
     * The most ancestors or siblings of a span that are examined, which bounds the work for a large
     * trace with many errors.
     */
    static final int MAX_DEPTH = 200;

    private final SpanTree tree;
    private final SpanTextReader texts;
    private final Map<Integer, Failure> failures = new HashMap<>();

    /**
     * For each span that reports neither success nor failure but went on working after an error
     * below it, the last such error. If a span further up fails without giving a reason, this error
     * gets the blame.
     */
    private final Map<Integer, Failure> passedOver = new HashMap<>();

    /**
     * The spans whose error might have made an ancestor fail, although it is not blamed because it
     * does not {@linkplain #fits explain} the ancestor's own error text.
     */
    private final Set<Integer> doubtful = new HashSet<>();

    /** The spans that only record the error of an earlier sibling again. */
    private final Set<Integer> repetitions = new HashSet<>();

    /** Caches {@link #isCalling}, which only the spans around an error are asked for. */
    private final Map<Integer, Boolean> calling = new HashMap<>();

    /** The last successful consumer of each message; null until it is needed. */
    private Map<Call, Integer> attempts;

    /**
     * An error that a span passes on to its parent.
     *
     * @param error the error of the nearest failed span, from this span down
     * @param origin the error of the span in which the failure began
     * @param suspects the failures of children that were not handled, the most likely cause first;
     *     empty if the failure began in this span
     * @param uncertain whether it is only a guess that some span on the way up passed the error on
     */
    record Failure(
            int span,
            SpanError error,
            SpanError origin,
            List<Failure> suspects,
            boolean uncertain) {}

    private record Call(
            String service,
            String name,
            String peer,
            String path,
            String statement,
            String message) {}

    ErrorPropagation(SpanTree tree, SpanTextReader texts) {
        this.tree = tree;
        this.texts = texts;
        int[] spans = tree.downFrom(tree.roots());
        IntPredicate hasErrorBelow = span -> failures.containsKey(span) || passedOver(span);
        for (int i = spans.length - 1; i >= 0; i--) {
            if (tree.hasFailed(spans[i]) || SpanTree.any(tree.children(spans[i]), hasErrorBelow)) {
                examine(spans[i]);
            }
        }
    }

    /** Whether an error began in a span, rather than being passed on from a child. */
    boolean isOrigin(int span) {
        return failures.containsKey(span)
                && failures.get(span).suspects().isEmpty()
                && !repetitions.contains(span);
    }

    /** The error that a span passes on to its parent; empty if there is none. */
    Optional<Failure> failureOf(int span) {
        return Optional.ofNullable(failures.get(span));
    }

    Set<Integer> doubtful() {
        return doubtful;
    }

    /**
     * Whether the message of a consumer was processed successfully later, anywhere in the trace.
     */
    boolean succeededLater(int consumer) {
        if (!tree.is(consumer, SpanKind.CONSUMER)) {
            return false;
        }
        if (attempts == null) {
            attempts = new HashMap<>();
            for (int span : tree.spans()) {
                if (tree.is(span, SpanKind.CONSUMER)
                        && !failures.containsKey(span)
                        && !passedOver(span)) {
                    attempts.put(callOf(span), span);
                }
            }
        }
        Integer last = attempts.get(callOf(consumer));
        if (last == null) {
            return false;
        }
        int above = tree.parent(last);
        for (int depth = 0; above != NONE && above != consumer && depth < MAX_DEPTH; depth++) {
            above = tree.parent(above);
        }
        return above == consumer
                || (!texts.messageId(consumer).isEmpty() && tree.beganAfter(last, consumer));
    }

    /**
     * Whether a span continued its work after an error below it, and reports neither success nor
     * failure.
     */
    boolean passedOver(int span) {
        return passedOver.containsKey(span);
    }

    /** The children of a span that call another process, or have such a span below them. */
    int[] callsOf(int span) {
        return SpanTree.filter(tree.children(span), this::isCalling);
    }

    /**
     * The failures among a span's children that were followed neither by a successful retry nor by
     * another successful call.
     */
    List<Failure> notRecovered(int span) {
        List<Failure> failed = notRetried(tree.children(span));
        int lastCall =
                failed.isEmpty() ? NONE : lastCall(span, child -> !failures.containsKey(child));
        failed.removeIf(child -> wentOn(child, lastCall));
        return failed;
    }

    /**
     * Whether a span calls another process, or has such a span below it. A call that only cleans
     * up, such as a rollback, does not count.
     */
    private boolean isCalling(int span) {
        // A trace may be too deep for recursion.
        Deque<Integer> open = new ArrayDeque<>(4);
        open.push(span);
        while (!calling.containsKey(span)) {
            int next = open.getFirst();
            if (tree.isOutgoing(next) || tree.is(next, SpanKind.UNSPECIFIED)) {
                calling.put(open.pop(), !isCleanup(next));
                continue;
            }
            int[] children = tree.children(next);
            int[] unknown = SpanTree.filter(children, child -> !calling.containsKey(child));
            for (int child : unknown) {
                open.push(child);
            }
            if (unknown.length == 0) {
                calling.put(
                        open.pop(), SpanTree.any(children, calling::get) && !isSettlement(next));
            }
        }
        return calling.get(span);
    }

    private boolean isCleanup(int span) {
        return texts.mentions(texts.name(span), CLEANUP)
                || CLEANUP.matcher(texts.statement(span)).lookingAt()
                || isSettlement(span);
    }

    private boolean isSettlement(int span) {
        int parent = tree.parent(span);
        return parent != NONE
                && tree.is(parent, SpanKind.CONSUMER)
                && texts.mentions(texts.name(span), SETTLEMENT);
    }

    private void examine(int span) {
        List<Failure> suspects = notRetried(tree.children(span));
        Optional<Failure> earlier = lastErrorBelow(span, suspects);
        if (!tree.hasFailed(span)
                && ((suspects.isEmpty() && earlier.isEmpty()) || reportsSuccess(span))) {
            return;
        }
        SpanError own = SpanError.ofSpanAlone(tree, texts, span);
        int lastCall =
                suspects.isEmpty() ? NONE : lastCall(span, child -> !failures.containsKey(child));
        int lastAttempt = suspects.isEmpty() ? NONE : lastCall(span, _ -> true);
        suspects.removeIf(child ->
                wasHandled(child, own, child.error().isRefusal() ? lastAttempt : lastCall));
        if (tree.hasFailed(span)) {
            keepFitting(suspects, own);
        }
        if (!suspects.isEmpty() && !gaveUpOn(suspects.getFirst(), own)) {
            Failure blamed = suspects.getFirst();
            passOn(
                    own,
                    suspects,
                    wentOn(blamed, lastCall)
                            || (own.hasException() && !tree.hasFailed(blamed.span())));
        } else if (!tree.hasFailed(span)) {
            earlier.ifPresent(child -> passedOver.put(span, child));
        } else if (suspects.isEmpty()
                && earlier.filter(child -> !hasReason(own) || repeats(own, child)).isPresent()) {
            passOn(own, List.of(earlier.orElseThrow()), true);
        } else if (!onlySendsResponse(own)) {
            failures.put(span, new Failure(span, own, own, List.of(), false));
        }
    }

    /**
     * Returns the last error among the suspects that are not refusals, and the errors that children
     * passed over.
     */
    private Optional<Failure> lastErrorBelow(int span, List<Failure> suspects) {
        Failure last = null;
        for (Failure child : suspects) {
            last = child.error().isRefusal() ? last : later(last, child);
        }
        for (int child : tree.children(span)) {
            last = passedOver(child) ? later(last, passedOver.get(child)) : last;
        }
        return Optional.ofNullable(last);
    }

    private Failure later(Failure first, Failure second) {
        return first == null || tree.end(second.span()) > tree.end(first.span()) ? second : first;
    }

    private void keepFitting(List<Failure> suspects, SpanError own) {
        if (own.explainsItself() && !tree.isOutgoing(own.span())) {
            suspects.removeIf(child -> child.error().isNoValue() && !repeats(own, child));
        }
        if (own.isRefusal()) {
            suspects.sort(Comparator.comparing(child -> !child.error().isRefusal()));
        } else if ((own.hasException() || hasOwnMessage(own)) && !tree.isOutgoing(own.span())) {
            suspects.removeIf(child -> !fits(child, own));
            if (suspects.stream().anyMatch(child -> repeats(own, child))) {
                suspects.sort(Comparator.comparing(child -> !repeats(own, child)));
            }
        }
    }

    /**
     * Returns whether a child's error can be the reason for its parent's error, {@code own}, which
     * has a text of its own. Exceptions often wrap others in new words, so different texts are no
     * objection. A child's "not found" is rejected, since callers expect it.
     *
     * <p>If a call in parallel to the child succeeded, that call's result may have caused the
     * parent's error instead. The child is then rejected if it was refused, as with HTTP 4xx, if
     * the parent's error is a programming error, or if the parent kept waiting for the parallel
     * call after the child failed.
     */
    private boolean fits(Failure child, SpanError own) {
        if (repeats(own, child) || (own.isTimeout() && !child.error().isRefusal())) {
            return true;
        }
        int call = child.error().span();
        long lastBeside = endOfSuccessBeside(call, tree.end(own.span()));
        boolean isParallel = lastBeside != Long.MIN_VALUE;
        boolean isRefusal = child.error().isRefusal();
        boolean fits =
                isParallel
                        ? !isRefusal
                                && !own.isBug()
                                && lastBeside <= tree.end(call) + TOGETHER_NANOS
                        : !child.error().isNotFound();
        if (!fits && !(isParallel && isRefusal)) {
            doubtful.add(child.origin().span());
        }
        return fits;
    }

    /**
     * Returns when the last successful call that ran in parallel to {@code call} ended, ignoring
     * those that ended after {@code until}. Returns {@link Long#MIN_VALUE} if there is none, or if
     * there are too many siblings to examine.
     */
    private long endOfSuccessBeside(int call, long until) {
        int[] siblings = tree.children(tree.parent(call));
        return siblings.length > MAX_DEPTH
                ? Long.MIN_VALUE
                : Arrays.stream(siblings)
                        .filter(other -> !failures.containsKey(other) && isCalling(other))
                        .filter(other -> tree.overlap(other, call) && tree.end(other) <= until)
                        .mapToLong(tree::end)
                        .max()
                        .orElse(Long.MIN_VALUE);
    }

    private void passOn(SpanError own, List<Failure> suspects, boolean isGuess) {
        int span = own.span();
        Failure blamed = suspects.getFirst();
        failures.put(
                span,
                new Failure(
                        span,
                        tree.hasFailed(span) ? own : blamed.error(),
                        blamed.origin(),
                        suspects,
                        blamed.uncertain() || (isGuess && !repeats(own, blamed))));
    }

    private boolean hasReason(SpanError error) {
        return error.hasException()
                || hasOwnMessage(error)
                || error.isRefusal()
                || error.isTimeout();
    }

    /**
     * Returns whether an error has a message that explains it. The message of a span with an HTTP
     * status does not count, because it mostly just names the status, as in "Internal Server
     * Error".
     */
    private boolean hasOwnMessage(SpanError error) {
        return error.hasText() && texts.httpStatus(error.span()) == 0;
    }

    /**
     * Whether a span that has not failed positively reports success, instead of reporting nothing.
     */
    private boolean reportsSuccess(int span) {
        if (texts.hasResponse(span)) {
            return true;
        }
        int parent = tree.parent(span);
        if (tree.is(span, SpanKind.SERVER) && parent != NONE) {
            // Some tracers give a server span no status. Assume that it succeeded, unless its
            // caller's span failed without a reason of its own.
            SpanError ofCaller = SpanError.ofSpanAlone(tree, texts, parent);
            return !tree.hasFailed(parent)
                    || !tree.is(parent, SpanKind.CLIENT)
                    || ofCaller.hasText()
                    || ofCaller.isRefusal();
        }
        // A client span around other calls, such as a connection around its queries, reports no
        // result.
        return tree.isOk(span)
                || tree.is(span, SpanKind.PRODUCER)
                || (tree.is(span, SpanKind.CLIENT)
                        && Arrays.stream(tree.children(span)).noneMatch(tree::isOutgoing));
    }

    private boolean wasHandled(Failure child, SpanError own, int lastCall) {
        int span = own.span();
        if (!tree.hasFailed(span)) {
            return wentOn(child, lastCall);
        }
        if (repeats(own, child)) {
            return false;
        }
        if (own.hasException()) {
            int[] children = tree.children(span);
            int last = children[children.length - 1];
            return wentOn(child, isCleanup(last) ? lastCall : last);
        }
        return wentOn(child, lastCall) && (hasOwnMessage(own) || child.error().isRefusal());
    }

    private static boolean repeats(SpanError own, Failure child) {
        return own.repeats(child.error()) || own.repeats(child.origin());
    }

    private boolean wentOn(Failure child, int sibling) {
        return sibling != NONE && tree.beganAfter(sibling, child.span());
    }

    private int lastCall(int span, IntPredicate wanted) {
        int[] children = tree.children(span);
        for (int i = children.length - 1; i >= 0; i--) {
            if (wanted.test(children[i]) && isCalling(children[i])) {
                return children[i];
            }
        }
        return NONE;
    }

    /** Whether a child failed only after its parent had timed out, or because of that time-out. */
    private boolean gaveUpOn(Failure child, SpanError own) {
        if (!own.isTimeout()) {
            return false;
        }
        SpanError origin = child.origin();
        // A callee that notices the deadline may end a little before its caller does.
        boolean onlyNoticed =
                origin.span() == child.span()
                        && tree.is(child.span(), SpanKind.SERVER)
                        && (!origin.hasText()
                                || (origin.isTimeout()
                                        && !texts.grpcStatus(child.span()).isEmpty()));
        long silence = tree.end(own.span()) - tree.end(child.span());
        return origin.isCancellation()
                || (origin.isHangUp()
                        && !child.error().isTimeout()
                        && !origin.isTimeout()
                        && !repeats(own, child)
                        && silence < tree.duration(child.span()) / 2)
                || (own.isUnansweredCall()
                        && (onlyNoticed
                                || tree.duration(child.span()) > tree.duration(own.span())));
    }

    /**
     * Returns whether a span only sends its parent's error response, and so is not the source of
     * the error. The instrumentation of Python's ASGI servers creates such a span, which repeats
     * the HTTP status of its parent.
     */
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
     * Returns the failures among sibling spans, except calls that were retried with success. The
     * most likely cause of the parent's failure comes first. From most to least likely, these are:
     * spans that report an error, spans that only have an error below them, refusals such as HTTP
     * 4xx, and cancellations. A span that only records a sibling's error again, as an error handler
     * does, is left out. Among equals, the one that ended last comes first. A parallel call that
     * {@linkplain #broughtDown made the first fail} is moved ahead of it.
     */
    List<Failure> notRetried(int[] siblings) {
        List<Failure> failed = new ArrayList<>();
        if (!SpanTree.any(siblings, failures::containsKey)) {
            return failed;
        }
        // Reading a call's attributes is costly, and only a call with the name of a failed one can
        // be its retry.
        Set<String> failedNames = new HashSet<>();
        for (int span : siblings) {
            if (failures.containsKey(span)) {
                failedNames.add(texts.name(span));
            }
        }
        Map<Call, Integer> lastSuccess = new HashMap<>();
        for (int i = siblings.length - 1; i >= 0; i--) {
            int span = siblings[i];
            if (lastSuccess.isEmpty() && failures.containsKey(span)) {
                failed.add(failures.get(span));
                continue;
            }
            if (!failedNames.contains(texts.name(span))) {
                continue;
            }
            Call call = callOf(span);
            Integer success = lastSuccess.get(call);
            if (!failures.containsKey(span)) {
                lastSuccess.putIfAbsent(call, span);
            } else if (success == null || !isRetry(success, span)) {
                failed.add(failures.get(span));
            }
        }
        if (failed.size() < 2) {
            return failed;
        }
        if (failed.size() <= MAX_DEPTH) {
            List<Failure> all = List.copyOf(failed);
            for (Failure one : all) {
                if (all.stream().anyMatch(other -> recordsAgain(one, other))) {
                    failed.remove(one);
                    repetitions.add(one.span());
                }
            }
        }
        failed.sort(
                Comparator.comparing((Failure one) -> one.error().isCancellation())
                        .thenComparing(one -> one.error().isRefusal())
                        .thenComparing(one -> !tree.hasFailed(one.span()))
                        .thenComparingLong(one -> -tree.end(one.span())));
        int first = 0;
        for (int i = 1; i < failed.size(); i++) {
            if (broughtDown(failed.get(i), failed.get(first))) {
                first = i;
            }
        }
        if (first > 0) {
            failed.addFirst(failed.remove(first));
        }
        return failed;
    }

    private boolean recordsAgain(Failure one, Failure earlier) {
        return one.suspects().isEmpty()
                && !tree.isOutgoing(one.span())
                && !earlier.suspects().isEmpty()
                && tree.beganAfter(one.span(), earlier.span())
                && one.error().isOnlyAnEvent()
                && repeats(one.error(), earlier);
    }

    private Call callOf(int span) {
        return new Call(
                texts.service(span),
                texts.name(span),
                texts.peer(span),
                texts.path(span),
                texts.statement(span),
                tree.isOutgoing(span) ? "" : messageOf(span));
    }

    /**
     * Returns a text that is equal for spans that process the same message, so that a retry can be
     * recognized. Consumers that do not identify their message get "", and so count as attempts at
     * one message. In a batch, each such consumer gets a text of its own instead.
     */
    private String messageOf(int span) {
        String id = texts.messageId(span);
        int parent = tree.parent(span);
        if (!id.isEmpty() || !tree.is(span, SpanKind.CONSUMER) || parent == NONE) {
            return id;
        }
        String mark = texts.messageMark(span);
        boolean isBatch =
                tree.is(parent, SpanKind.CONSUMER)
                        || (!tree.is(parent, SpanKind.PRODUCER)
                                && texts.service(parent).equals(texts.service(span))
                                && texts.ofSpan(parent, SemanticConventions.MESSAGING_SYSTEM)
                                        .isPresent());
        return mark.isEmpty() && isBatch ? "span " + span : mark;
    }

    /**
     * Whether the failure {@code first} explains the failure {@code other} of a parallel call: the
     * other repeats its text, or ended at most {@link #TOGETHER_NANOS} after it.
     */
    private boolean broughtDown(Failure first, Failure other) {
        return tree.hasFailed(first.span())
                && !first.error().isCancellation()
                && !tree.beganAfter(other.span(), first.span())
                && tree.isOutgoing(first.span()) == tree.isOutgoing(other.span())
                && (echoes(other, first)
                        || (!echoes(first, other)
                                && !first.error().isRefusal()
                                && tree.end(other.span()) - tree.end(first.span())
                                        <= TOGETHER_NANOS));
    }

    /** Whether a span failed with the text of a sibling that ran at the same time. */
    boolean echoes(Failure one, Failure sibling) {
        return !tree.beganAfter(one.span(), sibling.span())
                && !tree.beganAfter(sibling.span(), one.span())
                && sibling.error().hasText()
                && one.error().repeats(sibling.error());
    }

    /**
     * Whether a successful span is a retry of a failed sibling with the same name. Different
     * middleware often has the same name, so if the earlier span reports no failure itself, the
     * later one counts only if it makes a call.
     */
    private boolean isRetry(int success, int failure) {
        return tree.beganAfter(success, failure) && (tree.hasFailed(failure) || isCalling(success));
    }
}
