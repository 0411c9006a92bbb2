package io.tempo.core.index.tracerows;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.Outcome;
import io.tempo.core.counts.CountPlan;
import io.tempo.core.counts.CountTable;
import io.tempo.core.counts.Stratum;
import io.tempo.core.counts.Tally;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Computes the counts of traces, requests, errors and spans that a block's index stores, from the
 * block's {@link TableRows}. A trace that is stored in several blocks is counted in each of them.
 */
public final class RowSums {
    private RowSums() {}

    /**
     * Returns the counts of the given traces, and of their errors and spans, in steps of one
     * second.
     */
    public static CountTable of(TableRows group) {
        CountTable sums = new CountTable(CountPlan.ofAllTimes());
        add(group, sums);
        return sums;
    }

    /**
     * Adds the counts of the given traces, and of their errors and spans, to a table. Only what the
     * table's {@link CountPlan} asks for is counted.
     */
    static void add(TableRows group, CountTable countTable) {
        CountPlan plan = countTable.plan();
        TraceRows rows = group.traces();
        Map<ErrorKey, Tally> errors = new HashMap<>();
        for (int row = 0; row < rows.size(); row++) {
            if (rows.isOnlyLogged(row)) {
                continue;
            }
            if (plan.counts(Stratum.Kind.TRACE) && plan.covers(rows.countedSecond(row))) {
                countTable
                        .tally(Stratum.of(Stratum.Kind.TRACE, Outcome.NO_ERRORS, 0, 1))
                        .add(plan, rows.countedSecond(row), 0, 1);
            }
            SpanType top = rows.spanType(rows.top(row));
            if (plan.counts(Stratum.Kind.REQUEST)
                    && top.isRoot()
                    && !rows.isBackground(row)
                    && plan.covers(rows.second(row))) {
                Outcome outcome = rows.outcome(row);
                countTable
                        .tally(Stratum.of(Stratum.Kind.REQUEST, outcome, 0, top.adjustedCount()))
                        .add(plan, rows.second(row), rows.bin(row), 1);
            }
            if (plan.counts(Stratum.Kind.ERROR) && rows.hasErrors(row)) {
                Set<ErrorKey> seen = new HashSet<>();
                for (ErrorRow error : rows.errors(row)) {
                    if (plan.covers(error.second())
                            && !error.span().isLoggedException()
                            && seen.add(error.type().key())) {
                        errors.computeIfAbsent(
                                        error.type().key(),
                                        key -> countTable.tally(Stratum.of(key)))
                                .add(plan, error.second(), 0, 1);
                    }
                }
            }
        }
        if (plan.counts(Stratum.Kind.ENTRY) || plan.counts(Stratum.Kind.INNER)) {
            addSpans(group, countTable);
        }
    }

    private static void addSpans(TableRows group, CountTable countTable) {
        TraceRows rows = group.traces();
        SpanCounter counter = new SpanCounter(countTable, rows, 1);
        for (int number = 0; number < group.chunks().size(); number++) {
            SpanRows chunk = group.chunks().get(number);
            int span = 0;
            for (int row = group.chunkStarts()[number];
                    row < group.chunkStarts()[number + 1];
                    row++) {
                long second = rows.second(row);
                for (int end = span + rows.spanCount(row); span < end; span++) {
                    counter.add(
                            chunk.type(span), second + chunk.second(span), chunk.duration(span));
                }
            }
        }
        counter.flush();
    }
}
