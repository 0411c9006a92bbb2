package io.tempo.core.index.rollup;

import io.tempo.core.index.file.PageOutput;
import io.tempo.core.model.SeededHash;
import io.tempo.core.traceql.metrics.ExemplarSlots;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Collects the exemplar and the totals of each group of a tier in each quarter of an hour. Costs
 * one look-up in a hash table per span. For one thread.
 */
final class Quarters {

    private static final int CELL_BYTES = 200;
    private static final long PER_HOUR = Layer.HOUR_NANOS / ExemplarSlots.QUARTER_NANOS;

    private final long maxCells;
    private final List<Cell> cells = new ArrayList<>();
    private Cell[] table = new Cell[64];

    /** The spans of one group in one quarter. */
    static final class Cell {
        private final int group;
        private final long key;
        private final Totals totals = new Totals();
        private long priority;
        private Candidate best;
        private Cell next;

        private Cell(int group, long key) {
            this.group = group;
            this.key = key;
        }

        /** Whether a span beats all that came before it in stored order. */
        boolean isBeatenBy(long itsPriority, long startNanos) {
            int order = best == null ? -1 : Long.compareUnsigned(itsPriority, priority);
            return order < 0 || (order == 0 && startNanos < best.startNanos());
        }

        void setBest(Candidate candidate) {
            best = candidate;
            priority = candidate.priority();
        }
    }

    Quarters(long memoryBytes) {
        this.maxCells = memoryBytes / CELL_BYTES;
    }

    /** Whether the memory is used up; the content is then incomplete. */
    boolean isFull() {
        return cells.size() > maxCells;
    }

    /** Adds a span to the totals of its cell, and returns that. */
    Cell add(int group, long startNanos, long durationNanos) {
        // Histograms leave out durations below 2, so these have a candidate of their own.
        long key = 2 * Candidate.quarter(startNanos) + (durationNanos < 2 ? 1 : 0);
        Cell cell = table[SeededHash.of(group, key) & (table.length - 1)];
        while (cell != null && (cell.group != group || cell.key != key)) {
            cell = cell.next;
        }
        if (cell == null) {
            cell = new Cell(group, key);
            if (cells.size() == table.length) {
                table = new Cell[4 * table.length];
                cells.forEach(this::link);
            }
            cells.add(cell);
            link(cell);
        }
        cell.totals.add(durationNanos);
        return cell;
    }

    private void link(Cell cell) {
        int at = SeededHash.of(cell.group, cell.key) & (table.length - 1);
        cell.next = table[at];
        table[at] = cell;
    }

    byte[] exemplars() {
        return Candidate.encode(cells.stream().map(cell -> cell.best).toList());
    }

    /** For each group the number of its hours, then each hour with its totals. */
    byte[] totals() {
        cells.sort(Comparator.comparingInt(cell -> cell.group));
        PageOutput out = new PageOutput();
        for (int i = 0; i < cells.size(); ) {
            Map<Long, Totals> hours = new TreeMap<>();
            for (int group = cells.get(i).group;
                    i < cells.size() && cells.get(i).group == group;
                    i++) {
                Cell cell = cells.get(i);
                hours.computeIfAbsent(cell.key / 2 / PER_HOUR, _ -> new Totals()).add(cell.totals);
            }
            out.writeVarint(hours.size());
            hours.forEach(
                    (hour, totals) -> {
                        out.writeVarint(hour);
                        totals.write(out);
                    });
        }
        return out.toByteArray();
    }
}
