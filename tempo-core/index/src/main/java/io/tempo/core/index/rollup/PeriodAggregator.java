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
 * Collects an exemplar candidate and duration totals for each group of a tier and each time period.
 * Periods grow as needed to limit the number of cells, up to 15 minutes. Costs one hash lookup per
 * span. Not thread-safe.
 */
final class PeriodAggregator {

    private static final int CELL_BYTES = 200;

    /** The possible period lengths. Each divides the next, so that cells can be merged. */
    private static final List<Integer> SECONDS = List.of(5, 15, 60, 300, 900);

    /** Longer periods, used if the candidates exceed the rollup's size budget. */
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
        private final DurationTotals totals = new DurationTotals();
        private long priority;
        private ExemplarCandidate best;
        private Cell next;

        private Cell(int group, long key) {
            this.group = group;
            this.key = key;
        }

        /**
         * Whether a span is a better exemplar than the current one. In a tie, the span stored first
         * wins.
         */
        boolean isBeatenBy(long itsPriority, long startNanos) {
            int order = best == null ? -1 : Long.compareUnsigned(itsPriority, priority);
            return order < 0 || (order == 0 && startNanos < best.startNanos());
        }

        void setBest(ExemplarCandidate candidate) {
            best = candidate;
            priority = candidate.priority();
        }
    }

    /**
     * Creates an empty collector.
     *
     * @param maxShortCells the number of cells at which periods are lengthened
     */
    PeriodAggregator(long memoryBytes, long maxShortCells) {
        this.maxCells = memoryBytes / CELL_BYTES;
        this.maxShortCells = Math.min(maxShortCells, maxCells);
    }

    /** Whether the memory limit is exceeded, in which case the content is incomplete. */
    boolean isFull() {
        return cells.size() > maxCells;
    }

    /** Adds a span to the totals of its cell, and returns the cell. */
    Cell add(int group, long startNanos, long durationNanos) {
        while (cells.size() >= maxShortCells && seconds < SECONDS.getLast()) {
            seconds = SECONDS.get(SECONDS.indexOf(seconds) + 1);
            replace(UnaryOperator.identity());
        }
        Cell cell = cell(group, startNanos);
        cell.totals.add(durationNanos);
        return cell;
    }

    /**
     * Applies {@code change} to each cell's candidate, and merges the cells that then share a group
     * and period.
     */
    void replace(UnaryOperator<ExemplarCandidate> change) {
        List<Cell> before = cells;
        cells = new ArrayList<>();
        table = new Cell[table.length];
        for (Cell old : before) {
            ExemplarCandidate span = change.apply(old.best);
            Cell cell = cell(span.group(), span.startNanos());
            cell.totals.add(old.totals);
            if (cell.best == null || ExemplarCandidate.BEST_FIRST.compare(span, cell.best) < 0) {
                cell.setBest(span);
            }
        }
    }

    private Cell cell(int group, long startNanos) {
        long key = (startNanos - 1) / (seconds * RollupLayer.SECOND_NANOS);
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

    /** Encodes the period length in seconds, followed by the candidates. */
    byte[] exemplars() {
        return encode(seconds, cells.stream().map(cell -> cell.best).toList());
    }

    /**
     * Like {@link #exemplars}, with the shortest of {@link #LONG_SECONDS} whose page fits into
     * {@code maxBytes}; empty if none does.
     */
    Optional<byte[]> fewerExemplars(long maxBytes) {
        return LONG_SECONDS.stream()
                .map(length -> encode(length, bestOfPeriods(length * RollupLayer.SECOND_NANOS)))
                .filter(page -> page.length <= maxBytes)
                .findFirst();
    }

    private List<ExemplarCandidate> bestOfPeriods(long nanos) {
        record Key(int group, long period) {}
        Map<Key, ExemplarCandidate> best = new LinkedHashMap<>();
        for (Cell cell : cells) {
            best.merge(
                    new Key(cell.group, (cell.best.startNanos() - 1) / nanos),
                    cell.best,
                    BinaryOperator.minBy(ExemplarCandidate.BEST_FIRST));
        }
        return List.copyOf(best.values());
    }

    private static byte[] encode(int seconds, List<ExemplarCandidate> candidates) {
        PageOutput out = new PageOutput();
        out.writeVarint(seconds);
        ExemplarCandidate.encode(candidates, out);
        return out.toByteArray();
    }

    /** Encodes, for each group, the number of hours and then each hour with its totals. */
    byte[] totals() {
        cells.sort(Comparator.comparingInt(cell -> cell.group));
        PageOutput out = new PageOutput();
        for (int i = 0; i < cells.size(); ) {
            Map<Long, DurationTotals> hours = new TreeMap<>();
            for (int group = cells.get(i).group;
                    i < cells.size() && cells.get(i).group == group;
                    i++) {
                Cell cell = cells.get(i);
                hours.computeIfAbsent(
                                (cell.best.startNanos() - 1) / RollupLayer.HOUR_NANOS,
                                _ -> new DurationTotals())
                        .add(cell.totals);
            }
            DurationTotals.write(hours, out);
        }
        return out.toByteArray();
    }
}
