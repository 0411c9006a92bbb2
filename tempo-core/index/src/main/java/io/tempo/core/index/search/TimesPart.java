package io.tempo.core.index.search;

import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;

import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The part of an index with the {@link RowGroupTimes} of each row group. It has one page, which
 * lies next to the head.
 */
public final class TimesPart implements IndexPart {
    private static final String NAME = "times.1";

    /** The page, decoded. */
    record Times(List<RowGroupTimes> rowGroups) implements Cacheable {
        @Override
        public long memoryBytes() {
            return rowGroups.stream()
                    .mapToLong(t -> 48 + t.traces().memoryBytes() + t.spanStarts().memoryBytes())
                    .sum();
        }
    }

    /** The times of all row groups of a file. */
    static List<RowGroupTimes> of(IndexFile file) throws IOException {
        return file.decoded(NAME, 0, Times.class, page -> decode(page, file)).rowGroups;
    }

    /**
     * Returns closed ranges of unix seconds that cover the starts of the spans of a file's member.
     *
     * @throws IOException if the file is missing or damaged
     */
    public static RangeSet<Long> spanSecondsOf(IndexFile file, IndexFile.Member member)
            throws IOException {
        RangeSet<Long> seconds = TreeRangeSet.create();
        of(file).subList(member.firstRowGroup(), member.endRowGroup())
                .forEach(times -> times.spanStarts().addSecondsTo(seconds));
        return seconds;
    }

    private static Times decode(ByteBuffer page, IndexFile file) throws IOException {
        PageInput in = new PageInput(page);
        List<RowGroupTimes> times = new ArrayList<>();
        while (times.size() < file.rowGroups()) {
            times.add(RowGroupTimes.read(in));
        }
        return new Times(times);
    }

    @Override
    public Builder builder(BlockReader block, long memoryBytes) {
        PageOutput page = new PageOutput();
        return new Builder() {
            @Override
            public boolean seesLogRecords() {
                return true;
            }

            @Override
            public void add(int rowGroup, TraceTable table) {
                RowGroupTimes.of(table).write(page);
            }

            @Override
            public void write(IndexWriter out) {
                out.headPage(NAME, page.toByteArray());
            }
        };
    }

    @Override
    public void merge(List<IndexFile> blocks, IndexWriter out, long memoryBytes)
            throws IOException {
        PageOutput page = new PageOutput();
        for (IndexFile block : blocks) {
            for (RowGroupTimes times : block.decode(NAME, 0, p -> decode(p, block)).rowGroups) {
                times.write(page);
            }
        }
        out.headPage(NAME, page.toByteArray());
    }
}
