package io.tempo.core.calls;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.names.DependencyNamer;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.traceql.SpanKind;

import java.util.List;
import java.util.stream.Stream;

/**
 * Computes TraceQL's {@code span:callTarget} and {@code span:callOutcome} for the spans that {@link
 * CallFinder} chooses.
 */
public final class CallIntrinsics {
    /** The TraceQL condition for the spans that stand for calls. */
    public static final String CONDITION = "span:callTarget != \"\"";

    /**
     * The columns that finding the calls usually needs, in addition to those that tell each span's
     * parent.
     */
    public static final List<TableColumn> COLUMNS =
            Stream.of(
                            List.of(
                                    NumberField.SPAN_KIND,
                                    StringField.SPAN_OUTCOME,
                                    StringField.SPAN_NAME),
                            ServiceNamer.COLUMNS,
                            DependencyNamer.COLUMNS,
                            SemanticConventions.RPC_SERVICE.stream()
                                    .map(key ->
                                            new TableColumn.Attribute(
                                                    AttributeScope.SPAN, key, true))
                                    .toList())
                    .<TableColumn>flatMap(List::stream)
                    .toList();

    private final SidecarFilter sidecars;
    private final StringColumn targets;
    private final StringColumn outcomes;

    /** Returns the calls among a table's spans. The result is cached with the table. */
    public static CallIntrinsics of(TraceTable table) {
        return table.derived(CallIntrinsics.class, () -> new CallIntrinsics(table));
    }

    private CallIntrinsics(TraceTable table) {
        TableCallSpans spans = new TableCallSpans(table);
        CallFinder calls = new CallFinder(spans);
        CallTargetReader reader = spans.targets();
        StringColumn own = table.strings(StringField.SPAN_OUTCOME);
        int[] outcomeIds = new int[spans.parents().length];
        int[] targetIds = new int[outcomeIds.length];
        for (int span = 0; span < outcomeIds.length; span++) {
            outcomeIds[span] = own.ids()[calls.worseEnd(span)];
            if (calls.isUnanswered(span)) {
                targetIds[span] = reader.idOf(span, false);
            } else if (calls.isAnswer(span)) {
                // Only a client span names the target. A producer names its broker, which is not
                // the consumer's address.
                int caller = calls.callerOf(span);
                targetIds[span] =
                        spans.is(caller, SpanKind.CLIENT)
                                ? reader.idOf(caller, true)
                                : reader.someService;
            }
        }
        this.sidecars = calls.sidecars();
        this.targets = new StringColumn(targetIds, reader.texts());
        this.outcomes = new StringColumn(outcomeIds, own.strings());
    }

    /** Returns the sidecars among a table's spans, with fewer columns than its calls need. */
    public static SidecarFilter sidecarsOf(TraceTable table) {
        return SidecarFilter.of(new TableCallSpans(table));
    }

    public SidecarFilter sidecars() {
        return sidecars;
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
}
