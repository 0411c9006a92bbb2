package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.names.MessageNormalizer;
import io.tempo.querier.diagnosis.errors.CountedError;
import io.tempo.querier.diagnosis.errors.ErrorReport.Group;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.ReportNumbers;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists the errors that only one of two runs has, from the counts of all their traces. These are
 * facts and not findings: among many requests, a rare error is in only one run by chance.
 */
final class AppRunErrors {

    /** The most new errors that are listed, and the most that are gone. */
    private static final int MAX_LISTED = 20;

    private final ComparedSamples sides;
    private final ListMultimap<String, CallNode> nodesByName;
    private final List<ChangeReport.ChangedError> errors = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final IdentityHashMap<Difference, String> texts = new IdentityHashMap<>();
    private final CallTree tree;
    private final List<Difference> findings;

    /**
     * Counts the errors of both runs, whose traces must have error details.
     *
     * @param findings the differences that lead the report's findings
     */
    AppRunErrors(
            FilteredTraces current,
            FilteredTraces baseline,
            ComparedSamples sides,
            CallTree tree,
            List<Difference> findings)
            throws InterruptedException {
        this.sides = sides;
        this.tree = tree;
        this.findings = findings;
        nodesByName = Multimaps.index(tree.nodes(), node -> node.operation().name());
        ErrorReportBuilder now = ErrorReportBuilder.of(current);
        ErrorReportBuilder before = ErrorReportBuilder.of(baseline);

        List<Group> added = onlyIn(now, before);
        if (isComplete(baseline, sides.before())) {
            list(added, CURRENT);
        } else {
            warn(added.size(), "%s may be new, but the counts of the previous run are incomplete.");
        }
        List<Group> missing = onlyIn(before, now);
        if (isComplete(current, sides.now()) && !sides.now().isArriving()) {
            List<Group> gone = missing.stream().filter(this::ranAgain).toList();
            list(gone, BASELINE);
            warn(
                    missing.size() - gone.size(),
                    "%s of the previous run may remain: the operation was not seen to succeed"
                            + " since.");
        } else {
            warn(
                    missing.size(),
                    "%s may be gone, but the counts of the newest run are incomplete.");
        }
    }

    List<ChangeReport.ChangedError> errors() {
        return errors;
    }

    /** Returns the text of a difference, with the counts of its error if that is new. */
    String textOf(Difference difference) {
        return texts.getOrDefault(difference, difference.text());
    }

    List<String> warnings() {
        return warnings;
    }

    private void warn(int count, String format) {
        if (count > 0) {
            warnings.add(format.formatted(ReportNumbers.count(count, "error")));
        }
    }

    /** Leaves out refusals and cancellations, since they depend on the client. */
    private static List<Group> onlyIn(ErrorReportBuilder run, ErrorReportBuilder other) {
        Set<List<String>> known =
                other.errors().stream().map(AppRunErrors::identityOf).collect(Collectors.toSet());
        Set<String> ids =
                run.errors().stream()
                        .filter(error -> !known.contains(identityOf(error)))
                        .map(CountedError::id)
                        .collect(Collectors.toSet());
        return run.groupsOf(ids::contains).stream()
                .filter(group -> group.failed() + group.handled() + group.undecided() > 0)
                .toList();
    }

    /** An error with a message stays the same in a renamed operation or a rewritten statement. */
    private static List<String> identityOf(CountedError error) {
        ErrorKey key = error.key();
        return key.message().isEmpty()
                ? List.of(key.service(), key.exceptionType(), key.operation(), key.code())
                : List.of(key.service(), key.exceptionType(), key.message());
    }

    /** Returns whether an error that the counts lack did not occur. */
    private static boolean isComplete(FilteredTraces traces, SampledRequests sample)
            throws InterruptedException {
        return !traces.marked().mayLackRareEvents()
                && !traces.errors().isCut()
                && traces.session().unreadable().isEmpty()
                && sample.traces().stream().noneMatch(one -> one.details().adjustedCount() > 1);
    }

    /** Returns the nodes of an error's operation, also if its statement was rewritten. */
    private List<CallNode> nodesOf(Group error) {
        return tree.namesOf(error.operation()).stream()
                .flatMap(name -> nodesByName.get(name).stream())
                // A group names its service without the namespace, unless that is ambiguous.
                .filter(node -> ("/" + node.operation().service()).endsWith("/" + error.service()))
                .toList();
    }

    /** Returns whether the operation has succeeded below a root at which it had the error. */
    private boolean ranAgain(Group error) {
        List<CallNode> nodes = nodesOf(error);
        Set<CallNode> exact = rootsWith(nodes, calls -> isOf(calls, error));
        // A sample has each failing operation, but not each of its messages.
        Set<CallNode> roots = exact.isEmpty() ? rootsWith(nodes, NodeCalls::isOrigin) : exact;
        return nodes.stream()
                .filter(node -> roots.contains(node.root()))
                .flatMap(node -> node.allVisits(CURRENT).stream())
                .anyMatch(calls -> calls.calls().getFailed() == 0);
    }

    private static Set<CallNode> rootsWith(List<CallNode> nodes, Predicate<NodeCalls> inBaseline) {
        return nodes.stream()
                .filter(node -> node.allVisits(BASELINE).stream().anyMatch(inBaseline))
                .map(CallNode::root)
                .collect(Collectors.toSet());
    }

    private static boolean isOf(NodeCalls calls, Group error) {
        return calls.isOrigin()
                && calls.error().getExceptionType().equals(error.exceptionType())
                && MessageNormalizer.ofMessage(calls.error().getMessage())
                        .equals(MessageNormalizer.ofMessage(error.messages().getFirst().text()));
    }

    private void list(List<Group> groups, CallNode.Side side) {
        groups.stream()
                .limit(MAX_LISTED)
                .forEach(group -> errors.add(describe(group, side == CURRENT)));
        warn(
                groups.size() - MAX_LISTED,
                "The list leaves out %s that only the "
                        + (side == CURRENT ? "newest" : "previous")
                        + " run has.");
    }

    private ChangeReport.ChangedError describe(Group error, boolean isNew) {
        List<CallNode> nodes = nodesOf(error);
        long before = isNew ? 0 : error.requests();
        long after = isNew ? error.requests() : 0;
        String counts =
                "%s → %s requests%s"
                        .formatted(
                                fraction(before, error, nodes, BASELINE),
                                fraction(after, error, nodes, CURRENT),
                                error.handled() == error.requests() ? " (handled)" : "");
        Optional<Difference> finding =
                findings.stream()
                        .filter(one ->
                                one.kind() == Difference.Kind.ERRORS
                                        && !Collections.disjoint(one.nodes(), nodes))
                        .filter(one ->
                                isNew
                                        && one.example()
                                                .filter(calls -> isOf(calls, error))
                                                .isPresent())
                        .findFirst();
        finding.filter(one -> !AppRunChanges.isNewError(one))
                .ifPresent(one -> texts.put(one, one.text() + "; new error: " + counts));
        return new ChangeReport.ChangedError(
                isNew ? "new" : "gone",
                error.service(),
                error.operation(),
                Stream.of(error.exceptionType(), error.message())
                        .filter(part -> !part.isEmpty())
                        .collect(Collectors.joining(": ")),
                counts,
                before,
                after,
                finding.isPresent(),
                error.query(),
                error.examples().stream()
                        .map(one -> new ChangeReport.Example(one.traceID(), one.spanID()))
                        .findFirst()
                        .orElse(null));
    }

    /** Returns "2 of 40": the requests with the error, and all that reached its operation. */
    private String fraction(long affected, Group error, List<CallNode> nodes, CallNode.Side side) {
        Map<Long, Double> weights = new HashMap<>();
        for (CallNode node : nodes) {
            node.allVisits(side)
                    .forEach(calls -> weights.put(calls.request().key(), calls.weight()));
        }
        long all = Math.round(weights.values().stream().mapToDouble(Double::doubleValue).sum());
        boolean isSampled = (side == CURRENT ? sides.now() : sides.before()).size().sampled();
        return (affected > 0 && error.estimated() ? "about " : "")
                + affected
                + (isSampled ? " of about " : " of ")
                + Math.max(affected, all);
    }
}
