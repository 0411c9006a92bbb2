package io.tempo.querier.diagnosis.changes;

import io.tempo.querier.diagnosis.Operation;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A change of one operation that is large enough to matter, and statistically significant.
 *
 * @param nodes the operation's nodes in the call tree, the one with the most requests first
 * @param service the service that is most likely at fault
 * @param text the change in words, without the operation's name
 * @param deltaMillis the change in duration for a request that reaches the operation
 * @param importance a score by which changes of different kinds are ranked. It is about 1 if the
 *     change fails every request, or accounts for all of a request's time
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
        Optional<NodeCalls> example) {

    /** The factor by which improvements and handled errors rank lower than harmful changes. */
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
