package io.tempo.core.index.search;

import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;
import io.tempo.core.traceql.Intrinsic;

import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The fields that a summary has, and its names for them: {@code span.http.route} for an attribute,
 * and TraceQL's name for an intrinsic.
 */
final class FieldNames {
    static final Map<Intrinsic, StringField> TEXTS =
            new EnumMap<>(
                    Map.of(
                            Intrinsic.NAME, StringField.SPAN_NAME,
                            Intrinsic.STATUS_MESSAGE, StringField.SPAN_STATUS_MESSAGE,
                            Intrinsic.ROOT_NAME, StringField.TRACE_ROOT_NAME,
                            Intrinsic.ROOT_SERVICE_NAME, StringField.TRACE_ROOT_SERVICE,
                            Intrinsic.EVENT_NAME, StringField.EVENT_NAME,
                            Intrinsic.INSTRUMENTATION_NAME, StringField.SCOPE_NAME,
                            Intrinsic.INSTRUMENTATION_VERSION, StringField.SCOPE_VERSION));

    /** The intrinsics whose values the summary lists as OTLP's numbers. */
    static final Map<Intrinsic, NumberField> CODES =
            new EnumMap<>(
                    Map.of(
                            Intrinsic.STATUS, NumberField.SPAN_STATUS,
                            Intrinsic.KIND, NumberField.SPAN_KIND));

    /** The durations, of which the summary keeps only the least and the greatest value. */
    static final Map<Intrinsic, NumberField> DURATIONS =
            new EnumMap<>(
                    Map.of(
                            Intrinsic.DURATION, NumberField.SPAN_DURATION,
                            Intrinsic.TRACE_DURATION, NumberField.TRACE_DURATION));

    /**
     * A field without values that marks the row groups in which no span has a sampling threshold.
     * Older files lack the mark, so none of their row groups is excluded wrongly.
     */
    static final String UNSAMPLED = "unsampled";

    private FieldNames() {}

    /** The prefix of the names of a scope's attributes, such as {@code span.} with its dot. */
    static String prefix(AttributeScope scope) {
        return scope.name().toLowerCase(Locale.ROOT) + '.';
    }

    static boolean isDuration(String name) {
        return DURATIONS.keySet().stream().map(Intrinsic::text).anyMatch(name::equals);
    }

    /**
     * The names under which a summary has the values of a field; two for an unscoped attribute, and
     * none if summaries do not have the field.
     */
    static List<String> of(Field field) {
        return switch (field) {
            case Attribute attribute ->
                    attribute
                            .scope()
                            .stored()
                            .map(List::of)
                            .orElse(List.of(AttributeScope.SPAN, AttributeScope.RESOURCE))
                            .stream()
                            .map(scope -> prefix(scope) + attribute.name())
                            .toList();
            case IntrinsicField(Intrinsic intrinsic, _) ->
                    TEXTS.containsKey(intrinsic)
                                    || CODES.containsKey(intrinsic)
                                    || DURATIONS.containsKey(intrinsic)
                            ? List.of(intrinsic.text())
                            : List.of();
        };
    }
}
