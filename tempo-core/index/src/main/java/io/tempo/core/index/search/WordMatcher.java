package io.tempo.core.index.search;

import io.tempo.core.index.file.IndexFile;
import io.tempo.core.model.ValueType;
import io.tempo.core.traceql.SearchWords;

import java.io.IOException;
import java.util.BitSet;
import java.util.stream.IntStream;

/**
 * Finds the row groups that may have all words of {@code words("…")}. A word may be any substring
 * of a text, so the value index does not help: a row group can be excluded only if the summary
 * lists all its texts.
 */
final class WordMatcher {
    /**
     * If the pages of listed values have more stored bytes, they are not read, and no row group is
     * excluded.
     */
    private static final long MAX_BYTES = 1 << 20;

    private WordMatcher() {}

    /** The given row groups that may have the words; a new set. */
    static BitSet matching(IndexFile file, SearchWords words, BitSet among) throws IOException {
        Summary summary = Summary.of(file);
        BitSet listed = RowGroupSets.both(among, summary.coverage().fields());
        for (Summary.Field field : summary.fields().values()) {
            listed.andNot(RowGroupSets.both(field.presence().unlisted(), field.presence().text()));
            listed.andNot(field.presence().encoded());
        }
        int pages = file.pageCount(Summary.VALUES_PART);
        long bytes =
                IntStream.range(0, pages)
                        .mapToLong(page -> file.pageBytes(Summary.VALUES_PART, page))
                        .sum();
        BitSet kept = RowGroupSets.copy(among);
        if (listed.isEmpty() || bytes > MAX_BYTES) {
            return kept;
        }
        file.prefetch(Summary.VALUES_PART, 0, pages);
        long[] found = new long[file.rowGroups()];
        for (var field : summary.fields().entrySet()) {
            if (!FieldNames.isDuration(field.getKey())) {
                add(found, field.getValue().presence().unlisted(), words.numbers());
                summary.values(file, field.getKey())
                        .values()
                        .forEach((value, rowGroups) -> add(found, rowGroups, in(value, words)));
            }
        }
        listed.stream()
                .filter(rowGroup -> (found[rowGroup] | words.ofFailure()) != words.all())
                .forEach(kept::clear);
        return kept;
    }

    private static long in(ScalarValue value, SearchWords words) {
        return switch (value.type()) {
            case ValueType.STRING ->
                    words.inText(value.text().toByteArray(), 0, value.text().size());
            case ValueType.INT -> words.equalTo(value.bits());
            case ValueType.DOUBLE -> words.equalTo(value.number());
            default -> 0;
        };
    }

    private static void add(long[] found, BitSet rowGroups, long words) {
        if (words != 0) {
            rowGroups.stream().forEach(rowGroup -> found[rowGroup] |= words);
        }
    }
}
