package io.tempo.core.cause;

import static io.tempo.core.cause.SpanTree.NONE;

import io.tempo.core.cause.ErrorPropagation.Failure;
import io.tempo.core.traceql.SpanKind;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Finds the {@link Outcome} of a request, and the span that made it fail. A request failed if an
 * error {@linkplain ErrorPropagation reached} its root, or else the consumer of one of its
 * messages.
 *
 * <p>A span in which an error began is an <em>origin</em>, and the cause is one of the origins. For
 * example, if a query fails and its service therefore answers the root's call with an error that
 * the root passes on, the query is the cause. {@link HandledExceptions} are origins too, but never
 * decide whether a request failed.
 */
final class Cause {

    /**
     * Matches the names of spans that stream a response. Such a response sends its status before
     * its errors occur.
     */
    private static final Pattern STREAM = Pattern.compile("(?<![a-zA-Z])stream|Stream");

    /**
     * The tolerance when times are compared, because Node.js rounds the start of a span to
     * milliseconds.
     */
    private static final long ROUNDING_NANOS = 1_000_000;

    /**
     * A span that ends within the last 1/20 of a call that timed out is taken to have ended because
     * of the deadline. This constant is the divisor.
     */
    private static final int DEADLINE_DIVISOR = 20;

    private final SpanTree tree;
    private final SpanTexts texts;
    private final Set<Integer> origins = new LinkedHashSet<>();
    private final Set<Integer> uncertain = new HashSet<>();

    /** Maps each span that timed out to the span below it that it was waiting for. */
    private final Map<Integer, Integer> awaited = new HashMap<>();

    private Outcome outcome = Outcome.NO_ERRORS;
    private int cause = NONE;
    private Verdict.Reach reach = Verdict.Reach.OTHER;

    /** How the errors travelled up the trace; null if no span has failed. */
    private final ErrorPropagation propagation;

    Cause(SpanTree tree, SpanTexts texts) {
        this.tree = tree;
        this.texts = texts;
        boolean hasFailures =
                tree.roots().length > 0 && Arrays.stream(tree.spans()).anyMatch(tree::hasFailed);
        propagation = hasFailures ? new ErrorPropagation(tree, texts) : null;
        if (hasFailures) {
            judgeFailures();
        }
        if (origins.addAll(HandledExceptions.of(tree, texts)) && !hasFailures) {
            outcome = Outcome.HANDLED;
        }
    }

    private void judgeFailures() {
        Arrays.stream(tree.spans()).filter(propagation::isOrigin).forEach(origins::add);
        findTimeouts();
        outcome = Outcome.HANDLED;
        judgeRoot();
        if (cause == NONE) {
            judgeLaterWork();
        }
        if (cause != NONE) {
            propagation.doubtful().stream().filter(origins::contains).forEach(uncertain::add);
        }
    }

    Outcome outcome() {
        return outcome != Outcome.NO_ERRORS && texts.isBackground(tree.trace())
                ? Outcome.BACKGROUND
                : outcome;
    }

    /** The outcome that the trace has if it is a request, and not {@link Background}. */
    Outcome outcomeAsRequest() {
        return outcome;
    }

    /**
     * Whether the error that failed the request reached the top of the trace, a consumer span, or
     * neither.
     */
    Verdict.Reach reach() {
        return reach;
    }

    /**
     * The span in which the decisive error began; {@link SpanTree#NONE} unless the request failed,
     * was refused or was cancelled.
     */
    int span() {
        return cause;
    }

    /**
     * All spans in which an error began, rather than being passed on from a child. Apart from the
     * cause, they come earliest first, followed by the exceptions from log records.
     */
    Set<Integer> origins() {
        return origins;
    }

    /** Whether the trace leaves open if the error that began in a span made the request fail. */
    boolean isUncertain(int origin) {
        return uncertain.contains(origin);
    }

    /**
     * The span that was still running when the span {@code origin} above it gave up waiting; {@link
     * SpanTree#NONE} if there is none.
     */
    int awaitedBy(int origin) {
        return awaited.getOrDefault(origin, NONE);
    }

    /**
     * The errors of the ancestors that passed on the error which began in the span {@code origin},
     * the nearest first.
     */
    List<SpanError> above(int origin) {
        List<SpanError> errors = new ArrayList<>();
        int span = tree.parent(origin);
        for (int depth = 0;
                span != NONE && depth < ErrorPropagation.MAX_DEPTH;
                depth++, span = tree.parent(span)) {
            if (tree.hasFailed(span)) {
                propagation
                        .failureOf(span)
                        .filter(failure -> failure.origin().span() == origin)
                        .ifPresent(failure -> errors.add(failure.error()));
            }
        }
        return errors;
    }

    private void judgeRoot() {
        List<Failure> failed = notRepeated(tree.roots());
        if (!failed.isEmpty()) {
            judge(failed.getFirst());
            return;
        }
        // A proxy only hands on the response of its one call, so follow a chain of single calls
        // down.
        for (int[] tops = tree.roots();
                tops.length == 1 && !tree.is(tops[0], SpanKind.PRODUCER);
                tops = propagation.callsOf(tops[0])) {
            List<Failure> open = propagation.notRecovered(tops[0]);
            if (!open.isEmpty()) {
                judgeSuccess(tops[0], open.getFirst());
                return;
            }
        }
    }

    /**
     * Sets the request's outcome for a failure below a span that answered with success. A
     * successful response proves that a failed call was handled. It proves nothing if the error
     * also left an operation of the service itself, or if errors travel in the response's body, as
     * in GraphQL.
     */
    private void judgeSuccess(int responder, Failure failure) {
        Failure top = failure;
        boolean inBody = texts.answersInBody(responder);
        while (!tree.hasFailed(top.span())) {
            inBody |= texts.answersInBody(top.span());
            top = top.suspects().getFirst();
        }
        int span = top.span();
        if (tree.isOutgoing(span) || isConsumer(span)) {
            // Nobody waited for a call that ran mostly after the response, so the response says
            // nothing about it.
            if (tree.end(span) - tree.end(responder)
                    > Math.max(ROUNDING_NANOS, tree.duration(span) / 2)) {
                outcome = Outcome.UNDECIDED;
            }
            return;
        }
        if (top.error().isCancellation()
                && !tree.beganAfter(span, responder)
                && tree.end(responder) - tree.end(span)
                        <= tree.duration(responder) / DEADLINE_DIVISOR) {
            blame(top, Outcome.CANCELLED, true);
        } else if (texts.answersInBody(span)
                || texts.answersInBody(tree.parent(span))
                || STREAM.matcher(texts.name(span)).find()) {
            blame(top, Outcome.FAILED, !texts.answersInBody(span));
        } else if (inBody || tree.is(span, SpanKind.INTERNAL)) {
            outcome = Outcome.UNDECIDED;
        }
    }

    /**
     * Sets the request's outcome from the errors of consumers, and of work that began after the
     * root ended. The root's response says nothing about either.
     */
    private void judgeLaterWork() {
        int root = tree.roots()[0];
        for (int parent : tree.spans()) {
            // The consumer went on after an error, but its later call may only have recorded the
            // failure.
            if (cause == NONE
                    && tree.is(parent, SpanKind.CONSUMER)
                    && propagation.passedOver(parent)
                    && !propagation.succeededLater(parent)) {
                outcome = Outcome.UNDECIDED;
            }
            for (Failure failure : notRepeated(tree.children(parent))) {
                int span = failure.span();
                if (cause == NONE && isConsumer(span)) {
                    judge(failure);
                } else if (cause == NONE
                        && tree.is(root, SpanKind.SERVER)
                        && tree.start(parent) < tree.end(root)
                        && tree.start(span) > tree.end(root)
                        && texts.service(span).equals(texts.service(root))) {
                    outcome = Outcome.UNDECIDED;
                }
            }
        }
    }

    private List<Failure> notRepeated(int[] siblings) {
        return propagation.notRetried(siblings).stream()
                .filter(one -> !propagation.succeededLater(one.span()))
                .filter(one -> !propagation.succeededLater(one.error().span()))
                .toList();
    }

    /**
     * Whether a span processes a message. Some workers do not set the kind of their spans, so a new
     * message id or a producer of another service as parent counts too.
     */
    private boolean isConsumer(int span) {
        int parent = tree.parent(span);
        return tree.is(span, SpanKind.CONSUMER)
                || (!tree.isOutgoing(span)
                        && !texts.messageId(span).isEmpty()
                        && !texts.messageId(span).equals(texts.messageId(parent)))
                || (tree.is(parent, SpanKind.PRODUCER)
                        && !texts.service(span).equals(texts.service(parent)));
    }

    /**
     * Sets the outcome, and the cause if there is one, for an error that reached a root or a
     * consumer.
     */
    private void judge(Failure entry) {
        int span = entry.span();
        boolean admitted = tree.hasFailed(span);
        boolean refused = entry.error().isRefusal();
        // A span that ended before its call, as a click does, cannot have handled the error.
        boolean mayHaveHandled =
                !admitted && tree.end(span) >= tree.end(entry.suspects().getFirst().span());
        if ((!admitted && (tree.is(span, SpanKind.SERVER) || (refused && mayHaveHandled)))
                || restsOnEvents(entry)) {
            outcome = Outcome.UNDECIDED;
            return;
        }
        Outcome verdict =
                switch (tree.outcome(entry.error().span())) {
                    case REFUSED -> Outcome.REFUSED;
                    case CANCELLED -> Outcome.CANCELLED;
                    case FAILED, OK -> Outcome.FAILED;
                };
        blame(entry, verdict, mayHaveHandled);
        if (admitted) {
            boolean isTop = tree.parent(span) == NONE && !tree.is(span, SpanKind.CONSUMER);
            reach = isTop ? Verdict.Reach.TOP : Verdict.Reach.CONSUMER;
        }
    }

    /**
     * Whether the only evidence for a failure, down to the span in which it began, is events of
     * spans without an error status. By OpenTelemetry's specification such a span has no error, and
     * its events may be about something that it recovered from. An event such as "job failed" does
     * not count as weak evidence, because some workers report a failure only in this way.
     */
    private boolean restsOnEvents(Failure entry) {
        for (Failure step = entry; ; step = step.suspects().getFirst()) {
            if (!step.error().isOnlyAnEvent() || texts.saysThatWorkFailed(step.error().span())) {
                return false;
            }
            if (step.suspects().isEmpty()) {
                return true;
            }
        }
    }

    private void blame(Failure entry, Outcome verdict, boolean isGuess) {
        outcome = verdict;
        cause = entry.origin().span();
        judgeOtherSuspects(entry);
        origins.add(cause);
        if (entry.uncertain() || isGuess) {
            uncertain.add(cause);
        }
    }

    /**
     * Classifies the unhandled failures of the siblings of the spans that lead to the cause. One
     * that was cancelled, or repeats its sibling's error, is a consequence and is removed from
     * {@link #origins}. Any other is marked as a possible cause.
     */
    private void judgeOtherSuspects(Failure entry) {
        for (Failure step = entry; !step.suspects().isEmpty(); step = step.suspects().getFirst()) {
            for (Failure other : step.suspects().subList(1, step.suspects().size())) {
                if (other.error().isCancellation()
                        || propagation.echoes(other, step.suspects().getFirst())) {
                    origins.remove(other.origin().span());
                } else {
                    uncertain.add(other.origin().span());
                }
            }
        }
    }

    /**
     * Finds the failed spans that gave up waiting, and the span that each waited for. Errors in the
     * work that such a time-out abandoned are its consequences, and are removed from {@link
     * #origins}.
     */
    private void findTimeouts() {
        // Skip a time-out that lies below another one, so that each span is examined once.
        Set<Integer> examined = new HashSet<>();
        for (int origin : tree.downFrom(tree.roots())) {
            if (!origins.contains(origin) || examined.contains(origin)) {
                continue;
            }
            SpanError error = SpanError.of(tree, texts, origin);
            if (error.isTimeout()
                    || error.isUnansweredCall()
                    || error.isHangUp()
                    || lacksClientSpan(origin)) {
                examined.addAll(tree.downFrom(origin));
                Set<Integer> running =
                        runningAtEndOf(
                                origin,
                                error.isTimeout() ? tree.duration(origin) / DEADLINE_DIVISOR : 0);
                origins.removeAll(running);
                running.stream()
                        .filter(
                                span ->
                                        Arrays.stream(tree.children(span))
                                                .noneMatch(running::contains))
                        .min(
                                Comparator.comparing((Integer span) -> !tree.isOutgoing(span))
                                        .thenComparingLong(tree::start))
                        .ifPresent(span -> awaited.put(origin, span));
            }
        }
    }

    /**
     * Whether a root server span has a server span as its direct child. Java's agent can lose the
     * client span of a cancelled call, which leaves the callee's span without its parent.
     */
    private boolean lacksClientSpan(int caller) {
        return tree.parent(caller) == NONE
                && tree.is(caller, SpanKind.SERVER)
                && Arrays.stream(tree.children(caller))
                        .anyMatch(child -> tree.is(child, SpanKind.SERVER));
    }

    /**
     * The spans below the failed span {@code origin} that were still running shortly before it
     * ended, or were cancelled. Consumers and the spans below them do not count.
     */
    private Set<Integer> runningAtEndOf(int origin, long slackNanos) {
        Set<Integer> running = new LinkedHashSet<>();
        Set<Integer> detached = new HashSet<>();
        for (int child : tree.children(origin)) {
            // A server span that begins outside of its caller's span was timed by a different
            // clock.
            boolean skewed =
                    tree.is(child, SpanKind.SERVER)
                            && (tree.start(child) < tree.start(origin)
                                    || tree.start(child) > tree.end(origin));
            long end = skewed ? tree.start(child) + tree.duration(origin) : tree.end(origin);
            for (int span : tree.downFrom(child)) {
                if (tree.is(span, SpanKind.CONSUMER) || detached.contains(tree.parent(span))) {
                    detached.add(span);
                } else if (tree.start(span) < end
                        && (tree.end(span)
                                        > end
                                                - Math.min(
                                                        slackNanos,
                                                        tree.duration(span) / DEADLINE_DIVISOR)
                                || wasCancelled(span, end))) {
                    running.add(span);
                }
            }
        }
        return running;
    }

    private boolean wasCancelled(int span, long end) {
        if (!tree.hasFailed(span)) {
            return false;
        }
        SpanError error = SpanError.of(tree, texts, span);
        // A connection that closed much earlier did so for another reason.
        return error.isCancellation()
                || (error.isHangUp() && end - tree.end(span) < tree.duration(span) / 2);
    }
}
