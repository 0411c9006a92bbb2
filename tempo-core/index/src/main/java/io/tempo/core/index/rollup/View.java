package io.tempo.core.index.rollup;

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
 * Which spans are counted, by what they are grouped, and which duration is measured. A query uses
 * the first view whose conditions it has and that has all its other fields. The views are part of
 * the stored format.
 */
// The lists are unmodifiable, and so are the records in them.
@SuppressWarnings("ImmutableEnumChecker")
enum View {
    /** One span of each trace, for the heat map of a search. */
    TRACES(
            Intrinsic.TRACE_DURATION,
            List.of(
                    SERVICE,
                    STATUS,
                    Dimension.of(Dimension.Type.IN_TRACE, "status = error"),
                    Dimension.TRACE_OUTCOME),
            "nestedSetLeft = 1 || (nestedSetLeft = 2 && trace:rootName = \"\""
                    + " && trace:rootService = \"\")"),

    /** All calls, for the service map. Up to version 0.5 it had only those between services. */
    CALLS(
            Intrinsic.DURATION,
            List.of(
                    SERVICE,
                    STATUS,
                    Dimension.of(Dimension.Type.TEXT, "parent.resource.service.name"),
                    Dimension.of(Dimension.Type.TEXT, "span:callOutcome"),
                    Dimension.CALL_TARGET),
            Calls.CONDITION),

    /**
     * Calls to databases and other servers that send no spans. Only version 0.5 and earlier wrote
     * it.
     */
    EXTERNAL_CALLS(
            Intrinsic.DURATION,
            List.of(
                    SERVICE,
                    STATUS,
                    Dimension.of(Dimension.Type.TEXT, "span.db.system.name"),
                    Dimension.of(Dimension.Type.TEXT, "span.db.system"),
                    Dimension.of(Dimension.Type.TEXT, "span.db.namespace"),
                    Dimension.of(Dimension.Type.TEXT, "span.server.address"),
                    Dimension.of(Dimension.Type.INTEGER, "span.server.port"),
                    OUTCOME),
            "kind = client",
            "span:childCount = 0"),

    /**
     * All spans, in three tiers, so that queries about roots or requests read only those. Only this
     * view has exemplars and totals.
     */
    OPERATIONS(Intrinsic.DURATION, List.of(SERVICE, STATUS, KIND, ROOT, NAME, OUTCOME));

    static final int ROOTS = 0;
    static final int REQUESTS = 1;
    static final int INNER = 2;

    final Intrinsic measure;

    final List<Dimension> dimensions;

    final List<FieldExpression> conditions;

    View(Intrinsic measure, List<Dimension> dimensions, String... conditions) {
        this.measure = measure;
        this.dimensions = dimensions;
        this.conditions = Stream.of(conditions).map(Dimension::condition).toList();
    }

    /** The number of sets of groups that are stored apart. */
    int tiers() {
        return this == OPERATIONS ? 3 : 1;
    }

    /** The tier of the group with these values of the dimensions. */
    int tier(List<Object> values) {
        if (this != OPERATIONS || (Long) values.get(dimensions.indexOf(ROOT)) == 1) {
            return ROOTS;
        }
        long kind = (Long) values.get(dimensions.indexOf(KIND));
        return kind == SpanKind.SERVER.code() || kind == SpanKind.CONSUMER.code()
                ? REQUESTS
                : INNER;
    }
}
