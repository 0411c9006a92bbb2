package io.tempo.querier.facts;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.facts.PackedColumns;
import io.tempo.core.model.TraceId;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;
import io.tempo.querier.facts.scan.WholeTrace;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * A query that counts the traces that pass the filter, with their requests and errors. A job can do
 * this only for traces that lie wholly in its block. For any other trace, it reports which of the
 * {@code tests} match the spans that it sees. The query-frontend combines these reports, and
 * decides whether the whole trace passes.
 *
 * @param selectedTraces the traces to count. They do not include split traces, because this query's
 *     results are needed to decide which of those match
 * @param tests up to 30 TraceQL searches: the filter itself, and simpler conditions that every
 *     matching trace must meet
 * @param withIds whether the result list includes the trace ids
 * @param withErrorDetails whether errors are counted with their messages, roots and examples, which
 *     takes most of the time if there are many errors
 */
public record CountTraces(
        SelectedTraces selectedTraces,
        CountSpec spec,
        List<String> tests,
        boolean withIds,
        boolean withErrorDetails)
        implements FactQuery {
    /**
     * The column of the result list that holds the trace key, a hash of the trace id and tenant.
     */
    public static final int KEY = 0;

    /**
     * The column of the result list in which bit {@code i} is set if the trace's spans in this row
     * group match element {@code i} of {@link #tests}.
     */
    public static final int PASSED = 1;

    public static final int ID_HIGH = 2;
    public static final int ID_LOW = 3;

    @Override
    public ReadWindow window() {
        return selectedTraces.window();
    }

    @Override
    public void answer(FactSource source, FactResult.Builder answer) throws IOException {
        SelectedTraces.Rows rows = selectedTraces.divide(source, neededFragments());
        TraceCounter counter =
                new TraceCounter(
                        answer.countTable(spec), answer.errors, answer.strata, withErrorDetails);
        double weight = 1 / window().share();
        BitSet whole = rows.whole();
        for (int row = whole.nextSetBit(0); row >= 0; row = whole.nextSetBit(row + 1)) {
            counter.add(new WholeTrace(rows.traces(), row), weight);
        }
        if (!rows.fragments().isEmpty() && !tests.isEmpty()) {
            list(source, rows, answer.list);
        }
    }

    private SelectedTraces.Fragments neededFragments() {
        if (tests.isEmpty()) {
            return SelectedTraces.Fragments.NONE;
        }
        return tests.equals(List.of(selectedTraces.filter()))
                ? SelectedTraces.Fragments.MATCHING
                : SelectedTraces.Fragments.ALL;
    }

    private void list(FactSource source, SelectedTraces.Rows rows, PackedColumns.Builder list)
            throws IOException {
        List<BitSet> passing = new ArrayList<>();
        BitSet any = new BitSet();
        for (String test : tests) {
            passing.add(source.matching(test));
            any.or(passing.getLast());
        }
        any.and(rows.fragments());
        int[] listed = any.stream().toArray();
        TraceTable ids = withIds && listed.length > 0 ? source.table(listed) : null;
        for (int i = 0; i < listed.length; i++) {
            int passed = 0;
            for (int test = 0; test < passing.size(); test++) {
                passed |= passing.get(test).get(listed[i]) ? 1 << test : 0;
            }
            list.addRow()
                    .set(KEY, rows.traces().hash(listed[i]) + source.salt())
                    .set(PASSED, passed);
            if (ids != null) {
                TraceId id = ids.traceId(i);
                list.set(ID_HIGH, id.high()).set(ID_LOW, id.low());
            }
        }
    }
}
