package io.tempo.core.names;

import io.tempo.core.columns.CallParents;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.Conventions;
import io.tempo.core.traceql.SpanKind;

import java.util.Arrays;
import java.util.List;
import java.util.function.IntUnaryOperator;

/**
 * Finds the GraphQL operation that each server span of a table executes: the topmost span below it,
 * in its service, that has {@code graphql.operation.type}. A batch of different operations has
 * none, since it would be reported under the name of one that may be healthy. A table without that
 * attribute costs nothing per span.
 */
public final class GraphQlOperations {

    private static final int NONE = -1;
    private static final int SEVERAL = -2;

    /** Bounds the work, also if parents form a cycle. */
    private static final int MAX_DEPTH = 32;

    /** By server span; null if the table has no operation. */
    private final int[] operations;

    /** Reads the operations of a table. The result is immutable. */
    public GraphQlOperations(TraceTable table) {
        operations =
                table.attribute(AttributeScope.SPAN, Conventions.GRAPHQL_TYPE) == null
                        ? null
                        : find(table);
    }

    private static int[] find(TraceTable table) {
        IntUnaryOperator types =
                new NameList()
                        .attribute(
                                table,
                                AttributeScope.SPAN,
                                List.of(Conventions.GRAPHQL_TYPE),
                                type -> type);
        long[] kinds = table.numbers(NumberField.SPAN_KIND);
        int[] parents = CallParents.of(table);
        ServiceNamer services = new ServiceNamer(table);
        OperationNamer names = OperationNamer.of(table);
        int[] found = new int[table.spanCount()];
        Arrays.fill(found, NONE);
        for (int span = 0; span < found.length; span++) {
            if (types.applyAsInt(span) == NameList.NONE || !isHandler(kinds[span])) {
                continue;
            }
            int above = parents[span];
            for (int depth = 0;
                    depth < MAX_DEPTH
                            && above >= 0
                            && isHandler(kinds[above])
                            && services.idOf(above) == services.idOf(span);
                    depth++, above = parents[above]) {
                if (kinds[above] == SpanKind.SERVER.code()) {
                    int known = found[above];
                    if (known == NONE) {
                        found[above] = span;
                    } else if (known != SEVERAL && names.idOf(known) != names.idOf(span)) {
                        found[above] = SEVERAL;
                    }
                }
                // A resolver may repeat the attribute of its operation.
                if (types.applyAsInt(above) != NameList.NONE
                        && kinds[above] != SpanKind.SERVER.code()) {
                    break;
                }
            }
        }
        return found;
    }

    private static boolean isHandler(long kind) {
        return kind == SpanKind.SERVER.code()
                || kind == SpanKind.INTERNAL.code()
                || kind == SpanKind.UNSPECIFIED.code();
    }

    /** Whether no span of the table has an operation's attribute. */
    public boolean isEmpty() {
        return operations == null;
    }

    /** The span of the operation that a server span executes; -1 if there is none, or several. */
    public int operationOf(int span) {
        return operations == null ? NONE : Math.max(NONE, operations[span]);
    }
}
