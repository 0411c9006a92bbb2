package io.tempo.core.index.search;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.BitSet;

/**
 * Says for which row groups the content of an index file is complete. Each component is a set of
 * row groups.
 *
 * @param fields the row groups of which the summary has all fields
 * @param tags the row groups of {@code fields} in which each trace, resource and scope has spans,
 *     so that the summary has exactly the tags that a scan finds
 * @param values the row groups of which the value index has all values of attributes and text
 *     intrinsics
 * @param traceIds the row groups of which the value index has the trace ids
 * @param striped the row groups whose value hashes name stripes
 */
record IndexCompleteness(
        BitSet fields, BitSet tags, BitSet values, BitSet traceIds, BitSet striped) {
    IndexCompleteness() {
        this(new BitSet(), new BitSet(), new BitSet(), new BitSet(), new BitSet());
    }

    /**
     * Adds the coverage of another file, whose row groups are numbered from {@code firstRowGroup}
     * here.
     */
    void addAll(IndexCompleteness other, int firstRowGroup) {
        RowGroupSets.addAll(fields, other.fields, firstRowGroup);
        RowGroupSets.addAll(tags, other.tags, firstRowGroup);
        RowGroupSets.addAll(values, other.values, firstRowGroup);
        RowGroupSets.addAll(traceIds, other.traceIds, firstRowGroup);
        RowGroupSets.addAll(striped, other.striped, firstRowGroup);
    }

    void write(PageOutput out) {
        out.writeBits(fields);
        out.writeBits(tags);
        out.writeBits(values);
        out.writeBits(traceIds);
        out.writeBits(striped);
    }

    static IndexCompleteness read(PageInput in) throws IOException {
        return new IndexCompleteness(
                in.readBits(), in.readBits(), in.readBits(), in.readBits(), in.readBits());
    }
}
