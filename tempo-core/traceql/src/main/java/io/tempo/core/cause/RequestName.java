package io.tempo.core.cause;

import io.tempo.core.names.OperationNamer;
import io.tempo.core.traceql.SpanKind;

import java.util.Arrays;
import java.util.function.IntPredicate;

/**
 * Finds a better name for the requests of proxies and GraphQL servers, whose root span is called
 * only "GET" or "POST".
 */
final class RequestName {

    private RequestName() {}

    /**
     * Finds the span that best names a request whose root span is called only "GET" or "POST". It
     * descends from the root as long as only one child does any work, and returns the first server
     * or GraphQL span with a better name, such as "GET /cart"; {@link SpanTree#NONE} if there is
     * none.
     */
    static int spanBelowRoot(SpanTree tree, SpanTexts texts) {
        int span = tree.roots()[0];
        if (!OperationNamer.isOnlyMethod(texts.name(span))) {
            return SpanTree.NONE;
        }
        boolean hasRoute = !OperationNamer.isOnlyMethod(texts.operation(span));
        IntPredicate isEntry = one -> tree.is(one, SpanKind.SERVER) || texts.answersInBody(one);
        do {
            int[] working =
                    Arrays.stream(tree.children(span))
                            .filter(
                                    isEntry.or(tree::isOutgoing)
                                            .or(child -> tree.children(child).length > 0))
                            .toArray();
            if (working.length != 1 || (hasRoute && tree.isOutgoing(working[0]))) {
                return SpanTree.NONE;
            }
            span = working[0];
        } while (!isEntry.test(span) || OperationNamer.isOnlyMethod(texts.operation(span)));
        return span;
    }
}
