package io.tempo.core.index.search;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.BitSet;

/**
 * An index file's information about one field, as sets of row groups. All other sets are subsets of
 * {@code present}.
 *
 * @param present the row groups that have the field
 * @param unlisted the row groups whose values of the field the summary does not list
 * @param unhashed the row groups whose values of the field are not in the value index
 * @param text the row groups in which the field has strings
 * @param encoded the row groups in which the field has maps, bytes or mixed arrays, which only
 *     regular expressions match
 */
record FieldPresence(
        BitSet present, BitSet unlisted, BitSet unhashed, BitSet text, BitSet encoded) {
    FieldPresence() {
        this(new BitSet(), new BitSet(), new BitSet(), new BitSet(), new BitSet());
    }

    /**
     * Adds the sets of another file, whose row groups are numbered from {@code firstRowGroup} here.
     */
    void addAll(FieldPresence other, int firstRowGroup) {
        RowGroupSets.addAll(present, other.present, firstRowGroup);
        RowGroupSets.addAll(unlisted, other.unlisted, firstRowGroup);
        RowGroupSets.addAll(unhashed, other.unhashed, firstRowGroup);
        RowGroupSets.addAll(text, other.text, firstRowGroup);
        RowGroupSets.addAll(encoded, other.encoded, firstRowGroup);
    }

    /**
     * The estimated heap bytes of one instance, including the field's name and its entry in a map.
     */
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
