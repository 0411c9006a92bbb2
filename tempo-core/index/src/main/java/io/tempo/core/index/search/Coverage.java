package io.tempo.core.index.search;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.BitSet;

/**
 * For which row groups a file has what.
 *
 * @param fields the summary has all their fields
 * @param tags and each of their traces, resources and scopes has spans, so that it has exactly the
 *     tags that a scan finds
 * @param values the needles have all values of all their attributes and text intrinsics
 * @param traceIds the needles have their trace ids
 * @param striped their needles name stripes
 */
record Coverage(BitSet fields, BitSet tags, BitSet values, BitSet traceIds, BitSet striped) {
    Coverage() {
        this(new BitSet(), new BitSet(), new BitSet(), new BitSet(), new BitSet());
    }

    /** Adds those of another file, whose row groups begin at a number. */
    void addAll(Coverage other, int firstRowGroup) {
        RowGroups.addAll(fields, other.fields, firstRowGroup);
        RowGroups.addAll(tags, other.tags, firstRowGroup);
        RowGroups.addAll(values, other.values, firstRowGroup);
        RowGroups.addAll(traceIds, other.traceIds, firstRowGroup);
        RowGroups.addAll(striped, other.striped, firstRowGroup);
    }

    void write(PageOutput out) {
        out.writeBits(fields);
        out.writeBits(tags);
        out.writeBits(values);
        out.writeBits(traceIds);
        out.writeBits(striped);
    }

    static Coverage read(PageInput in) throws IOException {
        return new Coverage(
                in.readBits(), in.readBits(), in.readBits(), in.readBits(), in.readBits());
    }
}
