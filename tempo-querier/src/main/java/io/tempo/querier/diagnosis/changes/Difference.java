package io.tempo.querier.diagnosis.changes;

import io.tempo.querier.diagnosis.Operation;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A change of one operation that is large enough to matter, and that chance does not explain.
 *
 * @param nodes where the operation is in the tree; the one with most requests first
 * @param service the one that is most likely at fault
 * @param text the change in words, without the operation
 * @param deltaMillis for a request that reaches the operation
 * @param importance comparable between kinds; about 1 if the change fails every request, or
 *     accounts for all of its time
 */
record Difference(
        Kind kind,
        List<CallNode> nodes,
        String service,
        String text,
        double before,
        double after,
        double deltaMillis,
        double importance,
        Optional<Visit> example) {

    /** The importance of improvements and handled errors, relative to that of harmful changes. */
    static final double HARMLESS = 0.02;

    enum Kind {
        SLOWER,
        FASTER,
        ERRORS,
        FEWER_ERRORS,
        MORE_CALLS,
        FEWER_CALLS;

        String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    Operation operation() {
        return nodes.getFirst().operation();
    }

    Difference blaming(String other) {
        return new Difference(
                kind, nodes, other, text, before, after, deltaMillis, importance, example);
    }

    Difference weighted(double factor) {
        return new Difference(
                kind,
                nodes,
                service,
                text,
                before,
                after,
                deltaMillis,
                importance * factor,
                example);
    }
}
