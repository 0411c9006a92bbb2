package io.tempo.core.index.rollup;

import static io.tempo.core.index.rollup.RollupDimension.FULL_SERVICE;
import static io.tempo.core.index.rollup.RollupDimension.KIND;
import static io.tempo.core.index.rollup.RollupDimension.NAME;
import static io.tempo.core.index.rollup.RollupDimension.OUTCOME;
import static io.tempo.core.index.rollup.RollupDimension.ROOT;
import static io.tempo.core.index.rollup.RollupDimension.SERVICE;
import static io.tempo.core.index.rollup.RollupDimension.STATUS;

import io.tempo.core.calls.CallIntrinsics;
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
                    RollupDimension.of(RollupDimension.Type.IN_TRACE, "status = error"),
                    RollupDimension.of(RollupDimension.Type.TEXT, "trace:outcome")),
            "nestedSetLeft = 1 || (nestedSetLeft = 2 && trace:rootName = \"\""
                    + " && trace:rootService = \"\")"),

    /** All calls, for the service map. */
    CALLS(
            Intrinsic.DURATION,
            List.of(
                    FULL_SERVICE,
                    RollupDimension.PARENT_SERVICE,
                    RollupDimension.CALL_OUTCOME,
                    RollupDimension.CALL_TARGET),
            CallIntrinsics.CONDITION),

    /** Spans with links, for the service map. */
    LINKS(Intrinsic.DURATION, List.of(FULL_SERVICE), "link:spanID != nil"),

    /**
     * The spans that may belong to a request in another fragment of their trace, because their
     * parent is missing or may be below one that is. The web UI joins split traces only if there
     * are any.
     */
    OPEN_REQUESTS(
            Intrinsic.DURATION,
            List.of(SERVICE, FULL_SERVICE),
            "kind = server || kind = consumer",
            "nestedSetParent >= 0",
            "span:parentService = \"\" || (kind = server && span:requestOutcome != \"\""
                    + " && span:parentService = span:service)"),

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
                    RollupDimension.REQUEST_OUTCOME,
                    KIND,
                    ROOT,
                    NAME,
                    RollupDimension.OPERATION,
                    RollupDimension.of(RollupDimension.Type.TEXT, "resource.service.version")));

    static final int ROOTS = 0;
    static final int REQUESTS = 1;
    static final int INNER = 2;

    final Intrinsic measure;

    final List<RollupDimension> dimensions;

    final List<FieldExpression> conditions;

    /** The {@link #bit} of the weight, which queries test for every cell. */
    final int weightBit;

    RollupView(Intrinsic measure, List<RollupDimension> dimensions, String... conditions) {
        this.measure = measure;
        this.dimensions =
                Stream.concat(dimensions.stream(), Stream.of(RollupDimension.WEIGHT)).toList();
        this.conditions = Stream.of(conditions).map(RollupDimension::condition).toList();
        this.weightBit = bit(RollupDimension.WEIGHT);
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
    int bit(RollupDimension dimension) {
        return 1 << dimensions.indexOf(dimension);
    }
}
