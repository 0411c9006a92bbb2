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

    /** Listed as OTLP's numbers. */
    static final Map<Intrinsic, NumberField> CODES =
            new EnumMap<>(
                    Map.of(
                            Intrinsic.STATUS, NumberField.SPAN_STATUS,
                            Intrinsic.KIND, NumberField.SPAN_KIND));

    /** Only their bounds are kept. */
    static final Map<Intrinsic, NumberField> DURATIONS =
            new EnumMap<>(
                    Map.of(
                            Intrinsic.DURATION, NumberField.SPAN_DURATION,
                            Intrinsic.TRACE_DURATION, NumberField.TRACE_DURATION));

    /**
     * A field without values. It marks row groups without sampling thresholds, so older files mark
     * none.
     */
    static final String UNSAMPLED = "unsampled";

    private FieldNames() {}

    /** What the names of a scope's attributes begin with. */
    static String prefix(AttributeScope scope) {
        return scope.name().toLowerCase(Locale.ROOT) + '.';
    }

    static boolean isDuration(String name) {
        return DURATIONS.keySet().stream().map(Intrinsic::text).anyMatch(name::equals);
    }

    /** The names under which a field's values are; none if summaries do not have the field. */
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
