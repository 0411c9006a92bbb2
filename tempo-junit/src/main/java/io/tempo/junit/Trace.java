package io.tempo.junit;

import java.util.List;

/**
 * The spans of one trace that arrived during a test. Immutable.
 *
 * @param id 32 hex digits
 * @param spans ordered by their start; all of them, not only those that matched a query
 */
public record Trace(String id, List<Span> spans) {

    /** The trace as a waterfall, one span a line. */
    @Override
    public String toString() {
        return AsciiTraceRenderer.of(this);
    }
}
