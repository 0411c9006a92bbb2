package io.tempo.core.index.search;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.traceql.Intrinsic;

import java.util.function.IntUnaryOperator;

/**
 * Tells in which {@link Stripes stripe} of a row group an <em>owner</em> lies: a trace, span,
 * resource, scope, event or link. Look-ups are fastest if the owners ascend. Not thread-safe.
 */
final class OwnerStripes {
    /** The first owner of each stripe, and a last number that no owner reaches. */
    private final int[] firstOwners;

    private int stripe;

    private OwnerStripes(int[] firstOwners) {
        this.firstOwners = firstOwners;
    }

    /** The instance for a row group that is not divided into stripes. */
    static OwnerStripes none() {
        return new OwnerStripes(new int[0]);
    }

    /**
     * The stripes of the owners of a scope's attributes. Every trace of the table must have spans.
     */
    static OwnerStripes of(TraceTable table, AttributeScope scope) {
        int[] firstSpan = table.traceSpanStart();
        IntUnaryOperator ownerOfSpan =
                switch (scope) {
                    case SPAN -> span -> span;
                    case RESOURCE -> span -> table.spanResource()[span];
                    case INSTRUMENTATION -> span -> table.spanScope()[span];
                    case EVENT -> span -> table.spanEventStart()[span];
                    case LINK -> span -> table.spanLinkStart()[span];
                };
        return of(table, row -> ownerOfSpan.applyAsInt(firstSpan[row]));
    }

    /**
     * The stripes of the owners of a level's intrinsics. Every trace of the table must have spans.
     */
    static OwnerStripes of(TraceTable table, Intrinsic.Level level) {
        return switch (level) {
            case TRACE -> of(table, IntUnaryOperator.identity());
            case SPAN -> of(table, AttributeScope.SPAN);
            case INSTRUMENTATION -> of(table, AttributeScope.INSTRUMENTATION);
            case EVENT -> of(table, AttributeScope.EVENT);
            case LINK -> of(table, AttributeScope.LINK);
        };
    }

    private static OwnerStripes of(TraceTable table, IntUnaryOperator firstOwnerOfRow) {
        int[] first = new int[Stripes.COUNT + 1];
        for (int stripe = 1; stripe < Stripes.COUNT; stripe++) {
            first[stripe] =
                    firstOwnerOfRow.applyAsInt(Stripes.firstRow(stripe, table.traceCount()));
        }
        first[Stripes.COUNT] = Integer.MAX_VALUE;
        return new OwnerStripes(first);
    }

    /**
     * The stripe of an owner as a value hash stores it: counted from 1, or {@link
     * ValueIndex#ANY_STRIPE}.
     */
    int stripeOf(int owner) {
        if (firstOwners.length == 0) {
            return ValueIndex.ANY_STRIPE;
        }
        while (owner < firstOwners[stripe]) {
            stripe--;
        }
        while (owner >= firstOwners[stripe + 1]) {
            stripe++;
        }
        return stripe + 1;
    }
}
