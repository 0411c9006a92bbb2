package io.tempo.core.facts;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.counts.CountHistogram;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Computes the counts of traces, requests, errors and spans that a block's index stores, from the
 * block's {@link TableFacts}. A trace that is stored in several blocks is counted in each of them.
 */
public final class FactSums {
    private static final int MAX_CACHED_ERRORS = 1 << 13;

    private FactSums() {}

    /**
     * Returns the counts of the given traces, and of their errors and spans, in steps of one
     * second.
     */
    public static CountTable of(TableFacts group) {
        CountTable sums = new CountTable(CountSpec.ofAllTimes());
        add(group, sums);
        return sums;
    }

    /**
     * Adds the counts of the given traces, and of their errors and spans, to a table. Only what the
     * table's {@link CountSpec} asks for is counted.
     */
    static void add(TableFacts group, CountTable countTable) {
        CountSpec spec = countTable.spec();
        TraceFacts rows = group.traces();
        Map<ErrorKey, CountHistogram> errors = new HashMap<>();
        for (int row = 0; row < rows.size(); row++) {
            if (rows.isOnlyLogged(row)) {
                continue;
            }
            if (spec.counts(CountKey.Kind.TRACE) && spec.covers(rows.countedSecond(row))) {
                countTable
                        .tally(CountKey.of(CountKey.Kind.TRACE, TraceOutcome.NO_ERRORS, 0, 1))
                        .add(spec, rows.countedSecond(row), 0, 1);
            }
            SpanDimensions top = rows.spanType(rows.top(row));
            if (spec.counts(CountKey.Kind.REQUEST)
                    && top.isRoot()
                    && !rows.isBackground(row)
                    && spec.covers(rows.second(row))) {
                TraceOutcome outcome = rows.outcome(row);
                countTable
                        .tally(CountKey.of(CountKey.Kind.REQUEST, outcome, 0, top.adjustedCount()))
                        .add(spec, rows.second(row), rows.bin(row), 1);
            }
            if (spec.counts(CountKey.Kind.ERROR) && rows.hasErrors(row)) {
                Set<ErrorKey> seen = new HashSet<>();
                for (ErrorFact error : rows.errors(row)) {
                    if (spec.covers(error.second())
                            && !error.span().isLoggedException()
                            && seen.add(error.type().key())) {
                        if (errors.size() > MAX_CACHED_ERRORS) {
                            errors.clear();
                        }
                        errors.computeIfAbsent(
                                        error.type().key(),
                                        key -> countTable.tally(CountKey.of(key)))
                                .add(spec, error.second(), 0, 1);
                    }
                }
            }
        }
        if (spec.counts(CountKey.Kind.ENTRY) || spec.counts(CountKey.Kind.INNER)) {
            addSpans(group, countTable);
        }
    }

    private static void addSpans(TableFacts group, CountTable countTable) {
        TraceFacts rows = group.traces();
        SpanCounter counter = new SpanCounter(countTable, rows, 1);
        for (int number = 0; number < group.chunks().size(); number++) {
            SpanFacts chunk = group.chunks().get(number);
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
