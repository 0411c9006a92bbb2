package io.tempo.querier.facts.join;

import com.google.common.collect.Iterables;

import io.tempo.core.cause.ErrorAnalysis;
import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.facts.BoundarySpan;
import io.tempo.core.facts.DurationBuckets;
import io.tempo.core.facts.ErrorFact;
import io.tempo.core.facts.ErrorType;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.traceql.SpanKind;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Finds the outcome and the errors of a trace that is stored in several blocks. Each block's index
 * has an analysis of the trace's <em>fragment</em>, which is the part of the trace in that block.
 * This class combines these analyses.
 *
 * <p>For example, one fragment has a failed client span, and another has the failed server span
 * that answered it. Each fragment by itself reports an error that began in its span. The join finds
 * that the client only passed on the server's error, and keeps only the server's.
 *
 * <p>An index lacks most texts and times, so the join can reproduce the result of {@code
 * RootCauseFinder}, which sees the full spans, only in simple cases. In other cases, such as a
 * time-out whose callee was still running, the join guesses and marks its result as not sure. A
 * result is sure only if each call between two fragments is such a simple case, and {@link
 * #isPlain} holds for the whole trace.
 */
final class ErrorJoin {
    /**
     * If a call broke off and its callee took at least this share of the call's duration, the
     * callee was probably still running.
     */
    private static final double RUNNING_SHARE = 0.9;

    private final List<FragmentJoin.Fragment> fragments;
    private final boolean onlyErrors;
    private final OrphanParents boundarySpans;

    /** The errors that the trace has in each block, in the order of {@link #fragments}. */
    private final List<ErrorFact> errors = new ArrayList<>();

    /**
     * For each element of {@link #fragments}, the index of its first error in {@link #errors}. A
     * last element holds the total.
     */
    private final int[] firstError;

    /**
     * Maps an error that a span only passed on to the callee's error that caused it. Both are
     * indexes in {@link #errors}.
     */
    private final Map<Integer, Integer> passedOn = new HashMap<>();

    private TraceOutcome outcome = TraceOutcome.HANDLED;
    private int cause = -1;
    private boolean isSure = true;
    private boolean isComplete = true;

    /** Whether a span that is not a call has a child in another block, and errors in its own. */
    private boolean isCutWithinAService;

    /** Whether the spans of one request or message in one service lie in several blocks. */
    private boolean hasInnerLink;

    /** Whether a callee in another block leaves open if its request failed. */
    private boolean hasUndecidedCallee;

    ErrorJoin(List<FragmentJoin.Fragment> fragments, boolean onlyErrors) {
        this.fragments = fragments;
        this.onlyErrors = onlyErrors;
        boundarySpans = new OrphanParents(fragments);
        firstError = new int[fragments.size() + 1];
        for (int fragment = 0; fragment < fragments.size(); fragment++) {
            errors.addAll(fragments.get(fragment).facts().errors(fragments.get(fragment).row()));
            firstError[fragment + 1] = errors.size();
        }
    }

    JoinedTrace.Judgement judge() {
        FragmentJoin.Fragment head = fragments.getFirst();
        if (head.top().isRoot()) {
            TraceOutcome own = head.facts().outcome(head.row());
            outcome = own == TraceOutcome.NO_ERRORS ? TraceOutcome.HANDLED : own;
            cause =
                    IntStream.range(0, firstError[1])
                            .filter(error -> errors.get(error).has(ErrorAnalysis.Trait.CAUSE))
                            .findFirst()
                            .orElse(-1);
        }
        // If several spans of one block have the same parent in another block, their errors were
        // analyzed together, and they share one result. So link only one of them, the longest, to
        // that parent.
        Map<List<Integer>, OrphanParents.Orphan> siblings = new LinkedHashMap<>();
        for (OrphanParents.Orphan orphan : boundarySpans.orphans()) {
            siblings.merge(
                    List.of(orphan.fragment(), orphan.span().parentId()),
                    orphan,
                    (a, b) -> a.span().duration() >= b.span().duration() ? a : b);
        }
        Set<Integer> dropped = new HashSet<>();
        siblings.values().forEach(orphan -> link(orphan, dropped));
        boolean isByRoot =
                cause >= 0 && cause < firstError[1] && head.top().isRoot() && head.top().hasError();
        List<ErrorFact> remaining = new ArrayList<>(remaining(dropped));
        isSure &= isPlain(isByRoot, remaining);
        addLogged(remaining);
        return remaining.isEmpty()
                ? JoinedTrace.Judgement.NO_ERRORS
                : new JoinedTrace.Judgement(outcome, remaining, isComplete, isSure);
    }

    /**
     * Returns whether nothing in the trace as a whole needs the full spans.
     *
     * @param isByRoot whether the root span itself reports the failure of the request
     */
    private boolean isPlain(boolean isByRoot, List<ErrorFact> remaining) {
        // A second root means that two traces share an id, or that spans were sent twice.
        if (fragments.stream().skip(1).anyMatch(fragment -> fragment.top().isRoot())) {
            return false;
        }
        FragmentJoin.Fragment head = fragments.getFirst();
        boolean isUndecided =
                head.top().isRoot()
                        && head.facts().outcome(head.row()) == TraceOutcome.UNDECIDED
                        && !boundarySpans.orphans().isEmpty();
        // The root does not decide, so the outcome depends on what the other spans did later.
        boolean dependsOnLaterWork =
                !isByRoot
                        && (hasUndecidedCallee
                                || hidesAConsumer()
                                || (outcome != TraceOutcome.HANDLED && repeatsAMessage()));
        // Only all spans of an operation together show whether it has recovered from an error.
        boolean isRecoveryOpen =
                outcome == TraceOutcome.HANDLED
                        ? hasInnerLink && hasAConsumer()
                        : isCutWithinAService;
        // The text of a callee's error may explain the failure better than the error that is
        // blamed.
        boolean hasRival =
                cause >= 0
                        && passedOn.values().stream()
                                .anyMatch(error -> error != cause && !passedOn.containsKey(error));
        boolean hasSeveral = fragments.size() > 1 && remaining.size() > 1;
        // Errors in work that a time-out has abandoned do not count.
        boolean mayBeAbandoned = hasSeveral && remaining.stream().anyMatch(ErrorJoin::brokeOff);
        // An exception that looks handled in one block may explain or repeat an error in another.
        boolean mayBeRepeated =
                hasSeveral && !remaining.stream().allMatch(error -> error.span().hasError());
        return !(isUndecided
                || dependsOnLaterWork
                || isRecoveryOpen
                || hasRival
                || mayBeAbandoned
                || mayBeRepeated);
    }

    private static boolean brokeOff(ErrorFact error) {
        return error.has(ErrorAnalysis.Trait.TIMEOUT)
                || error.has(ErrorAnalysis.Trait.UNANSWERED)
                || error.has(ErrorAnalysis.Trait.HANG_UP);
    }

    /**
     * Adds the exceptions from log records whose spans are stored in other blocks to the trace's
     * errors in {@code remaining}.
     */
    private void addLogged(List<ErrorFact> remaining) {
        // Begin with the exceptions that were logged in failed spans. One that was logged in a
        // successful span may only repeat such an exception, and can then be left out.
        List<OrphanParents.Orphan> logged = new ArrayList<>(boundarySpans.logged());
        logged.sort(
                Comparator.comparing(orphan -> {
                    BoundarySpan span = boundarySpans.parentOf(orphan);
                    return span == null || !span.type().hasError();
                }));
        for (OrphanParents.Orphan orphan : logged) {
            BoundarySpan span = boundarySpans.parentOf(orphan);
            boolean hasSpan =
                    LoggedErrorJoin.add(
                            errors.get(firstError[orphan.fragment()] + orphan.span().cause()),
                            orphan.span().parentId(),
                            span == null ? null : span.type(),
                            remaining);
            isSure &= !hasSpan && !onlyErrors;
        }
    }

    private void link(OrphanParents.Orphan orphan, Set<Integer> dropped) {
        BoundarySpan span = orphan.span();
        int below = span.cause() < 0 ? -1 : firstError[orphan.fragment()] + span.cause();
        BoundarySpan parent = boundarySpans.parentOf(orphan);
        int above = originAt(parent != null ? parent.id() : span.parentId(), orphan.fragment());
        if (parent == null && above < 0) {
            addLost(orphan, below);
            return;
        }
        giveRoute(orphan);
        SpanDimensions type = parent != null ? parent.type() : errors.get(above).span();
        boolean isMessage =
                type.kind() == SpanKind.PRODUCER && !type.service().equals(span.type().service());
        boolean handsUp = span.reach() == ErrorAnalysis.Reach.TOP && !isMessage;
        // Whether a span passes on an error depends on the order and the texts of all its children.
        // Only a call with its callee is simple enough for the facts.
        isSure &=
                !type.hasError() || (above >= 0 && type.isOutgoing() && (!isMessage || below < 0));
        isCutWithinAService |= !type.isOutgoing() && hasErrorsBeside(orphan);
        hasInnerLink |= !type.isOutgoing() && !span.type().isEntry();
        if (above >= 0) {
            linkToOrigin(above, span, handsUp ? below : -1, dropped);
        } else if (handsUp) {
            // The child failed, but no error began in its parent. That is certain to be a handled
            // error only if the parent explicitly reports success. The facts lack the text of a
            // callee that only passed the error on, which may say that the request was cancelled.
            isSure &=
                    type.reportsSuccess()
                            && (span.type().isOutgoing()
                                    || SpanFacts.shortId(errors.get(below).spanId()) == span.id())
                            && span.type().kind() != SpanKind.INTERNAL
                            && !span.type().continuesRequestOf(type)
                            && !errors.get(below).has(ErrorAnalysis.Trait.CANCELLATION)
                            && !errors.get(below).has(ErrorAnalysis.Trait.UNCERTAIN)
                            && (type.isOutgoing() || span.duration() <= parent.duration());
        }
        if (below >= 0 && !handsUp) {
            addLaterCause(orphan, below);
        } else if (span.outcome() == TraceOutcome.UNDECIDED) {
            boolean isConsumer = isMessage || span.type().kind() == SpanKind.CONSUMER;
            outcome = isConsumer && cause < 0 ? TraceOutcome.UNDECIDED : outcome;
            hasUndecidedCallee |= !isConsumer;
            isSure &= isConsumer || (type.kind() == SpanKind.CLIENT && !type.hasError());
        }
    }

    /** Returns whether the block with the parent of a span has errors of this trace. */
    private boolean hasErrorsBeside(OrphanParents.Orphan orphan) {
        OrphanParents.Orphan parent = boundarySpans.findParent(orphan);
        return parent == null || firstError[parent.fragment()] < firstError[parent.fragment() + 1];
    }

    /**
     * Finds the error that began in the span with the given {@linkplain SpanFacts#shortId shortened
     * span id}, in any block except the one with the number {@code ownFragment}. Returns its index
     * in {@link #errors}, or -1.
     */
    private int originAt(int id, int ownFragment) {
        for (int error = 0; error < errors.size(); error++) {
            if ((error < firstError[ownFragment] || error >= firstError[ownFragment + 1])
                    && errors.get(error).span().hasError()
                    && SpanFacts.shortId(errors.get(error).spanId()) == id) {
                return error;
            }
        }
        return -1;
    }

    /** Handles a span whose parent was found in no block, which makes the trace incomplete. */
    private void addLost(OrphanParents.Orphan orphan, int below) {
        isComplete = false;
        BoundarySpan span = orphan.span();
        SpanDimensions top = fragments.getFirst().top();
        if (span.outcome() == TraceOutcome.NO_ERRORS || span.outcome() == TraceOutcome.HANDLED) {
            return;
        }
        isSure &= !onlyErrors;
        if (top.isRoot() && span.reach() != ErrorAnalysis.Reach.CONSUMER) {
            // The span whose parent is lost is treated as a child of the root.
            isSure &=
                    !top.hasError()
                            && top.reportsSuccess()
                            && span.type().kind() == SpanKind.SERVER;
            giveRoute(orphan);
        } else if (below >= 0) {
            isSure &= top.isRoot() || cause < 0;
            addCause(span, below);
        } else if (cause < 0) {
            outcome = span.outcome();
        }
    }

    /**
     * Links a span to its failed parent in another block, and decides whether the parent only
     * passed an error on.
     *
     * @param above the index of the parent's error in {@link #errors}
     * @param below the index of the error that the span passes up; -1 if there is none
     */
    private void linkToOrigin(int above, BoundarySpan span, int below, Set<Integer> dropped) {
        ErrorFact own = errors.get(above).with(ErrorAnalysis.Trait.LACKS_CALLEE, false);
        errors.set(above, own);
        double share =
                (double) DurationBuckets.nanosOf(span.duration())
                        / Math.max(1, 1e6 * (double) (own.endMillis() - own.startMillis()));
        boolean timedOut = own.has(ErrorAnalysis.Trait.TIMEOUT);
        if (below < 0) {
            if (brokeOff(own) && share >= RUNNING_SHARE) {
                isSure = false;
                if (share > 1) {
                    waitsFor(above, span);
                }
            }
            return;
        }
        ErrorFact theirs = errors.get(below);
        if (timedOut && (share > 1 || theirs.has(ErrorAnalysis.Trait.CANCELLATION))) {
            isSure = false;
            waitsFor(above, span);
            dropped.add(below);
            return;
        }
        boolean mayHaveNoticed =
                SpanFacts.shortId(theirs.spanId()) == span.id()
                        || theirs.has(ErrorAnalysis.Trait.HANG_UP);
        boolean isOnlyCallee = passedOn.putIfAbsent(above, below) == null;
        isSure &= isOnlyCallee && !(timedOut && (mayHaveNoticed || share >= RUNNING_SHARE));
        // A time-out further up, which has no row of its own, may have cancelled the callee.
        isSure &= !theirs.has(ErrorAnalysis.Trait.CANCELLATION);
        dropped.add(above);
        if (own.span().isOutgoing()) {
            ErrorType type = theirs.type();
            List<ErrorKey> chain = new ArrayList<>(type.chain());
            chain.add(own.type().key());
            errors.set(below, theirs.with(new ErrorType(type.fields(), type.key(), chain)));
        }
    }

    private void waitsFor(int error, BoundarySpan callee) {
        SpanDimensions type = callee.type();
        String name = (ServiceNamer.nameIn(type.service()) + " " + type.operation()).strip();
        change(error, fields -> fields.setWaitingFor(name));
    }

    /**
     * Undoes a wrong conclusion of a block that has a span but not its parent. The block took that
     * span for the start of a request, and may have marked its error as "no route matches the
     * request", as for an unknown URL. That mark applies only to root spans, so it is cleared.
     */
    private void giveRoute(OrphanParents.Orphan orphan) {
        for (int error = firstError[orphan.fragment()];
                error < firstError[orphan.fragment() + 1];
                error++) {
            if (errors.get(error).type().fields().getLacksRoute()
                    && !errors.get(error).span().isRoot()) {
                change(error, fields -> fields.setLacksRoute(false));
            }
        }
    }

    private void change(int error, UnaryOperator<TraceCause.Builder> change) {
        ErrorFact row = errors.get(error);
        errors.set(
                error,
                row.with(ErrorType.of(change.apply(row.type().fields().toBuilder()).build())));
    }

    /**
     * Records a failure that is not passed up to the parent, such as a consumer's. It becomes the
     * cause of the request's failure if none is known yet.
     */
    private void addLaterCause(OrphanParents.Orphan orphan, int below) {
        boolean hasRootCause =
                cause >= 0 && cause < firstError[1] && fragments.getFirst().top().hasError();
        isSure &= orphan.span().reach() != ErrorAnalysis.Reach.OTHER && (cause < 0 || hasRootCause);

        addCause(orphan.span(), below);
    }

    /**
     * Returns whether the same consumer operation occurs in several of the trace's blocks. The
     * message may then have been retried, and a later attempt may have succeeded.
     */
    private boolean repeatsAMessage() {
        Map<List<String>, Integer> fragmentOf = new HashMap<>();
        for (OrphanParents.Orphan span :
                Iterables.concat(boundarySpans.spans(), boundarySpans.orphans())) {
            SpanDimensions type = span.span().type();
            if (type.kind() == SpanKind.CONSUMER
                    && fragmentOf.computeIfAbsent(
                                    List.of(type.service(), type.operation()), _ -> span.fragment())
                            != span.fragment()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether a consumer lies in a block whose error was passed up to another block. That
     * block stopped at this error, and did not check whether the consumer fails the request.
     */
    private boolean hidesAConsumer() {
        Set<Integer> failed = new HashSet<>();
        for (OrphanParents.Orphan orphan : boundarySpans.orphans()) {
            if (orphan.span().reach() == ErrorAnalysis.Reach.TOP) {
                failed.add(orphan.fragment());
            }
        }
        return boundarySpans.spans().stream()
                .anyMatch(one ->
                        one.span().type().kind() == SpanKind.CONSUMER
                                && failed.contains(one.fragment()));
    }

    private boolean hasAConsumer() {
        return boundarySpans.spans().stream()
                .anyMatch(one -> one.span().type().kind() == SpanKind.CONSUMER);
    }

    private void addCause(BoundarySpan span, int error) {
        if (cause < 0) {
            cause = error;
            outcome = span.outcome();
        }
    }

    /** Returns the errors that were not merely passed on, with the cause first. */
    private List<ErrorFact> remaining(Set<Integer> dropped) {
        // If it is uncertain whether a failed call is to blame, the error that the call passed on
        // is uncertain too.
        for (int steps = 0; steps < Math.min(fragments.size(), passedOn.size()); steps++) {
            passedOn.forEach((above, below) -> {
                if (errors.get(above).has(ErrorAnalysis.Trait.UNCERTAIN)) {
                    errors.set(below, errors.get(below).with(ErrorAnalysis.Trait.UNCERTAIN, true));
                }
            });
        }
        boolean isGuess = cause >= 0 && errors.get(cause).has(ErrorAnalysis.Trait.UNCERTAIN);
        for (int steps = 0; passedOn.containsKey(cause) && steps < errors.size(); steps++) {
            cause = passedOn.get(cause);
            isGuess |= errors.get(cause).has(ErrorAnalysis.Trait.UNCERTAIN);
        }
        List<ErrorFact> remaining = new ArrayList<>();
        for (int error = 0; error < errors.size(); error++) {
            ErrorFact row = errors.get(error).with(ErrorAnalysis.Trait.CAUSE, error == cause);
            if (error == cause) {
                remaining.addFirst(row.with(ErrorAnalysis.Trait.UNCERTAIN, isGuess));
            } else if (!dropped.contains(error) && !row.span().isLoggedException()) {
                remaining.add(cause < 0 ? row.with(ErrorAnalysis.Trait.UNCERTAIN, false) : row);
            }
        }
        // No error remains only if the parent links form a cycle. Then keep the errors of all
        // spans.
        return remaining.isEmpty()
                ? errors.stream().filter(error -> !error.span().isLoggedException()).toList()
                : remaining;
    }
}
