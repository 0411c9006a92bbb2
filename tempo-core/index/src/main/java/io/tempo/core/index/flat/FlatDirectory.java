package io.tempo.core.index.flat;

import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.IndexPage;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The page locations of a row group's flat table. Immutable.
 *
 * @param resources the number of distinct resources
 * @param chunkRows the number of rows in each chunk
 * @param columns for each column name, the dictionary page followed by one page per chunk; no pages
 *     if the column was omitted
 * @param isComplete whether {@code columns} names every attribute of the row group
 */
record FlatDirectory(
        int resources,
        List<Integer> chunkRows,
        Map<String, List<IndexPage>> columns,
        boolean isComplete)
        implements Cacheable {

    static final int MAX_CHUNK_ROWS = 1 << 15;

    private static final int COLUMN_BYTES = 200;
    private static final int PAGE_BYTES = 40;

    /** Whether a column is either stored or known to have no values. */
    boolean covers(String name) {
        return columns.containsKey(name)
                ? !columns.get(name).isEmpty()
                : isComplete && !FlatColumns.OF_PARENTS.contains(name);
    }

    /** Whether a column is stored. */
    boolean has(String name) {
        return !columns.getOrDefault(name, List.of()).isEmpty();
    }

    Optional<IndexPage> dictionary(String name) {
        return page(name, 0);
    }

    /** Returns a column's page for a chunk; empty if all its numbers are 0. */
    Optional<IndexPage> numbers(String name, int chunk) {
        return columns.containsKey(name)
                ? page(FlatColumns.pagesOf(name), 1 + chunk)
                : Optional.empty();
    }

    private Optional<IndexPage> page(String name, int number) {
        List<IndexPage> pages = columns.getOrDefault(name, List.of());
        return number < pages.size() && pages.get(number).length() > 0
                ? Optional.of(pages.get(number))
                : Optional.empty();
    }

    byte[] encode() {
        PageOutput out = new PageOutput();
        out.writeVarint(resources);
        out.writeVarint(chunkRows.size());
        chunkRows.forEach(out::writeVarint);
        out.writeVarint(columns.size());
        long end = 0;
        for (Map.Entry<String, List<IndexPage>> column : columns.entrySet()) {
            out.writeText(column.getKey());
            out.writeVarint(column.getValue().size());
            for (IndexPage page : column.getValue()) {
                page.write(out, end);
                end = page.end();
            }
        }
        out.writeVarint(isComplete ? 1 : 0);
        return out.toByteArray();
    }

    static FlatDirectory decode(ByteBuffer page, long fileBytes) throws IOException {
        PageInput in = new PageInput(page);
        int resources = in.readVarint(DistinctResources.MAX);
        List<Integer> chunkRows = new ArrayList<>();
        for (int left = in.readCount(); left > 0; left--) {
            chunkRows.add(in.readVarint(MAX_CHUNK_ROWS));
        }
        if (chunkRows.contains(0)) {
            throw new IOException("a flat table chunk has no rows");
        }
        Map<String, List<IndexPage>> columns = new HashMap<>();
        long end = 0;
        for (int left = in.readCount(); left > 0; left--) {
            List<IndexPage> pages = new ArrayList<>();
            columns.put(in.readText(), pages);
            for (int count = in.readCount(); count > 0; count--) {
                pages.add(IndexPage.read(in, end, fileBytes));
                end = pages.getLast().end();
            }
        }
        return new FlatDirectory(resources, chunkRows, columns, in.readVarint(1) == 1);
    }

    @Override
    public long memoryBytes() {
        return columns.values().stream()
                .mapToLong(pages -> COLUMN_BYTES + (long) PAGE_BYTES * pages.size())
                .sum();
    }
}
