package io.tempo.querier.diagnosis.traces;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.facts.PackedColumns;
import io.tempo.core.model.TraceId;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.facts.CountTraces;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.scan.SelectedTraces;
import io.tempo.querier.frontend.Subqueries.Located;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Decides which of the traces that are stored in several blocks pass a filter. Most filters select
 * a trace if they match its spans in any one block. A filter that relates spans, such as {@code {a}
 * >> {b}}, may match only across blocks. For such a filter, the matches of {@code {a}} and {@code
 * {b}} in single blocks show only which traces might pass. Up to {@link DiagnosisSession#maxTested}
 * of these traces are read whole and tested. Not thread-safe.
 */
final class SplitTraceFilter {

    private final DiagnosisFilter filter;
    private final JoinedSplitTraces joined;
    private final boolean relatesSpans;

    /**
     * The TraceQL searches that each block runs on its spans of a trace. The first is the filter
     * itself. For a filter such as {@code {a} >> {b}}, the parts {@code {a}} and {@code {b}}
     * follow, since a matching trace must pass each in some block.
     */
    private final List<String> tests = new ArrayList<>();

    /**
     * For each trace, bit {@code i} is set if its spans in some block pass element {@code i} of
     * {@link #tests}. Empty unless the filter relates spans.
     */
    private final byte[] passed;

    private final HashIndex selected = new HashIndex(0);

    /** For each trace, the two halves of its id. Empty unless the filter relates spans. */
    private final long[] ids;

    SplitTraceFilter(DiagnosisFilter filter, JoinedSplitTraces joined) {
        this.filter = filter;
        this.joined = joined;
        this.relatesSpans = !filter.isDecidedByFragments();
        this.passed = new byte[relatesSpans ? joined.size() : 0];
        this.ids = new long[relatesSpans ? 2 * joined.size() : 0];
        tests.add(filter.query());
        if (relatesSpans) {
            filter.ofFragments().stream()
                    .limit(ReadBudget.MAX_FRAGMENT_FILTERS)
                    .forEach(tests::add);
        }
    }

    /**
     * Returns the query that counts the traces which lie wholly in one block, and runs the {@link
     * #tests} on each block's part of the other traces.
     */
    CountTraces countQuery(SelectedTraces undecided, CountSpec spec, boolean withErrorDetails) {
        return new CountTraces(undecided, spec, tests, relatesSpans, withErrorDetails);
    }

    /** Records the test results that one job returned for {@link #countQuery}. */
    void add(PackedColumns list) {
        for (int row = 0; row < list.rows(); row++) {
            if (!relatesSpans) {
                selected.add(list.get(CountTraces.KEY, row));
                continue;
            }
            int trace = joined.find(list.get(CountTraces.KEY, row));
            if (trace >= 0) {
                passed[trace] |= (byte) list.getInt(CountTraces.PASSED, row);
                ids[2 * trace] = list.get(CountTraces.ID_HIGH, row);
                ids[2 * trace + 1] = list.get(CountTraces.ID_LOW, row);
            }
        }
    }

    /**
     * Decides which of the traces in several blocks pass the filter, and returns a copy of {@code
     * undecided} that lists them. Call it after the results of all jobs were added.
     */
    SelectedTraces decide(SelectedTraces undecided, DiagnosisSession session)
            throws InterruptedException {
        List<Integer> candidates = new ArrayList<>();
        int fragmentFilters = (1 << tests.size()) - 2;
        for (int trace = 0; trace < passed.length; trace++) {
            if ((joined.isSplit(trace)
                            ? (passed[trace] & fragmentFilters) == fragmentFilters
                            : (passed[trace] & 1) == 1)
                    && joined.get(trace).isIn(undecided.window())) {
                candidates.add(trace);
            }
        }
        long split = candidates.stream().filter(joined::isSplit).count();
        double rate = Math.min(1, (double) session.maxTested() / (double) Math.max(1, split));
        if (rate < 1) {
            candidates.removeIf(trace -> joined.samplingHashOf(joined.get(trace)) >= rate);
        }
        List<Located> tested =
                candidates.stream()
                        .filter(joined::isSplit)
                        .map(trace -> new Located(idOf(trace), joined.get(trace).sources()))
                        .toList();
        Set<TraceId> found =
                tested.isEmpty()
                        ? Set.of()
                        : session.among(
                                DiagnosisFilter.around(undecided.window())
                                        .withQuery(filter.query()),
                                tested);
        candidates.stream()
                .filter(trace -> !joined.isSplit(trace) || found.contains(idOf(trace)))
                .forEach(trace -> selected.add(joined.key(trace)));
        session.keepJoin(selected.memoryBytes());
        return new SelectedTraces(
                undecided.window(), undecided.filter(), undecided.split(), selected, 1 / rate);
    }

    private TraceId idOf(int trace) {
        return new TraceId(ids[2 * trace], ids[2 * trace + 1]);
    }
}
