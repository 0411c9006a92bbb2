package io.tempo.core.cause;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Finds the exceptions that were logged in spans which did not fail. */
final class HandledExceptions {

    /**
     * At most this many logged exceptions are compared with at most as many failed spans. This
     * bounds the work for a trace with very many errors.
     */
    private static final int MAX_COMPARED = 200;

    private HandledExceptions() {}

    /**
     * The table rows of the exceptions that were logged in spans which did not fail, each distinct
     * exception once. An exception that repeats the error of a failed span is left out, since
     * applications log what they catch from a call.
     */
    static List<Integer> of(SpanTree tree, SpanTextReader texts) {
        if (!tree.hasLogged()) {
            return List.of();
        }
        List<Integer> logged =
                Arrays.stream(tree.spans())
                        .filter(span -> !tree.loggedIn(span).isEmpty() && !tree.hasFailed(span))
                        .boxed()
                        .flatMap(span -> tree.loggedIn(span).stream())
                        .limit(MAX_COMPARED)
                        .toList();
        List<SpanError> known = new ArrayList<>();
        Arrays.stream(tree.spans())
                .filter(tree::hasFailed)
                .limit(MAX_COMPARED)
                .forEach(span -> known.add(SpanError.of(tree, texts, span)));
        List<Integer> distinct = new ArrayList<>();
        for (int row : logged) {
            SpanError error = SpanError.of(tree, texts, row);
            if (known.stream().noneMatch(error::isSameAs)) {
                known.add(error);
                distinct.add(row);
            }
        }
        return List.copyOf(distinct);
    }
}
