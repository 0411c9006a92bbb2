package io.tempo.core.calls;

import io.tempo.core.columns.CallParents;
import io.tempo.core.columns.LoggedExceptions;
import io.tempo.core.columns.SpanOutcomes;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.Conventions;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.names.Dependencies;
import io.tempo.core.names.NameList;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.traceql.SpanKind;

import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/**
 * Computes TraceQL's {@code span:callTarget} and {@code span:callOutcome}, in time linear in the
 * spans. Each call is represented by exactly one span, which is one of these:
 *
 * <ul>
 *   <li>a span whose parent has another service. The call has the worse outcome of its two ends;
 *   <li>a client span with no call below it, since one library often wraps another;
 *   <li>a client or producer span with an error, if no call below it has one.
 * </ul>
 */
public final class Calls {
    /** The TraceQL condition for the spans that stand for calls. */
    public static final String CONDITION = "span:callTarget != \"\"";

    /**
     * The columns that finding the calls usually needs, in addition to those that tell each span's
     * parent.
     */
    public static final List<TableColumn> COLUMNS =
            Stream.of(
                            List.of(NumberField.SPAN_KIND, StringField.SPAN_OUTCOME),
                            ServiceNamer.COLUMNS,
                            Dependencies.COLUMNS,
                            Conventions.RPC_SERVICE.stream()
                                    .map(
                                            key ->
                                                    new TableColumn.Attribute(
                                                            AttributeScope.SPAN, key, true))
                                    .toList())
                    .<TableColumn>flatMap(List::stream)
                    .toList();

    private static final byte CALL_BELOW = 1;
    private static final byte ERROR_BELOW = 2;

    private final int[] parents;
    private final long[] kinds;
    private final IntFunction<SpanOutcome> spanOutcomes;
    private final boolean[] entersService;
    private final byte[] below;
    private final StringColumn targets;
    private final StringColumn outcomes;

    /** Returns the calls among a table's spans. The result is cached with the table. */
    public static Calls of(TraceTable table) {
        return table.derived(Calls.class, () -> new Calls(table));
    }

    private Calls(TraceTable table) {
        this.parents = CallParents.of(table);
        this.kinds = table.numbers(NumberField.SPAN_KIND);
        this.spanOutcomes = SpanOutcomes.of(table);
        this.entersService = entriesOf(table, parents);
        this.below = new byte[parents.length];
        StringColumn own = table.strings(StringField.SPAN_OUTCOME);
        int[] outcomeIds = new int[parents.length];
        for (int span = 0; span < parents.length; span++) {
            int worse = worseEnd(span);
            outcomeIds[span] = own.ids()[worse];
            if (entersService[span] || is(span, SpanKind.SERVER) || mayCall(span)) {
                markAbove(span, hasError(worse) ? CALL_BELOW | ERROR_BELOW : CALL_BELOW);
            }
        }
        TargetReader reader = new TargetReader(table);
        int[] targetIds = new int[parents.length];
        for (int span = 0; span < parents.length; span++) {
            targetIds[span] = target(span, reader);
        }
        this.targets = new StringColumn(targetIds, reader.texts());
        this.outcomes = new StringColumn(outcomeIds, own.strings());
    }

    /** For each span, a {@link CallTarget#text}; "" if it stands for no call. */
    public StringColumn targets() {
        return targets;
    }

    /**
     * For each span, the outcome of the call that it stands for, or the span's own outcome if it
     * stands for no call.
     */
    public StringColumn outcomes() {
        return outcomes;
    }

    private static boolean[] entriesOf(TraceTable table, int[] parents) {
        boolean[] entries = new boolean[parents.length];
        ServiceNamer services = new ServiceNamer(table);
        long[] kinds = table.numbers(NumberField.SPAN_KIND);
        for (int span = 0; span < parents.length; span++) {
            int own = services.idOf(span);
            entries[span] = parents[span] >= 0 && services.idOf(parents[span]) != own;
            // A logged exception is no call, although the logs of a process may name another
            // service than its spans do.
            if (entries[span] && kinds[span] == SpanKind.INTERNAL.code()) {
                entries[span] = !LoggedExceptions.spansOf(table).test(span);
            }
        }
        return entries;
    }

    private int worseEnd(int span) {
        int caller = parents[span];
        return entersService[span]
                        && isOutgoing(caller)
                        && (!hasError(span) || spanOutcomes.apply(caller) == SpanOutcome.FAILED)
                ? caller
                : span;
    }

    /**
     * Sets flags in {@link #below} for the ancestors of a span, up to the span at which their
     * service was entered.
     */
    private void markAbove(int span, int flags) {
        int at = parents[span];
        while (at >= 0 && (below[at] & flags) != flags) {
            below[at] |= (byte) flags;
            at = entersService[at] ? -1 : parents[at];
        }
    }

    private int target(int span, TargetReader reader) {
        if (mayCall(span) && (below[span] & (hasError(span) ? ERROR_BELOW : CALL_BELOW)) == 0) {
            int target = reader.idOf(span, false);
            if (target != reader.unknown || (hasError(span) && !entersService[span])) {
                return target;
            }
        }
        if (!entersService[span]) {
            return NameList.NONE;
        }
        // Only a client span names the target. A producer names its broker, which is not the
        // consumer's address.
        return is(parents[span], SpanKind.CLIENT)
                ? reader.idOf(parents[span], true)
                : reader.someService;
    }

    private boolean mayCall(int span) {
        return is(span, SpanKind.CLIENT) || (is(span, SpanKind.PRODUCER) && hasError(span));
    }

    private boolean isOutgoing(int span) {
        return is(span, SpanKind.CLIENT) || is(span, SpanKind.PRODUCER);
    }

    private boolean is(int span, SpanKind kind) {
        return kinds[span] == kind.code();
    }

    private boolean hasError(int span) {
        return spanOutcomes.apply(span) != SpanOutcome.OK;
    }
}
