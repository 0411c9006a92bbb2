package io.tempo.core.names;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.columns.CallParents;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.traceql.SpanKind;

import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Finds the operation that a request names in its body, behind one route for all: the topmost span
 * below a server span, in its service, that executes a GraphQL operation, a JSON-RPC method or an
 * MCP tool. A batch of different operations has none, since it would be reported under the name of
 * one that may be healthy. A table without their attributes costs nothing per span.
 */
public final class RequestBodyOperations {

    private static final int NONE = -1;
    private static final int SEVERAL = -2;

    /**
     * The deepest search below a server span, which bounds the work even if parents form a cycle.
     */
    private static final int MAX_DEPTH = 32;

    /** The operation's span for each server span; null if the table has no operation. */
    private final int[] operations;

    /** Reads the operations of a table. The result is immutable. */
    public RequestBodyOperations(TraceTable table) {
        // Most tables have the RPC system of gRPC, so its dictionary is asked, not its column.
        byte[] jsonRpc = SemanticConventions.JSON_RPC_SYSTEM.getBytes(UTF_8);
        boolean hasAny =
                table.attribute(AttributeScope.SPAN, SemanticConventions.GRAPHQL_TYPE) != null
                        || SemanticConventions.JSON_RPC.stream()
                                .anyMatch(key -> table.attribute(AttributeScope.SPAN, key) != null)
                        || SemanticConventions.RPC_SYSTEM.stream()
                                .anyMatch(
                                        key -> table.mayContain(AttributeScope.SPAN, key, jsonRpc));
        operations = hasAny ? find(table) : null;
    }

    private static int[] find(TraceTable table) {
        long[] kinds = table.numbers(NumberField.SPAN_KIND);
        IntPredicate isGraphQl =
                having(table, List.of(SemanticConventions.GRAPHQL_TYPE), _ -> true);
        // Only server spans, since the client of an agent has the same attributes.
        IntPredicate isServer = span -> kinds[span] == SpanKind.SERVER.code();
        IntPredicate isMethod =
                isServer.and(
                        having(table, SemanticConventions.JSON_RPC, _ -> true)
                                .or(
                                        having(
                                                table,
                                                SemanticConventions.RPC_SYSTEM,
                                                SemanticConventions.JSON_RPC_SYSTEM::equals)));
        int[] marked =
                IntStream.range(0, table.spanCount())
                        .filter(isMethod.or(isGraphQl.and(span -> isHandler(kinds[span]))))
                        .toArray();
        if (marked.length == 0) {
            return null;
        }
        int[] parents = CallParents.of(table);
        ServiceNamer services = new ServiceNamer(table);
        OperationNamer names = OperationNamer.of(table);
        int[] found = new int[table.spanCount()];
        Arrays.fill(found, NONE);
        for (int span : marked) {
            int above = parents[span];
            for (int depth = 0;
                    depth < MAX_DEPTH
                            && above >= 0
                            && isHandler(kinds[above])
                            && services.idOf(above) == services.idOf(span)
                            && (isMethod.test(span) || !isMethod.test(above));
                    depth++, above = parents[above]) {
                if (isServer.test(above)) {
                    int known = found[above];
                    if (known == NONE) {
                        found[above] = span;
                    } else if (known != SEVERAL && names.idOf(known) != names.idOf(span)) {
                        found[above] = SEVERAL;
                    }
                }
                // A resolver may repeat the attribute of its operation.
                if (isMethod.test(above) || (isGraphQl.test(above) && !isServer.test(above))) {
                    break;
                }
            }
        }
        return found;
    }

    private static IntPredicate having(
            TraceTable table, List<String> keys, Predicate<String> test) {
        IntUnaryOperator marks =
                new NameDictionary()
                        .attribute(
                                table,
                                AttributeScope.SPAN,
                                keys,
                                value -> test.test(value) ? "mark" : "");
        return span -> marks.applyAsInt(span) != NameDictionary.NONE;
    }

    private static boolean isHandler(long kind) {
        return kind == SpanKind.SERVER.code()
                || kind == SpanKind.INTERNAL.code()
                || kind == SpanKind.UNSPECIFIED.code();
    }

    /** Whether no span of the table is an operation. */
    public boolean isEmpty() {
        return operations == null;
    }

    /** The span of the operation that a server span executes; -1 if there is none, or several. */
    public int operationOf(int span) {
        return operations == null ? NONE : Math.max(NONE, operations[span]);
    }
}
