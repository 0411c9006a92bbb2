package io.tempo.core.cause;

import static io.tempo.core.cause.SpanTree.NONE;

import io.tempo.core.cause.Propagation.Failure;
import io.tempo.core.traceql.SpanKind;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the {@link Outcome} of a request, and the span that made it fail. A request failed if an
 * error {@linkplain Propagation reached} its root, or else the consumer of one of its messages. A
 * span in which an error began is an <em>origin</em>; the cause is one of these.
 */
final class Cause {

    private final SpanTree tree;
    private final SpanTexts texts;
    private final Set<Integer> origins = new LinkedHashSet<>();
    private final Set<Integer> uncertain = new HashSet<>();

    /** For each origin that timed out, the span that it waited for. */
    private final Map<Integer, Integer> awaited = new HashMap<>();

    private Outcome outcome = Outcome.NO_ERRORS;
    private int cause = NONE;

    Cause(SpanTree tree, SpanTexts texts) {
        this.tree = tree;
        this.texts = texts;
        if (Arrays.stream(tree.spans()).noneMatch(tree::hasFailed)) {
            return;
        }
        Propagation propagation = new Propagation(tree, texts);
        Arrays.stream(tree.spans()).filter(propagation::isOrigin).forEach(origins::add);
        findTimeouts();
        outcome = Outcome.HANDLED;
        judgeRoot(propagation);
        if (cause == NONE) {
            judgeBackgroundWork(propagation);
        }
    }

    Outcome outcome() {
        return outcome;
    }

    /** The cause; {@link SpanTree#NONE} unless the request failed or was refused. */
    int span() {
        return cause;
    }

    /** All origins; apart from the cause, earliest first. */
    Set<Integer> origins() {
        return origins;
    }

    /** Whether the trace leaves open if an origin made the request fail. */
    boolean isUncertain(int origin) {
        return uncertain.contains(origin);
    }

    /** The span that still ran when an origin gave up; {@link SpanTree#NONE} if there is none. */
    int awaitedBy(int origin) {
        return awaited.getOrDefault(origin, NONE);
    }

    private void judgeRoot(Propagation propagation) {
        List<Failure> failed = propagation.notRetried(tree.roots());
        if (!failed.isEmpty()) {
            judge(failed.getFirst(), propagation);
            return;
        }
        int root = tree.roots()[0];
        Response response = Response.of(texts, root);
        if (tree.roots().length == 1 && response.isBad()) {
            outcome = response == Response.REFUSAL ? Outcome.REFUSED : Outcome.FAILED;
            cause = root;
            origins.add(root);
        }
    }

    /** The root's response says nothing about consumers, or about work that began after it. */
    private void judgeBackgroundWork(Propagation propagation) {
        int root = tree.roots()[0];
        for (int parent : tree.spans()) {
            for (Failure failure : propagation.notRetried(tree.children(parent))) {
                int span = failure.span();
                if (cause == NONE && tree.is(span, SpanKind.CONSUMER)) {
                    judge(failure, propagation);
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

    /** Decides on an error that reached a root or a consumer. */
    private void judge(Failure entry, Propagation propagation) {
        int span = entry.span();
        boolean admitted = propagation.admitsFailure(span);
        boolean refused =
                admitted ? Response.of(texts, span) == Response.REFUSAL : entry.error().isRefusal();
        // A span that ended before its call, as a click does, cannot have handled the error.
        boolean mayHaveHandled =
                !admitted && tree.end(span) >= tree.end(entry.suspects().getFirst().span());
        if (!admitted && (tree.is(span, SpanKind.SERVER) || (refused && mayHaveHandled))) {
            outcome = Outcome.UNDECIDED;
            return;
        }
        outcome = refused ? Outcome.REFUSED : Outcome.FAILED;
        cause = entry.origin().span();
        judgeOtherSuspects(entry);
        if (refused) {
            origins.remove(cause);
            cause = refuser(cause);
        }
        origins.add(cause);
        if (entry.uncertain() || mayHaveHandled) {
            uncertain.add(cause);
        }
    }

    /**
     * Calls that failed beside the blamed one were not handled; cancelled ones are its consequence.
     */
    private void judgeOtherSuspects(Failure entry) {
        for (Failure step = entry; !step.suspects().isEmpty(); step = step.suspects().getFirst()) {
            for (Failure other : step.suspects().subList(1, step.suspects().size())) {
                if (other.error().isCancellation()) {
                    origins.remove(other.origin().span());
                } else {
                    uncertain.add(other.origin().span());
                }
            }
        }
    }

    /**
     * By convention a refusal is an error only in the client's span, but the server decided on it.
     */
    private int refuser(int call) {
        return Arrays.stream(tree.children(call))
                .filter(
                        child ->
                                tree.is(child, SpanKind.SERVER)
                                        && Response.of(texts, child) == Response.REFUSAL)
                .findFirst()
                .orElse(call);
    }

    /** Errors of the work that a time-out abandoned are its consequences, and no origins. */
    private void findTimeouts() {
        // Time-outs within others are skipped, so that each span is examined once.
        Set<Integer> examined = new HashSet<>();
        for (int origin : tree.downFrom(tree.roots())) {
            if (!origins.contains(origin) || examined.contains(origin)) {
                continue;
            }
            SpanError error = SpanError.of(tree, texts, origin);
            if (error.isTimeout() || error.isUnansweredCall() || lacksClientSpan(origin)) {
                examined.addAll(tree.downFrom(origin));
                Set<Integer> running = runningAtEndOf(origin);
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

    /** Java's agent can lose the span of a cancelled call, so the callee's span has no parent. */
    private boolean lacksClientSpan(int caller) {
        return tree.parent(caller) == NONE
                && tree.is(caller, SpanKind.SERVER)
                && Arrays.stream(tree.children(caller))
                        .anyMatch(child -> tree.is(child, SpanKind.SERVER));
    }

    /** The spans below one that had not ended when it did, or were cancelled. */
    private Set<Integer> runningAtEndOf(int origin) {
        Set<Integer> running = new LinkedHashSet<>();
        Set<Integer> detached = new HashSet<>();
        for (int child : tree.children(origin)) {
            // A server that begins outside of its call has another clock.
            boolean skewed =
                    tree.is(child, SpanKind.SERVER)
                            && (tree.start(child) < tree.start(origin)
                                    || tree.start(child) > tree.end(origin));
            long end = skewed ? tree.start(child) + tree.duration(origin) : tree.end(origin);
            for (int span : tree.downFrom(child)) {
                if (tree.is(span, SpanKind.CONSUMER) || detached.contains(tree.parent(span))) {
                    detached.add(span);
                } else if (tree.start(span) < end && (tree.end(span) > end || wasCancelled(span))) {
                    running.add(span);
                }
            }
        }
        return running;
    }

    private boolean wasCancelled(int span) {
        return tree.hasFailed(span) && SpanError.of(tree, texts, span).isCancellation();
    }
}
