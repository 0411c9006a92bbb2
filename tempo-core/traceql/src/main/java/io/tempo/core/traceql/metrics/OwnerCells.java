package io.tempo.core.traceql.metrics;

/**
 * The cells in which owners with several spans, such as resources, are counted. Those of owner
 * {@code o} are at {@code start[o]} up to {@code start[o + 1]}.
 *
 * @param start one more than there are owners
 * @param cells as {@link ComparedSpans#cells}
 * @param weights the weight of each entry
 */
record OwnerCells(int[] start, int[] cells, double[] weights) implements SpanCellMapping {

    /**
     * Sorts spans by their owners, and merges the spans of one owner in one cell into one entry.
     *
     * @param cellCount more than each of {@link ComparedSpans#cells}
     * @param owners the owner of each span of the table
     */
    static OwnerCells of(ComparedSpans spans, int cellCount, int[] owners, int ownerCount) {
        int[] next = new int[ownerCount + 2];
        for (int i = 0; i < spans.count; i++) {
            next[owners[spans.spans[i]] + 2]++;
        }
        for (int owner = 2; owner < next.length; owner++) {
            next[owner] += next[owner - 1];
        }
        int[] cells = new int[spans.count];
        double[] weights = new double[spans.count];
        for (int i = 0; i < spans.count; i++) {
            int place = next[owners[spans.spans[i]] + 1]++;
            cells[place] = spans.cells[i];
            weights[place] = spans.weights[i];
        }
        joinEqualCells(next, ownerCount, cells, weights, new int[cellCount]);
        return new OwnerCells(next, cells, weights);
    }

    /**
     * Leaves one place for all of an owner with the same cell, and moves places together.
     *
     * @param start as in {@link OwnerCells}
     * @param lastPlace room for the last place with each cell
     */
    private static void joinEqualCells(
            int[] start, int ownerCount, int[] cells, double[] weights, int[] lastPlace) {
        int used = 0;
        int place = 0;
        for (int owner = 0; owner < ownerCount; owner++) {
            int first = used;
            for (int end = start[owner + 1]; place < end; place++) {
                int cell = cells[place];
                double weight = weights[place];
                int same = lastPlace[cell];
                if (same >= first && same < used && cells[same] == cell) {
                    weights[same] += weight;
                } else {
                    lastPlace[cell] = used;
                    cells[used] = cell;
                    weights[used++] = weight;
                }
            }
            start[owner] = first;
        }
        start[ownerCount] = used;
    }

    @Override
    public int listCounting(int[] owners, int from, int to, int[] rows) {
        int count = 0;
        for (int row = from; row < to; row++) {
            rows[count] = row;
            count += start[owners[row]] == start[owners[row] + 1] ? 0 : 1;
        }
        return count;
    }

    @Override
    public void addTo(double[] to, int owner) {
        for (int place = start[owner]; place < start[owner + 1]; place++) {
            to[cells[place]] += weights[place];
        }
    }

    @Override
    public void addTo(DenseValueCounts to, int[] owners, int[] rows, int[] keys, int count) {
        double[] counts = to.counts();
        for (int i = 0; i < count; i++) {
            int first = keys[i] * to.width();
            int owner = owners[rows[i]];
            for (int place = start[owner]; place < start[owner + 1]; place++) {
                counts[first + cells[place]] += weights[place];
            }
        }
    }

    @Override
    public void addTo(double[] frequency, int value, int intervals, int owner) {
        for (int place = start[owner]; place < start[owner + 1]; place++) {
            frequency[value + (cells[place] < intervals ? 0 : 1)] += weights[place];
        }
    }
}
