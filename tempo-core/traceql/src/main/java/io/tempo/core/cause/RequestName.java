package io.tempo.core.cause;

import io.tempo.core.traceql.SpanKind;

import java.util.Arrays;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;

/** Names the requests of proxies and GraphQL servers, whose root is called only "GET" or "POST". */
final class RequestName {

    private static final Pattern ONLY_METHOD =
            Pattern.compile("(?i)(HTTP )?(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)|HTTP");

    private RequestName() {}

    static boolean saysNothing(String name) {
        return ONLY_METHOD.matcher(name).matches();
    }

    /**
     * The first route or operation to which such a root hands all its work; {@link SpanTree#NONE}
     * if there is none.
     */
    static int spanBelowRoot(SpanTree tree, SpanTexts texts) {
        int span = tree.roots()[0];
        if (!saysNothing(texts.name(span))) {
            return SpanTree.NONE;
        }
        IntPredicate isEntry = one -> tree.is(one, SpanKind.SERVER) || texts.answersInBody(one);
        do {
            int[] working =
                    Arrays.stream(tree.children(span))
                            .filter(
                                    isEntry.or(tree::isOutgoing)
                                            .or(child -> tree.children(child).length > 0))
                            .toArray();
            if (working.length != 1) {
                return SpanTree.NONE;
            }
            span = working[0];
        } while (!isEntry.test(span) || saysNothing(texts.name(span)));
        return span;
    }
}
