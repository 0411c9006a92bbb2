package io.tempo.core.index.search;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.BitSet;

/**
 * What a file knows of a field, as sets of row groups. The others are subsets of the first.
 *
 * @param present have the field
 * @param unlisted the summary does not list their values
 * @param unhashed the needles do not have their values
 * @param text have strings in it
 * @param encoded have maps, bytes or mixed arrays in it, which only regular expressions match
 */
record FieldPresence(
        BitSet present, BitSet unlisted, BitSet unhashed, BitSet text, BitSet encoded) {
    FieldPresence() {
        this(new BitSet(), new BitSet(), new BitSet(), new BitSet(), new BitSet());
    }

    /** Adds those of another file, whose row groups begin at a number. */
    void addAll(FieldPresence other, int firstRowGroup) {
        RowGroups.addAll(present, other.present, firstRowGroup);
        RowGroups.addAll(unlisted, other.unlisted, firstRowGroup);
        RowGroups.addAll(unhashed, other.unhashed, firstRowGroup);
        RowGroups.addAll(text, other.text, firstRowGroup);
        RowGroups.addAll(encoded, other.encoded, firstRowGroup);
    }

    /** With the name of the field, and its entry in a map. */
    static long memoryBytes(String name, int rowGroups) {
        return 448 + 2L * name.length() + 5L * rowGroups / Byte.SIZE;
    }

    void write(PageOutput out) {
        out.writeBits(present);
        out.writeBits(unlisted);
        out.writeBits(unhashed);
        out.writeBits(text);
        out.writeBits(encoded);
    }

    static FieldPresence read(PageInput in) throws IOException {
        return new FieldPresence(
                in.readBits(), in.readBits(), in.readBits(), in.readBits(), in.readBits());
    }
}
