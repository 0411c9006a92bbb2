package io.tempo.livestore;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.UUID;

/**
 * Columns that only open views still hold: their segment has become a block, or has outgrown them.
 * Thread-safe; takes no other lock.
 */
final class RetainedColumns {

    private record Entry(UUID segment, long bytes, List<View> views) {}

    /** The retained columns, oldest first. */
    private final Deque<Entry> entries = new ArrayDeque<>();

    private volatile long bytes;

    /** Counts columns of a segment for as long as one of these views shows it. */
    void add(UUID segment, long heapBytes, Collection<View> views) {
        List<View> showing = new ArrayList<>(views);
        showing.removeIf(view -> view.snapshot(segment).isEmpty());
        if (!showing.isEmpty()) {
            synchronized (this) {
                entries.add(new Entry(segment, heapBytes, showing));
                bytes += heapBytes;
            }
        }
    }

    /** Stops counting what only this view held. */
    synchronized void closed(View view) {
        for (Entry entry : entries) {
            if (entry.views().remove(view) && entry.views().isEmpty()) {
                bytes -= entry.bytes();
            }
        }
        entries.removeIf(entry -> entry.views().isEmpty());
    }

    /**
     * Expires snapshots, oldest first: a query scans recent data first, and may be done with it.
     */
    synchronized void shrinkTo(long maxBytes) {
        while (bytes > maxBytes && !entries.isEmpty()) {
            Entry oldest = entries.remove();
            bytes -= oldest.bytes();
            for (View view : oldest.views()) {
                view.snapshot(oldest.segment()).ifPresent(LiveSnapshot::expire);
            }
        }
    }

    long bytes() {
        return bytes;
    }
}
