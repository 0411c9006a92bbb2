package io.tempo.core.cause;

import io.tempo.core.calls.ProxyRole;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.traceql.SpanKind;

import java.util.function.IntPredicate;

/**
 * Finds a better name for the requests of proxies and GraphQL servers, whose root span is called
 * only "GET", or like a location such as "/".
 */
final class RequestName {

    private RequestName() {}

    /**
     * Finds the span that best names a request whose root span is a proxy's, or is called only
     * "GET" or "POST". It descends from the root as long as only one child does any work, and
     * returns the first server or GraphQL span of an application with a better name, such as "GET
     * /cart"; {@link SpanTree#NONE} if there is none. Of a proxy's calls the last one counts, since
     * the others check credentials or were retried.
     */
    static int spanBelowRoot(SpanTree tree, SpanTexts texts) {
        int span = tree.roots()[0];
        ProxyRole role = texts.proxyRole(span);
        if (role == ProxyRole.NONE && !OperationNamer.isOnlyMethod(texts.name(span))) {
            return SpanTree.NONE;
        }
        boolean hasRoute =
                role == ProxyRole.NONE && !OperationNamer.isOnlyMethod(texts.operation(span));
        IntPredicate isEntry = one -> tree.is(one, SpanKind.SERVER) || texts.answersInBody(one);
        IntPredicate hasChildren = one -> tree.children(one).length > 0;
        do {
            int[] working =
                    SpanTree.filter(
                            tree.children(span), isEntry.or(tree::isOutgoing).or(hasChildren));
            if (working.length > 1 && role != ProxyRole.NONE) {
                working =
                        SpanTree.filter(working, one -> SpanTree.any(tree.downFrom(one), isEntry));
            }
            if (working.length == 0 || (working.length > 1 && role == ProxyRole.NONE)) {
                return SpanTree.NONE;
            }
            span = working[working.length - 1];
            ProxyRole above = role;
            role = texts.proxyRole(span);
            if ((hasRoute && tree.isOutgoing(span)) || above.hidesApplicationAbove(role)) {
                return SpanTree.NONE;
            }
        } while (!isEntry.test(span)
                || role != ProxyRole.NONE
                || OperationNamer.isOnlyMethod(texts.operation(span)));
        return span;
    }
}
