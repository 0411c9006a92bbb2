package io.tempo.core.server;

import java.util.ArrayList;
import java.util.List;

/** Rows with aligned columns, for status pages that are plain text. Not thread-safe. */
public final class TextTable {

    private final List<Object[]> rows = new ArrayList<>();

    /** A table with these column headings. */
    public TextTable(Object... heads) {
        rows.add(heads);
    }

    /**
     * Adds a row.
     *
     * @param cells one for each column
     */
    public TextTable row(Object... cells) {
        rows.add(cells);
        return this;
    }

    /** The rows, a line each. */
    @Override
    public String toString() {
        int[] widths = new int[rows.getFirst().length];
        for (Object[] row : rows) {
            for (int c = 0; c < widths.length; c++) {
                widths[c] = Math.max(widths[c], row[c].toString().length());
            }
        }
        StringBuilder out = new StringBuilder();
        for (Object[] row : rows) {
            StringBuilder line = new StringBuilder();
            for (int c = 0; c < widths.length; c++) {
                String cell = row[c].toString();
                line.append(cell).repeat(' ', widths[c] - cell.length() + 2);
            }
            out.append(line.toString().stripTrailing()).append('\n');
        }
        return out.toString();
    }
}
