package io.tempo.core.index.search;

import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The values that the summaries of a group's blocks list, but the group's summary has no room for.
 * Queries look them up in the blocks' own indexes before they scan. Immutable.
 *
 * @param allFields whether the group lists no fields at all
 * @param fields by name, the row groups whose own index lists the values
 */
record UnlistedValues(boolean allFields, Map<String, BitSet> fields) implements Cacheable {
    private static final String PART = "lost-values.1";

    static UnlistedValues of(IndexFile file) throws IOException {
        return file.pageCount(PART) == 0
                ? new UnlistedValues(false, Map.of())
                : file.decoded(PART, 0, UnlistedValues.class, UnlistedValues::decode);
    }

    /** The given row groups whose own index has more about one of some fields. */
    BitSet among(BitSet rowGroups, List<String> names) {
        BitSet lost = allFields ? RowGroupSets.copy(rowGroups) : new BitSet();
        names.stream().filter(fields::containsKey).map(fields::get).forEach(lost::or);
        lost.and(rowGroups);
        return lost;
    }

    /** Writes the page, unless nothing was lost. */
    void write(IndexWriter writer) {
        if (allFields || !fields.isEmpty()) {
            PageOutput out = new PageOutput();
            out.writeVarint(allFields ? 1 : 0);
            fields.forEach((name, rowGroups) -> {
                out.writeText(name);
                out.writeBits(rowGroups);
            });
            writer.headPage(PART, out.toByteArray());
        }
    }

    private static UnlistedValues decode(ByteBuffer page) throws IOException {
        PageInput in = new PageInput(page);
        boolean allFields = in.readVarint(1) == 1;
        Map<String, BitSet> fields = new HashMap<>();
        while (in.remaining() > 0) {
            fields.put(in.readText(), in.readBits());
        }
        return new UnlistedValues(allFields, fields);
    }

    @Override
    public long memoryBytes() {
        return fields.entrySet().stream()
                .mapToLong(each -> FieldPresence.memoryBytes(each.getKey(), each.getValue().size()))
                .sum();
    }
}
