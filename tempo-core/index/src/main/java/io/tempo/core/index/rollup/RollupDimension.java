package io.tempo.core.index.rollup;

import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.TraceQl;

import java.util.Map;
import java.util.Optional;

/**
 * A field or condition by which a rollup groups spans.
 *
 * @param text the canonical text of the expression, by which it is recognized in queries
 */
record RollupDimension(Type type, FieldExpression expression, String text) {

    static final RollupDimension SERVICE = of(Type.TEXT, "resource.service.name");
    static final RollupDimension NAME = of(Type.TEXT, "name");
    static final RollupDimension KIND = of(Type.CODE, "kind");
    static final RollupDimension STATUS = of(Type.CODE, "status");
    static final RollupDimension OUTCOME = of(Type.TEXT, "span:outcome");
    static final RollupDimension REQUEST_OUTCOME = of(Type.TEXT, "span:requestOutcome");
    static final RollupDimension FULL_SERVICE = of(Type.TEXT, "span:service");
    static final RollupDimension OPERATION = of(Type.TEXT, "span:operation");
    static final RollupDimension PARENT_SERVICE = of(Type.TEXT, "span:parentService");
    static final RollupDimension CALL_OUTCOME = of(Type.TEXT, "span:callOutcome");
    static final RollupDimension CALL_TARGET = of(Type.TEXT, "span:callTarget");
    static final RollupDimension ROOT = of(Type.CONDITION, "nestedSetParent < 0");

    /**
     * The sampling weight, the last dimension of each view. It is stored separately, and only if a
     * span has a weight.
     */
    static final RollupDimension WEIGHT =
            new RollupDimension(Type.WEIGHT, condition("true"), "weight");

    /** The type of a dimension's values. */
    enum Type {
        /** An optional string field. */
        TEXT,
        /** The kind or the status of a span, stored as its enum value in OTLP. */
        CODE,
        /** 1 if the span meets a condition, else 0. */
        CONDITION,
        /** 1 if any span of its trace meets a condition, else 0. */
        IN_TRACE,
        /** The span's sampling weight, as the bits of a double. */
        WEIGHT
    }

    static RollupDimension of(Type type, String expression) {
        FieldExpression parsed =
                type == Type.CONDITION || type == Type.IN_TRACE
                        ? condition(expression)
                        : TraceQl.parseAttribute(expression);
        return new RollupDimension(type, parsed, parsed.text());
    }

    static FieldExpression condition(String expression) {
        Pipeline pipeline = (Pipeline) TraceQl.parseAndValidate("{" + expression + "}").body();
        return ((SpansetFilter) pipeline.stages().getFirst()).expression();
    }

    /** Returns the source column of a {@link Type#CODE} dimension. */
    NumberField codes() {
        return equals(KIND) ? NumberField.SPAN_KIND : NumberField.SPAN_STATUS;
    }

    /** Returns the source column of the span name or an outcome; empty for other dimensions. */
    Optional<StringField> texts() {
        return Optional.ofNullable(
                Map.of(
                                NAME,
                                StringField.SPAN_NAME,
                                OUTCOME,
                                StringField.SPAN_OUTCOME,
                                REQUEST_OUTCOME,
                                StringField.SPAN_REQUEST_OUTCOME)
                        .get(this));
    }

    /** The placeholder value in a tier that has dropped this dimension. */
    Object blank() {
        return switch (type) {
            case TEXT -> "";
            case WEIGHT -> Double.doubleToLongBits(1);
            case CODE, CONDITION, IN_TRACE -> 0L;
        };
    }

    /** The attribute key of this dimension in {@link RollupGroups#table()}. */
    String key() {
        return expression instanceof Attribute attribute ? attribute.name() : type + " " + text;
    }
}
