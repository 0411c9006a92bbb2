package io.tempo.core.index.search;

import io.tempo.core.block.BlockReader;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.search.Summary.ValuesPage;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The part of an index with the summary and the value index. They are made together, since both
 * come from the same columns.
 */
public final class ValuesPart implements IndexPart {
    private static final long MAX_READ_BYTES = 4 << 20;

    /**
     * A row group with fewer spans has no stripes. Reading it whole is as quick as reading a
     * stripe, which takes one more round of requests.
     */
    private static final int MIN_STRIPED_SPANS = 200_000;

    @Override
    public Builder builder(BlockReader block, long memoryBytes) {
        return new ValuesBuilder(block, memoryBytes, MIN_STRIPED_SPANS);
    }

    @Override
    public void merge(List<IndexFile> blocks, IndexWriter out, long memoryBytes)
            throws IOException {
        write(blocks, out, memoryBytes);
    }

    @Override
    public void mergeGroup(
            List<IndexFile> blocks, IndexWriter out, long memoryBytes, long spareBytes)
            throws IOException {
        write(blocks, out, memoryBytes).write(out);
    }

    private static UnlistedValues write(List<IndexFile> blocks, IndexWriter out, long memoryBytes)
            throws IOException {
        int rowGroups = blocks.stream().mapToInt(IndexFile::rowGroups).sum();
        // A day file needs no limit on the bytes of values, since those of each block are limited
        // already.
        SummaryBuilder day = new SummaryBuilder(rowGroups, Long.MAX_VALUE / 8, memoryBytes / 2);
        long readBytes = Math.min(MAX_READ_BYTES, memoryBytes / 3 / Math.max(1, blocks.size()));
        List<ValueHashRun> runs = new ArrayList<>();
        long valueHashes = 0;
        int first = 0;
        for (IndexFile block : blocks) {
            Summary summary =
                    block.decode(Summary.PART, 0, page -> Summary.decode(page, block.rowGroups()));
            day.coverage().addAll(summary.coverage(), first);
            addFields(block, summary, day, first);
            runs.add(ValueHashRun.of(block, first, readBytes));
            valueHashes += summary.valueHashes();
            first += block.rowGroups();
        }
        ValueHashSet.write(runs, valueHashes, out);
        day.write(out, valueHashes);
        return day.lostValues();
    }

    private static void addFields(IndexFile block, Summary summary, SummaryBuilder day, int first)
            throws IOException {
        int added = 0;
        for (int number = 0; number < block.pageCount(Summary.VALUES_PART); number++) {
            ValuesPage page =
                    block.decode(
                            Summary.VALUES_PART,
                            number,
                            bytes -> ValuesPage.decode(bytes, block.rowGroups()));
            for (var values : page.fields().entrySet()) {
                Summary.Field field = summary.fields().get(values.getKey());
                if (field != null) {
                    day.add(values.getKey(), field.presence(), values.getValue(), first);
                    added++;
                }
            }
        }
        if (added != summary.fields().size()) {
            throw block.damaged(
                    Summary.PART, 0, "the summary and the value lists have different fields");
        }
    }
}
