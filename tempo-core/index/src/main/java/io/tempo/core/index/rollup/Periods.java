package io.tempo.core.index.rollup;

import io.tempo.core.index.file.PageOutput;
import io.tempo.core.model.SeededHash;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.UnaryOperator;

/**
 * Collects the exemplar and the totals of each group of a tier in each period. Periods are as short
 * as the number of cells allows, and at most a quarter of an hour. Costs one look-up in a hash
 * table per span. For one thread.
 */
final class Periods {

    private static final int CELL_BYTES = 200;

    /** Each divides the next. */
    private static final List<Integer> SECONDS = List.of(5, 15, 60, 300, 900);

    /** The lengths of periods for a rollup that has no room for all candidates. */
    private static final List<Integer> LONG_SECONDS = List.of(3600, 4 * 3600, 24 * 3600);

    private final long maxCells;
    private final long maxShortCells;
    private int seconds = SECONDS.getFirst();
    private List<Cell> cells = new ArrayList<>();
    private Cell[] table = new Cell[64];

    /** The spans of one group in one period. */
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

    /**
     * No spans yet.
     *
     * @param maxShortCells with more cells, periods grow
     */
    Periods(long memoryBytes, long maxShortCells) {
        this.maxCells = memoryBytes / CELL_BYTES;
        this.maxShortCells = Math.min(maxShortCells, maxCells);
    }

    /** Whether the memory is used up; the content is then incomplete. */
    boolean isFull() {
        return cells.size() > maxCells;
    }

    /** Adds a span to the totals of its cell, and returns that. */
    Cell add(int group, long startNanos, long durationNanos) {
        while (cells.size() >= maxShortCells && seconds < SECONDS.getLast()) {
            seconds = SECONDS.get(SECONDS.indexOf(seconds) + 1);
            replace(UnaryOperator.identity());
        }
        Cell cell = cell(group, startNanos, durationNanos);
        cell.totals.add(durationNanos);
        return cell;
    }

    /** Moves each cell to the group of a changed candidate, and merges the cells that meet. */
    void replace(UnaryOperator<Candidate> change) {
        List<Cell> before = cells;
        cells = new ArrayList<>();
        table = new Cell[table.length];
        for (Cell old : before) {
            Candidate span = change.apply(old.best);
            Cell cell = cell(span.group(), span.startNanos(), span.durationNanos());
            cell.totals.add(old.totals);
            if (cell.best == null || Candidate.BEST_FIRST.compare(span, cell.best) < 0) {
                cell.setBest(span);
            }
        }
    }

    private Cell cell(int group, long startNanos, long durationNanos) {
        // Histograms leave out durations below 2, so these have a candidate of their own.
        long key =
                2 * ((startNanos - 1) / (seconds * Layer.SECOND_NANOS))
                        + (durationNanos < 2 ? 1 : 0);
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
        return cell;
    }

    private void link(Cell cell) {
        int at = SeededHash.of(cell.group, cell.key) & (table.length - 1);
        cell.next = table[at];
        table[at] = cell;
    }

    /** The length of the periods in seconds, then the candidates. */
    byte[] exemplars() {
        return encode(seconds, cells.stream().map(cell -> cell.best).toList());
    }

    /** As {@link #exemplars}, with the shortest of the long periods that fits into some bytes. */
    Optional<byte[]> fewerExemplars(long maxBytes) {
        return LONG_SECONDS.stream()
                .map(length -> encode(length, bestOfPeriods(length * Layer.SECOND_NANOS)))
                .filter(page -> page.length <= maxBytes)
                .findFirst();
    }

    private List<Candidate> bestOfPeriods(long nanos) {
        record Key(int group, long period) {}
        Map<Key, Candidate> best = new LinkedHashMap<>();
        for (Cell cell : cells) {
            best.merge(
                    new Key(cell.group, (cell.best.startNanos() - 1) / nanos),
                    cell.best,
                    BinaryOperator.minBy(Candidate.BEST_FIRST));
        }
        return List.copyOf(best.values());
    }

    private static byte[] encode(int seconds, List<Candidate> candidates) {
        PageOutput out = new PageOutput();
        out.writeVarint(seconds);
        Candidate.encode(candidates, out);
        return out.toByteArray();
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
                hours.computeIfAbsent(
                                (cell.best.startNanos() - 1) / Layer.HOUR_NANOS, _ -> new Totals())
                        .add(cell.totals);
            }
            Totals.write(hours, out);
        }
        return out.toByteArray();
    }
}
