package io.tempo.core.calls;

import com.google.common.base.Suppliers;

import io.tempo.core.columns.CallParents;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.SpanOutcomes;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.names.NameDictionary;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.traceql.SpanKind;

import java.util.List;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Implements {@link CallSpans} for a table. Columns are read when they are first needed. Not
 * thread-safe.
 */
final class TableCallSpans implements CallSpans {

    /** Bounds the search for a call above a span, also if parents form a cycle. */
    private static final int MAX_DEPTH = 16;

    /** A span with one of these attributes is a call, even if it is named like a step. */
    private static final List<String> OF_CALLS =
            Stream.of(
                            SemanticConventions.HTTP_METHOD,
                            SemanticConventions.HTTP_STATUS,
                            SemanticConventions.RPC_SYSTEM)
                    .flatMap(List::stream)
                    .toList();

    private final TraceTable table;
    private final long[] kinds;
    private final ServiceNamer services;
    private final ProxyDetector proxies;
    private final Supplier<CallTargetReader> targets;
    private IntFunction<SpanOutcome> outcomes;
    private StringColumn names;
    private IntUnaryOperator protocols;

    /** Two entries for each name, for spans without and with an error; null until it is needed. */
    private CallStep[] steps;

    TableCallSpans(TraceTable table) {
        this.table = table;
        kinds = table.numbers(NumberField.SPAN_KIND);
        services = new ServiceNamer(table);
        proxies = new ProxyDetector(table);
        targets = Suppliers.memoize(() -> new CallTargetReader(table));
    }

    CallTargetReader targets() {
        return targets.get();
    }

    @Override
    public int[] parents() {
        return CallParents.of(table);
    }

    @Override
    public boolean is(int span, SpanKind kind) {
        return kinds[span] == kind.code();
    }

    @Override
    public SpanOutcome outcome(int span) {
        if (outcomes == null) {
            outcomes = SpanOutcomes.of(table);
        }
        return outcomes.apply(span);
    }

    @Override
    public boolean mayHaveSidecars() {
        return proxies.mayHaveSidecars();
    }

    @Override
    public ProxyRole role(int span) {
        return proxies.ofProcess(span);
    }

    @Override
    public boolean entersService(int span, int above) {
        // A logged exception is no call, although the logs of a process may name another service
        // than its spans do.
        return services.idOf(span) != services.idOf(above)
                && !(is(span, SpanKind.INTERNAL) && LogRecordSpans.spansOf(table).test(span));
    }

    @Override
    public boolean isStep(int span) {
        return switch (stepOf(span)) {
            case NONE -> false;
            case CERTAIN -> true;
            case CONNECTION -> isWithinCall(span) || isOfPool(span);
        };
    }

    private boolean isOfPool(int span) {
        return outcome(span) == SpanOutcome.OK && targets().isDatabase(span);
    }

    private boolean isWithinCall(int span) {
        int[] parents = parents();
        int above = parents[span];
        for (int depth = 0;
                depth < MAX_DEPTH
                        && above >= 0
                        && !is(above, SpanKind.SERVER)
                        && !is(above, SpanKind.CONSUMER)
                        && !entersService(span, above);
                depth++, above = parents[above]) {
            if ((is(above, SpanKind.CLIENT) || is(above, SpanKind.PRODUCER))
                    && namesTarget(above)) {
                return true;
            }
        }
        return false;
    }

    private CallStep stepOf(int span) {
        if (names == null) {
            names = table.strings(StringField.SPAN_NAME);
            steps = new CallStep[2 * names.strings().size()];
            protocols =
                    new NameDictionary()
                            .attribute(table, AttributeScope.SPAN, OF_CALLS, _ -> "call");
        }
        int name = names.ids()[span];
        boolean hasError = outcome(span) != SpanOutcome.OK;
        int at = 2 * name + (hasError ? 1 : 0);
        if (steps[at] == null) {
            steps[at] = CallStep.of(names.strings().text(name), hasError);
        }
        return steps[at] != CallStep.NONE && protocols.applyAsInt(span) == NameDictionary.NONE
                ? steps[at]
                : CallStep.NONE;
    }

    @Override
    public boolean namesTarget(int span) {
        return targets().idOf(span, false) != targets().unknown;
    }
}
