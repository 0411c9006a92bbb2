package io.tempo.querier.diagnosis.count;

import com.google.common.collect.Iterables;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.Verdict;
import io.tempo.core.index.tracerows.BoundarySpan;
import io.tempo.core.index.tracerows.Durations;
import io.tempo.core.index.tracerows.ErrorRow;
import io.tempo.core.index.tracerows.ErrorType;
import io.tempo.core.index.tracerows.SpanRows;
import io.tempo.core.index.tracerows.SpanType;
import io.tempo.core.names.Services;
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
 * Combines the {@link Verdict}s on the parts of one trace. An error that began in a span was only
 * passed on if the spans below it, in another part, hand a failure up to it.
 *
 * <p>Rows lack most texts and times, so this decides only the plain cases as {@code Cause} would on
 * the spans. In the others, such as a time-out whose callee still ran, it guesses, and says that it
 * is not sure.
 */
final class ErrorJoin {
    /** A callee that takes this share of a call that broke off was probably still running. */
    private static final double RUNNING_SHARE = 0.9;

    private final List<FragmentJoin.Fragment> fragments;
    private final boolean onlyErrors;
    private final OrphanParents boundarySpans;

    /** The errors of all parts; null for one that has dropped out. */
    private final List<ErrorRow> errors = new ArrayList<>();

    /** The position of the first error of each part, and the end of the last. */
    private final int[] firstError;

    /** From an error to the one that it only passed on. */
    private final Map<Integer, Integer> passedOn = new HashMap<>();

    private Outcome outcome = Outcome.HANDLED;
    private int cause = -1;
    private boolean isSure = true;
    private boolean isComplete = true;

    ErrorJoin(List<FragmentJoin.Fragment> fragments, boolean onlyErrors) {
        this.fragments = fragments;
        this.onlyErrors = onlyErrors;
        boundarySpans = new OrphanParents(fragments);
        firstError = new int[fragments.size() + 1];
        for (int fragment = 0; fragment < fragments.size(); fragment++) {
            errors.addAll(fragments.get(fragment).rows().errors(fragments.get(fragment).row()));
            firstError[fragment + 1] = errors.size();
        }
    }

    JoinedTrace.Judgement judge() {
        FragmentJoin.Fragment head = fragments.getFirst();
        if (head.top().isRoot()) {
            Outcome own = head.rows().outcome(head.row());
            outcome = own == Outcome.NO_ERRORS ? Outcome.HANDLED : own;
            cause =
                    IntStream.range(0, firstError[1])
                            .filter(error -> errors.get(error).has(Verdict.Trait.CAUSE))
                            .findFirst()
                            .orElse(-1);
            isSure = own != Outcome.UNDECIDED || boundarySpans.orphans().isEmpty();
        }
        // Two roots share an id, or spans were sent twice.
        isSure &= fragments.stream().skip(1).noneMatch(fragment -> fragment.top().isRoot());
        // Siblings share their verdict; the longest one stands for them.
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
        isSure &= outcome == Outcome.HANDLED || isByRoot || !repeatsAMessage();
        List<ErrorRow> remaining = new ArrayList<>(remaining(dropped));
        addLogged(remaining);
        return remaining.isEmpty()
                ? JoinedTrace.Judgement.NO_ERRORS
                : new JoinedTrace.Judgement(outcome, remaining, isComplete, isSure);
    }

    /** Adds the logged exceptions whose spans are in other parts, the latest first. */
    private void addLogged(List<ErrorRow> remaining) {
        // What one part takes as handled may explain or repeat an error of another.
        isSure &=
                fragments.size() == 1
                        || remaining.size() == 1
                        || remaining.stream().allMatch(error -> error.span().hasError());
        // The exceptions of failed spans come first, since handled ones may repeat them.
        List<OrphanParents.Orphan> logged = new ArrayList<>(boundarySpans.logged());
        logged.sort(
                Comparator.comparing(
                        orphan -> {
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
        SpanType type = parent != null ? parent.type() : errors.get(above).span();
        boolean isMessage =
                type.kind() == SpanKind.PRODUCER && !type.service().equals(span.type().service());
        boolean handsUp = span.reach() == Verdict.Reach.TOP && !isMessage;
        if (above >= 0) {
            // A producer that has failed may only have passed on the error of its consumer.
            isSure &= !isMessage || below < 0;
            linkToOrigin(above, span, handsUp ? below : -1, dropped);
        } else if (handsUp) {
            // A span that reports success has got over the failure.
            isSure &=
                    !type.hasError()
                            && type.reportsSuccess()
                            && span.type().kind() != SpanKind.INTERNAL
                            && !errors.get(below).has(Verdict.Trait.CANCELLATION)
                            && (type.isOutgoing() || span.duration() <= parent.duration());
        }
        if (below >= 0 && !handsUp) {
            addLaterCause(orphan, below);
        } else if (span.outcome() == Outcome.UNDECIDED) {
            boolean isConsumer = isMessage || span.type().kind() == SpanKind.CONSUMER;
            outcome = isConsumer && cause < 0 ? Outcome.UNDECIDED : outcome;
            isSure &= isConsumer || (type.kind() == SpanKind.CLIENT && !type.hasError());
        }
    }

    /** The error that began in a span of another part; -1 if none did. */
    private int originAt(int id, int ownFragment) {
        for (int error = 0; error < errors.size(); error++) {
            if ((error < firstError[ownFragment] || error >= firstError[ownFragment + 1])
                    && errors.get(error).span().hasError()
                    && SpanRows.shortId(errors.get(error).spanId()) == id) {
                return error;
            }
        }
        return -1;
    }

    /** Takes an orphan whose parent no part has. */
    private void addLost(OrphanParents.Orphan orphan, int below) {
        isComplete = false;
        BoundarySpan span = orphan.span();
        SpanType top = fragments.getFirst().top();
        if (span.outcome() == Outcome.NO_ERRORS || span.outcome() == Outcome.HANDLED) {
            return;
        }
        isSure &= !onlyErrors;
        if (top.isRoot() && span.reach() != Verdict.Reach.CONSUMER) {
            // It counts as a child of the root.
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

    /** Takes the spans below one in which an error began; {@code below} is what they hand up. */
    private void linkToOrigin(int above, BoundarySpan span, int below, Set<Integer> dropped) {
        ErrorRow own = errors.get(above).with(Verdict.Trait.LACKS_CALLEE, false);
        errors.set(above, own);
        double share =
                (double) Durations.nanosOf(span.duration())
                        / Math.max(1, 1e6 * (double) (own.endMillis() - own.startMillis()));
        boolean timedOut = own.has(Verdict.Trait.TIMEOUT);
        if (below < 0) {
            boolean brokeOff =
                    timedOut || own.has(Verdict.Trait.UNANSWERED) || own.has(Verdict.Trait.HANG_UP);
            if (brokeOff && share >= RUNNING_SHARE) {
                isSure = false;
                if (share > 1) {
                    waitsFor(above, span);
                }
            }
            return;
        }
        ErrorRow theirs = errors.get(below);
        if (timedOut && (share > 1 || theirs.has(Verdict.Trait.CANCELLATION))) {
            isSure = false;
            waitsFor(above, span);
            dropped.add(below);
            return;
        }
        boolean mayHaveNoticed =
                SpanRows.shortId(theirs.spanId()) == span.id() || theirs.has(Verdict.Trait.HANG_UP);
        boolean hasOwnReason =
                !own.span().isOutgoing()
                        && ((own.has(Verdict.Trait.TEXT)
                                        && !own.message().contains(theirs.message()))
                                || own.span().outcome() != theirs.span().outcome());
        isSure &= !(timedOut && (mayHaveNoticed || share >= RUNNING_SHARE)) && !hasOwnReason;
        isSure &= passedOn.putIfAbsent(above, below) == null;
        dropped.add(above);
        if (own.span().isOutgoing()) {
            ErrorType type = theirs.type();
            List<ErrorKey> chain = new ArrayList<>(type.chain());
            chain.add(own.type().key());
            errors.set(below, theirs.with(new ErrorType(type.fields(), type.key(), chain)));
        }
    }

    private void waitsFor(int error, BoundarySpan callee) {
        SpanType type = callee.type();
        String name = (Services.nameIn(type.service()) + " " + type.operation()).strip();
        change(error, fields -> fields.setWaitingFor(name));
    }

    /** Only a root can refuse a request for which it has no route. */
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
        ErrorRow row = errors.get(error);
        errors.set(
                error,
                row.with(ErrorType.of(change.apply(row.type().fields().toBuilder()).build())));
    }

    /** Takes the failure of a consumer, which fails a request that has no other cause. */
    private void addLaterCause(OrphanParents.Orphan orphan, int below) {
        boolean hasRootCause =
                cause >= 0 && cause < firstError[1] && fragments.getFirst().top().hasError();
        isSure &= orphan.span().reach() != Verdict.Reach.OTHER && (cause < 0 || hasRootCause);

        addCause(orphan.span(), below);
    }

    /**
     * Whether several parts have the same consumer, of which a later attempt may have succeeded.
     */
    private boolean repeatsAMessage() {
        Map<List<String>, Integer> fragmentOf = new HashMap<>();
        for (OrphanParents.Orphan span :
                Iterables.concat(boundarySpans.spans(), boundarySpans.orphans())) {
            SpanType type = span.span().type();
            if (type.kind() == SpanKind.CONSUMER
                    && fragmentOf.computeIfAbsent(
                                    List.of(type.service(), type.operation()), _ -> span.fragment())
                            != span.fragment()) {
                return true;
            }
        }
        return false;
    }

    private void addCause(BoundarySpan span, int error) {
        if (cause < 0) {
            cause = error;
            outcome = span.outcome();
        }
    }

    /** The errors that began where they are, with the cause first. */
    private List<ErrorRow> remaining(Set<Integer> dropped) {
        // A call that failed beside the blamed one hands its doubt down to where its error began.
        for (int steps = 0; steps < Math.min(fragments.size(), passedOn.size()); steps++) {
            passedOn.forEach(
                    (above, below) -> {
                        if (errors.get(above).has(Verdict.Trait.UNCERTAIN)) {
                            errors.set(
                                    below, errors.get(below).with(Verdict.Trait.UNCERTAIN, true));
                        }
                    });
        }
        boolean isGuess = cause >= 0 && errors.get(cause).has(Verdict.Trait.UNCERTAIN);
        for (int steps = 0; passedOn.containsKey(cause) && steps < errors.size(); steps++) {
            cause = passedOn.get(cause);
            isGuess |= errors.get(cause).has(Verdict.Trait.UNCERTAIN);
        }
        List<ErrorRow> remaining = new ArrayList<>();
        for (int error = 0; error < errors.size(); error++) {
            ErrorRow row = errors.get(error).with(Verdict.Trait.CAUSE, error == cause);
            if (error == cause) {
                remaining.addFirst(row.with(Verdict.Trait.UNCERTAIN, isGuess));
            } else if (!dropped.contains(error) && !row.span().isLoggedException()) {
                remaining.add(cause < 0 ? row.with(Verdict.Trait.UNCERTAIN, false) : row);
            }
        }
        // Only parents that form a cycle leave none.
        return remaining.isEmpty()
                ? errors.stream().filter(error -> !error.span().isLoggedException()).toList()
                : remaining;
    }
}
