package io.tempo.core.traceql.engine;

import io.tempo.core.calls.CallIntrinsics;
import io.tempo.core.cause.TraceOutcomes;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.SpansetExpression.SpansetOperation;
import io.tempo.core.traceql.SpansetExpression.WrappedPipeline;
import io.tempo.core.traceql.Stage;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Lists the columns that a query is expected to read, for prefetching. A column that is missing
 * here only costs another round trip.
 */
public final class PlanColumns {

    private static final List<TableColumn> TREE =
            List.of(
                    NumberField.SPAN_NESTED_SET_LEFT,
                    NumberField.SPAN_NESTED_SET_RIGHT,
                    NumberField.SPAN_NESTED_SET_PARENT);

    private PlanColumns() {}

    /** The columns that hold a field. */
    public static List<TableColumn> of(Field field) {
        return of(field, true);
    }

    /** All attributes, and the intrinsic fields that describe a span. */
    public static List<TableColumn> allText() {
        List<TableColumn> columns =
                new ArrayList<>(
                        List.of(
                                NumberField.SPAN_STATUS,
                                StringField.SPAN_NAME,
                                StringField.SPAN_STATUS_MESSAGE,
                                StringField.EVENT_NAME,
                                StringField.SCOPE_NAME));
        for (AttributeScope scope : AttributeScope.values()) {
            columns.add(new TableColumn.AllAttributes(scope));
        }
        return columns;
    }

    /** The columns that decide which spans a pipeline finds. */
    static List<TableColumn> ofFilters(Pipeline pipeline, CompiledRegexes regexes) {
        List<Stage> filters =
                pipeline.stages().stream().filter(s -> !(s instanceof Stage.Select)).toList();
        List<TableColumn> columns = new ArrayList<>(List.of(TableColumn.Derived.STRUCTURE));
        if (filters.isEmpty()) {
            return columns;
        }
        DisplayedFields fields = DisplayedFields.of(new Pipeline(filters, pipeline.at()), regexes);
        for (Field field : fields.mentioned()) {
            columns.addAll(of(field, fields.mayBeText(field)));
        }
        if (filters.stream().anyMatch(PlanColumns::isStructural)) {
            columns.addAll(TREE);
        }
        if (!fields.words().isEmpty()) {
            columns.addAll(allText());
        }
        return columns;
    }

    private static boolean isStructural(Stage stage) {
        if (stage instanceof WrappedPipeline wrapped) {
            return wrapped.pipeline().stages().stream().anyMatch(PlanColumns::isStructural);
        }
        return stage instanceof SpansetOperation operation
                && (operation.operator().isStructural()
                        || isStructural(operation.left())
                        || isStructural(operation.right()));
    }

    private static List<TableColumn> of(Field field, boolean mayBeText) {
        List<TableColumn> columns =
                new ArrayList<>(
                        switch (field.origin()) {
                            case OWN -> List.of();
                            case PARENT -> TREE;
                            case TRACE -> TraceAttributes.COLUMNS;
                        });
        switch (Column.of(field)) {
            case Column.Numbers numbers when numbers.withoutChildren() -> {
                columns.addAll(TREE);
                Collections.addAll(columns, NumberField.SPAN_START, NumberField.SPAN_DURATION);
            }
            case Column.Numbers numbers -> columns.add(numbers.field());
            case Column.Text text -> columns.add(text.field());
            case Column.Computed.CALL_TARGET, Column.Computed.CALL_OUTCOME -> {
                columns.addAll(TREE);
                columns.addAll(CallIntrinsics.COLUMNS);
            }
            case Column.Computed.OPERATION -> columns.addAll(OperationNamer.COLUMNS);
            case Column.Computed.SERVICE -> columns.addAll(ServiceNamer.COLUMNS);
            case Column.Computed.PARENT_SERVICE -> {
                columns.addAll(TREE);
                columns.add(NumberField.SPAN_KIND);
                columns.addAll(ServiceNamer.COLUMNS);
                columns.add(new TableColumn.AttributeKeys(AttributeScope.SPAN));
            }
            case Column.Computed.TRACE_OUTCOME -> columns.addAll(TraceOutcomes.COLUMNS);
            case Column.Id.TRACE_ID -> columns.add(TableColumn.Derived.TRACE_IDS);
            case Column.Id.SPAN_ID -> columns.add(NumberField.SPAN_ID);
            case Column.Id.SPAN_PARENT_ID -> columns.add(NumberField.SPAN_PARENT_ID);
            case Column.Id.LINK_TRACE_ID -> columns.add(StringField.LINK_TRACE_ID);
            case Column.Id.LINK_SPAN_ID -> columns.add(StringField.LINK_SPAN_ID);
            case Column.Key key ->
                    columns.add(new TableColumn.Attribute(key.scope(), key.key(), mayBeText));
            case Column.UnscopedKey unscoped -> {
                for (AttributeScope scope : List.of(AttributeScope.SPAN, AttributeScope.RESOURCE)) {
                    columns.add(new TableColumn.Attribute(scope, unscoped.key(), mayBeText));
                }
            }
            case Column.Nothing _ -> {}
        }
        return columns;
    }
}
