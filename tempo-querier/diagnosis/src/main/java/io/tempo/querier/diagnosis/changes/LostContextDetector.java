package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import io.tempo.core.counts.CountKey;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.ReportNumbers;

import java.util.ArrayList;
import java.util.List;

/**
 * Recognizes calls that are missing from their requests only because they are made outside of the
 * request's context. They still take their time, but each begins a trace of its own.
 */
final class LostContextDetector {

    private LostContextDetector() {}

    /** Returns the differences, with another text and no gain for such calls. */
    static List<Difference> marked(List<Difference> differences, ComparedSamples sides)
            throws InterruptedException {
        List<Difference> marked = new ArrayList<>();
        for (Difference one : differences) {
            if (one.kind() == Difference.Kind.FEWER_CALLS && haveBecomeRoots(one, sides)) {
                String text =
                        ReportNumbers.change(one.before(), one.after())
                                + " calls in the request's trace; the others have lost their"
                                + " context, and begin traces of their own";
                marked.add(
                        new Difference(
                                one.kind(),
                                one.nodes(),
                                one.service(),
                                text,
                                one.before(),
                                one.after(),
                                0,
                                one.importance(),
                                one.example()));
            } else {
                marked.add(one);
            }
        }
        return marked;
    }

    private static boolean haveBecomeRoots(Difference fewer, ComparedSamples sides)
            throws InterruptedException {
        Operation call = fewer.operation();
        if (call.peer().isEmpty()) {
            return false;
        }
        FilteredTraces now = sides.now().filteredTraces();
        FilteredTraces before = sides.before().filteredTraces();
        // A query for a route misses the new traces. Two sides of one time differ only in their
        // queries.
        if (!sides.current().overlaps(sides.baseline())) {
            now = now.everything();
            before = before.everything();
        }
        double usual =
                roots(before, call)
                        * (double) sides.current().seconds()
                        / (double) sides.baseline().seconds();
        double missing =
                (fewer.before() - fewer.after())
                        * fewer.nodes().stream()
                                .mapToDouble(node -> node.parent().totalRequests(CURRENT))
                                .sum();
        return roots(now, call) - usual >= Math.max(missing / 2, usual);
    }

    /** A call counts as an entry into its service only if it is a root. */
    private static double roots(FilteredTraces traces, Operation call) throws InterruptedException {
        return traces.operations().of(CountKey.Kind.ENTRY).entrySet().stream()
                .filter(one ->
                        one.getKey().service().equals(call.service())
                                && one.getKey().operation().equals(call.name()))
                .mapToDouble(one -> one.getKey().adjustedCount() * (double) one.getValue().count())
                .sum();
    }
}
