package io.tempo.core.cause;

import io.tempo.core.calls.ProxyRole;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.names.HttpPaths;
import io.tempo.core.names.InfrastructureSignatures;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.traceql.SpanKind;

import java.util.function.IntPredicate;

/**
 * Finds a better name for a request whose root span is a proxy's, or is called only "GET" or like a
 * location such as "/". The request takes the name of a callee only if it was passed on to it.
 *
 * <p>Facts do not store paths. So if the callee's span is in another block, the root's path is
 * compared with the path of the root's own client span. The root's name must also fit the callee's
 * route: a root named {@code GET /orders/*} can be renamed only to a route below {@code /orders/}.
 * Sidecars and the locations of known proxies are exempt from this second test, since they may have
 * stripped the prefix.
 */
final class RequestNamer {

    private final SpanTree tree;
    private final SpanTextReader texts;

    /** The span that received the request; {@code NONE} until the descent reaches one. */
    private int asked = SpanTree.NONE;

    /** The requested path; null until it is needed. */
    private String askedPath;

    private RequestNamer(SpanTree tree, SpanTextReader texts) {
        this.tree = tree;
        this.texts = texts;
    }

    /**
     * Returns the span below the root that names a request, such as "GET /cart" or a GraphQL
     * operation; {@link SpanTree#NONE} if there is none.
     */
    static int spanBelowRoot(SpanTree tree, SpanTextReader texts) {
        int root = tree.roots()[0];
        int named = applicationSpan(tree, texts);
        int operation = texts.bodyOperation(named == SpanTree.NONE ? root : named);
        return operation != SpanTree.NONE ? operation : named == root ? SpanTree.NONE : named;
    }

    /**
     * Returns the span of the application that a request was passed on to. It is the root if that
     * handled the request itself, and {@link SpanTree#NONE} if the application's span may be in
     * another fragment, or if the root has a good name.
     */
    static int applicationSpan(SpanTree tree, SpanTextReader texts) {
        int root = tree.roots()[0];
        return texts.proxyRole(root) == ProxyRole.NONE
                        && !OperationNamer.isOnlyMethod(texts.name(root))
                ? SpanTree.NONE
                : new RequestNamer(tree, texts).descend(root);
    }

    private int descend(int root) {
        boolean hasRoute =
                texts.proxyRole(root) == ProxyRole.NONE
                        && !OperationNamer.isOnlyMethod(texts.operation(root));
        // The last span that has the request, and may be the application's.
        int handler = root;
        int span = root;
        while (true) {
            boolean isEntry = tree.is(span, SpanKind.SERVER) || (span == root && mayBeJob(root));
            if (isEntry && (asked == SpanTree.NONE || askedPath().isEmpty())) {
                asked = span;
                askedPath = null;
            }
            int above = span;
            span = next(above);
            if (span == SpanTree.NONE) {
                return handler == root && mayGoOnElsewhere(above) ? SpanTree.NONE : handler;
            }
            ProxyRole role = texts.proxyRole(span);
            if ((hasRoute && tree.isOutgoing(span))
                    || texts.proxyRole(above).hidesApplicationAbove(role)) {
                return handler;
            }
            if (tree.is(span, SpanKind.SERVER)) {
                if (!receivesRequest(span)) {
                    return handler;
                }
                if (!OperationNamer.isOnlyMethod(texts.operation(span))) {
                    if (role == ProxyRole.NONE) {
                        return span;
                    }
                    handler = texts.isProxyProcess(span) ? handler : span;
                }
                if (texts.bodyOperation(span) != SpanTree.NONE) {
                    return span;
                }
            } else if (asked != SpanTree.NONE && texts.isGraphQl(span)) {
                return handler;
            } else if (texts.answersInBody(span)
                    && !OperationNamer.isOnlyMethod(texts.operation(span))) {
                return span;
            }
        }
    }

    /**
     * A job or a consumer may belong to a service that is only named like a proxy, so its calls are
     * tested like those of a server span.
     */
    private boolean mayBeJob(int root) {
        return texts.proxyRole(root) == ProxyRole.GATEWAY && !tree.is(root, SpanKind.CLIENT);
    }

    /**
     * Returns the child that goes on with the request, or {@code NONE}. An application's span must
     * have only one that does any work. Of a proxy's calls the last one counts that can be the
     * request, since the others check credentials or were retried.
     */
    private int next(int span) {
        IntPredicate isEntry = one -> tree.is(one, SpanKind.SERVER) || texts.answersInBody(one);
        IntPredicate hasChildren = one -> tree.children(one).length > 0;
        int[] working =
                SpanTree.filter(tree.children(span), isEntry.or(tree::isOutgoing).or(hasChildren));
        if (working.length < 2) {
            return working.length == 0 ? SpanTree.NONE : working[0];
        }
        if (texts.proxyRole(span) == ProxyRole.NONE) {
            return SpanTree.NONE;
        }
        IntPredicate leadsOn =
                one -> tree.is(one, SpanKind.SERVER) ? receivesRequest(one) : isEntry.test(one);
        IntPredicate isOpen =
                one ->
                        tree.is(one, SpanKind.CLIENT)
                                && !hasChildren.test(one)
                                && mayCarryRequest(one);
        int[] calls = SpanTree.filter(working, one -> SpanTree.any(tree.downFrom(one), leadsOn));
        if (calls.length == 0) {
            calls = SpanTree.filter(working, one -> SpanTree.any(tree.downFrom(one), isOpen));
        }
        return calls.length == 0 ? SpanTree.NONE : calls[calls.length - 1];
    }

    /** Whether the span at which the descent ends may have a callee in another fragment. */
    private boolean mayGoOnElsewhere(int span) {
        return asked == SpanTree.NONE
                || (!SpanTree.any(tree.children(span), tree::isOutgoing)
                        && (!tree.is(span, SpanKind.CLIENT) || mayCarryRequest(span)));
    }

    /** Whether a server span handles the request that is followed, and not another one. */
    private boolean receivesRequest(int span) {
        if (asked == SpanTree.NONE) {
            return true;
        }
        if (hasOtherMethod(span)) {
            return false;
        }
        String route = HttpPaths.in(texts.operation(span));
        String path = texts.path(span);
        if (askedPath().isEmpty() || (path.isEmpty() && route.isEmpty())) {
            return isSurelyProxy();
        }
        return isForwarded(path.isEmpty() ? route : path, route.isEmpty() ? path : route);
    }

    private boolean isForwarded(String path, String route) {
        return HttpPaths.isForwarded(askedPath(), path, route)
                || (texts.isProxyProcess(asked)
                        && isSurelyProxy()
                        && HttpPaths.mayBeRewritten(askedPath(), path, route));
    }

    private String askedPath() {
        if (askedPath == null) {
            askedPath = texts.path(asked);
        }
        return askedPath;
    }

    /** Whether a call whose callee is not in the trace can be the request that is followed. */
    private boolean mayCarryRequest(int call) {
        if (asked == SpanTree.NONE) {
            return true;
        }
        String path = texts.path(call);
        if (askedPath().isEmpty()) {
            return isSurelyProxy();
        }
        return !hasOtherMethod(call) && (path.isEmpty() || isForwarded(path, path));
    }

    private boolean hasOtherMethod(int span) {
        String own = texts.ofSpan(asked, SemanticConventions.HTTP_METHOD).text();
        String other = texts.ofSpan(span, SemanticConventions.HTTP_METHOD).text();
        return !own.isEmpty() && !other.isEmpty() && !own.equalsIgnoreCase(other);
    }

    /**
     * Whether the span that received the request counts as a proxy's without comparing paths: it is
     * a sidecar's, is named only by a method, or is a location of a known proxy.
     */
    private boolean isSurelyProxy() {
        ProxyRole role = texts.proxyRole(asked);
        return role == ProxyRole.INBOUND
                || role == ProxyRole.OUTBOUND
                || OperationNamer.isOnlyMethod(texts.operation(asked))
                || (texts.isProxyProcess(asked)
                        && InfrastructureSignatures.isProxySpan(texts.name(asked)));
    }
}
