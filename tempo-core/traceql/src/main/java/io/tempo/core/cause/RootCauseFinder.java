package io.tempo.core.cause;

import static io.tempo.core.cause.SpanTree.NONE;

import com.google.common.primitives.Ints;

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
 * Finds the {@link TraceOutcome} of a request, and the span that made it fail. A request failed if
 * an error {@linkplain ErrorPropagation reached} its root, or else the consumer of one of its
 * messages.
 *
 * <p>A span in which an error began is an <em>origin</em>, and the cause is one of the origins. For
 * example, if a query fails and its service therefore answers the root's call with an error that
 * the root passes on, the query is the cause. {@link HandledExceptions} are origins too, but never
 * decide whether a request failed.
 */
final class RootCauseFinder {

    /**
     * Matches the names of spans that stream a response. A streamed response sends its status
     * first, so a status of success says nothing about errors that occur later.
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
    private final SpanTextReader texts;
    private final Set<Integer> origins = new LinkedHashSet<>();
    private final Set<Integer> uncertain = new HashSet<>();

    /** Maps each span that timed out to the span below it that it was waiting for. */
    private final Map<Integer, Integer> awaited = new HashMap<>();

    private TraceOutcome outcome = TraceOutcome.NO_ERRORS;
    private int cause = NONE;
    private ErrorAnalysis.Reach reach = ErrorAnalysis.Reach.OTHER;

    /** How the errors travelled up the trace; null if no span has failed. */
    private final ErrorPropagation propagation;

    RootCauseFinder(SpanTree tree, SpanTextReader texts) {
        this.tree = tree;
        this.texts = texts;
        boolean hasFailures =
                tree.roots().length > 0 && SpanTree.any(tree.spans(), tree::hasFailed);
        propagation = hasFailures ? new ErrorPropagation(tree, texts) : null;
        if (hasFailures) {
            judgeFailures();
        }
        if (origins.addAll(HandledExceptions.of(tree, texts)) && !hasFailures) {
            outcome = TraceOutcome.HANDLED;
        }
    }

    private void judgeFailures() {
        origins.addAll(Ints.asList(SpanTree.filter(tree.spans(), propagation::isOrigin)));
        findTimeouts();
        outcome = TraceOutcome.HANDLED;
        judgeRoot();
        if (cause == NONE) {
            judgeLaterWork();
        }
        if (cause != NONE) {
            propagation.doubtful().stream().filter(origins::contains).forEach(uncertain::add);
        }
    }

    TraceOutcome outcome() {
        return outcome != TraceOutcome.NO_ERRORS && texts.isBackground(tree.trace())
                ? TraceOutcome.BACKGROUND
                : outcome;
    }

    /**
     * Returns the outcome without asking whether the trace is {@link BackgroundTraceDetector} work,
     * such as a worker's poll. A failed poll is {@link TraceOutcome#FAILED} here, while {@link
     * #outcome()} gives {@link TraceOutcome#BACKGROUND}.
     */
    TraceOutcome outcomeAsRequest() {
        return outcome;
    }

    /**
     * Returns how far up the trace the error that failed the request was passed: to the topmost
     * span, to the consumer of a message, or to neither.
     */
    ErrorAnalysis.Reach reach() {
        return reach;
    }

    /**
     * Returns the span in which the error that ended the request began; {@link SpanTree#NONE}
     * unless the request failed, was refused or was cancelled.
     */
    int span() {
        return cause;
    }

    /**
     * Returns all spans in which an error began, rather than being passed on from a child. The
     * spans are ordered by their start, and exceptions from log records follow them. Only the
     * {@linkplain #span cause} of the request's failure may be out of this order.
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
     * Decides the request's outcome when a span ({@code responder}) answered with success although
     * something below it failed. If the failure was a call to another process, the success shows
     * that the service handled it. If the service's own code failed, or the protocol reports errors
     * in the body of a successful response as GraphQL does, the request may still have failed.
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
            // If the failed call ran mostly after the response was sent, the response cannot show
            // that its error was handled.
            if (tree.end(span) - tree.end(responder)
                    > Math.max(ROUNDING_NANOS, tree.duration(span) / 2)) {
                outcome = TraceOutcome.UNDECIDED;
            }
            return;
        }
        if (top.error().isCancellation()
                && !tree.beganAfter(span, responder)
                && tree.end(responder) - tree.end(span)
                        <= tree.duration(responder) / DEADLINE_DIVISOR) {
            blame(top, TraceOutcome.CANCELLED, true);
        } else if (servesSameRequest(span, responder)) {
            blame(top, verdictOf(top), false);
        } else if (texts.answersInBody(span)
                || texts.answersInBody(tree.parent(span))
                || STREAM.matcher(texts.name(span)).find()) {
            blame(
                    top,
                    texts.answersInBody(span) ? verdictOf(top) : TraceOutcome.FAILED,
                    !texts.answersInBody(span));
        } else if (inBody || tree.is(span, SpanKind.INTERNAL)) {
            outcome = TraceOutcome.UNDECIDED;
        }
    }

    /** Whether a span is a second server span of a request, as frameworks add below the first. */
    private boolean servesSameRequest(int inner, int outer) {
        return tree.is(inner, SpanKind.SERVER)
                && tree.is(outer, SpanKind.SERVER)
                && texts.service(inner).equals(texts.service(outer));
    }

    /**
     * Decides the request's outcome from errors that the root span cannot know of: those of message
     * consumers, and those of work that began after the root ended.
     */
    private void judgeLaterWork() {
        int root = tree.roots()[0];
        for (int parent : tree.spans()) {
            // This consumer made another call after an error. That call may be a recovery, or may
            // only have recorded the failure, so the outcome is unknown.
            if (cause == NONE
                    && tree.is(parent, SpanKind.CONSUMER)
                    && propagation.passedOver(parent)
                    && !propagation.succeededLater(parent)) {
                outcome = TraceOutcome.UNDECIDED;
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
                    outcome = TraceOutcome.UNDECIDED;
                }
            }
        }
    }

    private List<Failure> notRepeated(int[] siblings) {
        List<Failure> failed = propagation.notRetried(siblings);
        failed.removeIf(one ->
                propagation.succeededLater(one.span())
                        || propagation.succeededLater(one.error().span()));
        return failed;
    }

    /**
     * Returns whether a span processes a message from a queue. Some workers do not set the kind of
     * their spans. So a span also counts if it has a message id that its parent lacks, or if its
     * parent is a producer span of another service.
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
        boolean admitted = tree.hasFailed(span) || servesSameRequest(entry.error().span(), span);
        boolean refused = entry.error().isRefusal();
        // A span cannot have handled an error if it ended before the call that failed. The span of
        // a click in a browser is an example.
        boolean mayHaveHandled =
                !admitted && tree.end(span) >= tree.end(entry.suspects().getFirst().span());
        if ((!admitted && (tree.is(span, SpanKind.SERVER) || (refused && mayHaveHandled)))
                || restsOnEvents(entry)) {
            outcome = TraceOutcome.UNDECIDED;
            return;
        }
        blame(entry, verdictOf(entry), mayHaveHandled);
        if (tree.hasFailed(span)) {
            boolean isTop = tree.parent(span) == NONE && !tree.is(span, SpanKind.CONSUMER);
            reach = isTop ? ErrorAnalysis.Reach.TOP : ErrorAnalysis.Reach.CONSUMER;
        }
    }

    private TraceOutcome verdictOf(Failure failure) {
        return switch (tree.outcome(failure.error().span())) {
            case REFUSED -> TraceOutcome.REFUSED;
            case CANCELLED -> TraceOutcome.CANCELLED;
            case FAILED, OK -> TraceOutcome.FAILED;
        };
    }

    /**
     * Returns whether a failure is shown only by events, such as a recorded exception, while no
     * span from {@code entry} down to where it began has an error status. That is weak evidence,
     * since a span may record an exception from which it recovered. An event such as "job failed"
     * is strong evidence, because some workers report a failure only in this way.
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

    private void blame(Failure entry, TraceOutcome verdict, boolean isGuess) {
        outcome = verdict;
        cause = entry.origin().span();
        judgeOtherSuspects(entry);
        origins.add(cause);
        if (entry.uncertain() || isGuess) {
            uncertain.add(cause);
        }
    }

    /**
     * Examines the other calls that failed alongside the one that is blamed, at each level from
     * {@code entry} down to the cause. A call that was cancelled, or that repeats the blamed call's
     * error, is only a consequence, and is removed from {@link #origins}. Any other is marked as a
     * possible cause too.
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
            // If a span without children timed out, the call that it waited for is not in the
            // trace.
            if (tree.children(origin).length == 0
                    || !origins.contains(origin)
                    || examined.contains(origin)) {
                continue;
            }
            SpanError error = SpanError.ofSpanAlone(tree, texts, origin);
            if (error.isTimeout()
                    || error.isUnansweredCall()
                    || error.isHangUp()
                    || lacksClientSpan(origin)) {
                examined.addAll(Ints.asList(tree.downFrom(origin)));
                Set<Integer> running =
                        runningAtEndOf(
                                origin,
                                error.isTimeout() ? tree.duration(origin) / DEADLINE_DIVISOR : 0);
                origins.removeAll(running);
                running.stream()
                        .filter(span ->
                                Arrays.stream(tree.children(span)).noneMatch(running::contains))
                        .min(
                                Comparator.comparing((Integer span) -> !tree.isOutgoing(span))
                                        .thenComparingLong(tree::start))
                        .ifPresent(span -> awaited.put(origin, span));
            }
        }
    }

    /**
     * Returns whether a root server span has another server span as its direct child, with no
     * client span between them. OpenTelemetry's Java agent can lose the client span of a cancelled
     * call. The callee's span then has no parent, and is attached to the root.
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
        SpanError error = SpanError.ofSpanAlone(tree, texts, span);
        // A connection that closed much earlier did so for another reason.
        return error.isCancellation()
                || (error.isHangUp() && end - tree.end(span) < tree.duration(span) / 2);
    }
}
