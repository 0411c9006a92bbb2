package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.CallNode.Side.CURRENT;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.tempo.core.search.DetailsHint;
import io.tempo.core.search.TraceDetails;
import io.tempo.core.search.TraceMatch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Stream;

/**
 * Says what changed between two selections of traces: takes a sample of each, merges them into a
 * {@link CallTree}, and ranks its {@link Differences}. A trace that both select counts only as
 * current, so a baseline that contains the current selection is "the rest".
 */
public final class Changes {

    private static final int SAMPLE_SIZE = 1000;
    private static final int MAX_FINDINGS = 20;

    /** With fewer traces on a side, even large differences may be chance. */
    private static final int FEW_TRACES = 10;

    private Changes() {}

    /** Searches for both selections and compares them. */
    public static ChangeReport between(TraceSource source, Selection current, Selection baseline)
            throws InterruptedException {
        Sample now = sample(source, current, 1);
        Sample before = rest(source, baseline, current, now);
        CallTree tree = new CallTree(now, before);
        List<Difference> differences = new ArrayList<>(Differences.in(tree));
        if (current.query().equals(baseline.query()) && !current.overlaps(baseline)) {
            differences.addAll(RequestRates.in(tree, now, before));
        }
        List<List<Difference>> ranked = byOperation(differences);
        List<List<Difference>> shown = ranked.subList(0, Math.min(MAX_FINDINGS, ranked.size()));
        TreeRows rows =
                new TreeRows(
                        tree,
                        shown.stream().map(one -> one.getFirst().nodes().getFirst()).toList());
        return new ChangeReport(
                shown.stream().map(one -> finding(one, rows)).toList(),
                ranked.size() - shown.size(),
                side(current, now),
                side(baseline, before),
                rows.rows(),
                tree.nodes().size() - rows.rows().size(),
                warnings(tree, now, before));
    }

    /** A sample of the baseline's traces that are not current. */
    private static Sample rest(
            TraceSource source, Selection baseline, Selection current, Sample now)
            throws InterruptedException {
        Sample all = sample(source, baseline, 1);
        if (!current.overlaps(baseline) || all.traces().stream().allMatch(now.lacks())) {
            return all.where(now.lacks());
        }
        boolean readsMore = all.dataShare() > now.dataShare();
        return (readsMore ? sample(source, baseline, now.dataShare()) : all).without(now);
    }

    private static Sample sample(TraceSource source, Selection side, double maxDataShare)
            throws InterruptedException {
        return Sample.ofSomeData(
                source, new Sample.Request(side, DetailsHint.CALLS, SAMPLE_SIZE, 1), maxDataShare);
    }

    /** The most important operation first, and of each its most important difference. */
    private static List<List<Difference>> byOperation(List<Difference> differences) {
        return List.copyOf(
                differences.stream()
                        .sorted(Comparator.comparingDouble(Difference::importance).reversed())
                        .collect(
                                groupingBy(
                                        one -> List.of(one.service(), one.operation()),
                                        LinkedHashMap::new,
                                        toList()))
                        .values());
    }

    private static ChangeReport.Finding finding(List<Difference> ofOperation, TreeRows rows) {
        Difference first = ofOperation.getFirst();
        CallNode node = first.nodes().getFirst();
        Operation operation = first.operation();
        boolean blamesPeer = operation.isEdge() && !first.service().equals(operation.service());
        return new ChangeReport.Finding(
                first.service(),
                blamesPeer ? calledName(node) : operation.name(),
                blamesPeer ? "" : operation.peer(),
                blamesPeer ? operation.service() : node.caller(),
                first.kind().word(),
                ofOperation.stream()
                        .map(Difference::text)
                        .collect(joining("; ", operation.text() + ": ", "")),
                Figures.rounded(first.before()),
                Figures.rounded(first.after()),
                Figures.rounded(
                        ofOperation.stream()
                                .mapToDouble(Difference::deltaMillis)
                                .filter(delta -> delta != 0)
                                .findFirst()
                                .orElse(0)),
                rows.ids(first.nodes()),
                "{ " + Masks.operation(operation.service(), operation.name()) + " }",
                first.example().map(Visit::example).orElse(null),
                Visit.typical(node.visits(BASELINE)).map(Visit::example).orElse(null));
    }

    /** The operation that most often answers a call. */
    private static String calledName(CallNode edge) {
        return edge.children().stream()
                .filter(child -> child.operation().service().equals(edge.operation().peer()))
                .max(Comparator.comparingInt(child -> child.requests(CURRENT)))
                .orElse(edge)
                .operation()
                .name();
    }

    private static ChangeReport.Side side(Selection selection, Sample sample) {
        List<TraceMatch> traces = sample.traces();
        double[] millis =
                traces.stream().mapToDouble(t -> Figures.millis(t.durationNanos())).toArray();
        List<TraceMatch> succeeded =
                traces.stream()
                        .filter(trace -> trace.details().cause().isEmpty())
                        .sorted(Comparator.comparingLong(TraceMatch::durationNanos))
                        .toList();
        return new ChangeReport.Side(
                selection.query(),
                selection.startSeconds() * 1000,
                selection.endSeconds() * 1000,
                sample.size(),
                Figures.rounded((traces.size() - succeeded.size()) / Math.max(1.0, traces.size())),
                Figures.rounded(Figures.median(millis)),
                Figures.rounded(Figures.quantile(millis, 0.95)),
                succeeded.isEmpty() ? "" : succeeded.get(succeeded.size() / 2).traceId().toHex());
    }

    private static List<String> warnings(CallTree tree, Sample current, Sample baseline) {
        List<String> warnings = new ArrayList<>();
        warnIfFew("The selection", current, warnings);
        warnIfFew("The baseline", baseline, warnings);
        int unmatched =
                tree.nodes().stream()
                        .filter(node -> node.isRoot() && node.requests(BASELINE) == 0)
                        .mapToInt(root -> root.requests(CURRENT))
                        .sum();
        if (!baseline.traces().isEmpty() && 10 * unmatched > current.traces().size()) {
            warnings.add(
                    Figures.percent(Math.min(1, (double) unmatched / current.traces().size()))
                            + " of the selected traces begin with an operation that the baseline"
                            + " does not have, and were not compared.");
        }
        if (Stream.concat(current.traces().stream(), baseline.traces().stream())
                .anyMatch(trace -> trace.details().calls().size() == TraceDetails.MAX_CALLS)) {
            warnings.add(
                    "Of traces with more than %d different call paths, the deepest were left out."
                            .formatted(TraceDetails.MAX_CALLS));
        }
        Stream.concat(current.warnings().stream(), baseline.warnings().stream())
                .distinct()
                .forEach(warnings::add);
        return warnings;
    }

    private static void warnIfFew(String side, Sample sample, List<String> warnings) {
        int traces = sample.traces().size();
        if (traces == 0) {
            warnings.add(side + " has no traces.");
        } else if (traces < FEW_TRACES) {
            warnings.add(
                    "%s has only %s: too few to tell most changes from chance."
                            .formatted(side, Figures.count(traces, "trace")));
        }
    }
}
