package io.tempo.core.index.rollup;

import static io.tempo.core.index.rollup.Dimension.FULL_SERVICE;
import static io.tempo.core.index.rollup.Dimension.KIND;
import static io.tempo.core.index.rollup.Dimension.NAME;
import static io.tempo.core.index.rollup.Dimension.OUTCOME;
import static io.tempo.core.index.rollup.Dimension.ROOT;
import static io.tempo.core.index.rollup.Dimension.SERVICE;
import static io.tempo.core.index.rollup.Dimension.STATUS;

import io.tempo.core.calls.Calls;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.SpanKind;

import java.util.List;
import java.util.stream.Stream;

/**
 * Defines which spans a rollup counts, how it groups them, and which duration it measures. A query
 * uses the first view whose conditions are part of its filter, and whose dimensions cover its other
 * fields. The views are part of the stored format.
 */
// The lists are unmodifiable, and so are the records in them.
@SuppressWarnings("ImmutableEnumChecker")
enum RollupView {
    /** One span of each trace, for the heat map of a search. */
    TRACES(
            Intrinsic.TRACE_DURATION,
            List.of(
                    SERVICE,
                    STATUS,
                    Dimension.of(Dimension.Type.IN_TRACE, "status = error"),
                    Dimension.of(Dimension.Type.TEXT, "trace:outcome")),
            "nestedSetLeft = 1 || (nestedSetLeft = 2 && trace:rootName = \"\""
                    + " && trace:rootService = \"\")"),

    /** All calls, for the service map. */
    CALLS(
            Intrinsic.DURATION,
            List.of(
                    FULL_SERVICE,
                    Dimension.PARENT_SERVICE,
                    Dimension.CALL_OUTCOME,
                    Dimension.CALL_TARGET),
            Calls.CONDITION),

    /** Spans with links, for the service map. */
    LINKS(Intrinsic.DURATION, List.of(FULL_SERVICE), "link:spanID != nil"),

    /**
     * All spans, in three tiers, so that queries about roots or requests read only those. Only this
     * view has exemplars and totals.
     */
    OPERATIONS(
            Intrinsic.DURATION,
            List.of(
                    SERVICE,
                    FULL_SERVICE,
                    STATUS,
                    OUTCOME,
                    Dimension.REQUEST_OUTCOME,
                    KIND,
                    ROOT,
                    NAME,
                    Dimension.OPERATION,
                    Dimension.of(Dimension.Type.TEXT, "resource.service.version")));

    static final int ROOTS = 0;
    static final int REQUESTS = 1;
    static final int INNER = 2;

    final Intrinsic measure;

    final List<Dimension> dimensions;

    final List<FieldExpression> conditions;

    /** The {@link #bit} of the weight, which queries test for every cell. */
    final int weightBit;

    RollupView(Intrinsic measure, List<Dimension> dimensions, String... conditions) {
        this.measure = measure;
        this.dimensions = Stream.concat(dimensions.stream(), Stream.of(Dimension.WEIGHT)).toList();
        this.conditions = Stream.of(conditions).map(Dimension::condition).toList();
        this.weightBit = bit(Dimension.WEIGHT);
    }

    /** The number of tiers, which are sets of groups that are stored separately. */
    int tiers() {
        return this == OPERATIONS ? 3 : 1;
    }

    /** The tier of a span, by its {@code nestedSetParent} and the OTLP number of its kind. */
    int tier(long parent, long kind) {
        if (this != OPERATIONS || parent < 0) {
            return ROOTS;
        }
        return kind == SpanKind.SERVER.code() || kind == SpanKind.CONSUMER.code()
                ? REQUESTS
                : INNER;
    }

    /**
     * The multiplier for the memory limit of a tier's layers. Calls and requests get more, since
     * the web UI needs their finest layer.
     */
    int layerShares(int tier) {
        return this == CALLS ? 4 : this == OPERATIONS && tier == REQUESTS ? 3 : 1;
    }

    /** Returns a dimension's bit in a mask of this view's dimensions. */
    int bit(Dimension dimension) {
        return 1 << dimensions.indexOf(dimension);
    }
}
