package io.tempo.core.traceql.engine;

import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/**
 * Chooses the event, or the link, whose fields a result shows, so that they belong together. Not
 * thread-safe.
 */
final class DisplayedEventOrLink {

    private final int[] starts;
    private final List<DisplayReader> readers;
    private final Optional<MatchedSpanParts> matched;

    /** The span that {@link #candidates} and {@link #chosen} are of. */
    private int span = -1;

    /** Numbered within the span. */
    private BitSet candidates;

    private int chosen;

    /**
     * @param starts the first event or link of each span, and one more
     * @param readers the readers of all displayed fields of that level
     */
    DisplayedEventOrLink(
            int[] starts, List<DisplayReader> readers, Optional<MatchedSpanParts> matched) {
        this.starts = starts;
        this.readers = readers;
        this.matched = matched;
    }

    /** The value of the chosen child, or else of the last candidate that has one; may be null. */
    Value read(DisplayReader reader, int ofSpan) {
        int first = starts[ofSpan];
        int count = starts[ofSpan + 1] - first;
        if (count < 2) {
            return reader.read(ofSpan);
        }
        if (ofSpan != span) {
            span = ofSpan;
            choose(first, count);
        }
        Value value = reader.readChild(first + chosen);
        for (int c = candidates.length() - 1;
                value == null && c >= 0;
                c = candidates.previousSetBit(c - 1)) {
            value = reader.readChild(first + c);
        }
        return value;
    }

    /**
     * The candidates are the matching children, or all if none matches. Of those with the most
     * fields, the first match wins, as in groups, and without a match the last child.
     */
    private void choose(int first, int count) {
        Cursor at = new Cursor();
        at.span = span;
        candidates = matched.map(parts -> parts.find(at)).orElseGet(BitSet::new);
        boolean prefersLast = candidates.isEmpty();
        if (prefersLast) {
            candidates.set(0, count);
        }
        int most = -1;
        int c = prefersLast ? count - 1 : candidates.nextSetBit(0);
        while (c >= 0 && most < readers.size()) {
            int fields = 0;
            for (DisplayReader reader : readers) {
                fields += reader.readChild(first + c) == null ? 0 : 1;
            }
            if (fields > most) {
                most = fields;
                chosen = c;
            }
            c = prefersLast ? c - 1 : candidates.nextSetBit(c + 1);
        }
    }
}
