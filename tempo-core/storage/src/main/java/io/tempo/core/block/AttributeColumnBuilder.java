package io.tempo.core.block;

import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.parquet.LeafData;

/** Collects the values of one attribute key as a column. */
final class AttributeColumnBuilder extends AttributeCollector {

    final byte[] types;
    private final long[] values;
    private boolean any;

    AttributeColumnBuilder(int owners) {
        types = new byte[owners];
        values = new long[owners];
    }

    @Override
    void set(int owner, byte type, long value) {
        types[owner] = type;
        values[owner] = value;
        any = true;
    }

    @Override
    boolean isEmpty() {
        return !any;
    }

    @Override
    void setScalars(LeafData data, int present) {
        copyScalars(data, types, values);
        any = true;
        byte type = types[0];
        byte[] definition = data.definition();
        // From the end, values move to their owners, until the rest is in place.
        int unmoved = data.valueCount();
        for (int owner = types.length - 1; owner >= unmoved; owner--) {
            int mask = (present - 1 - definition[owner]) >> 31; // all bits if present
            unmoved += mask;
            values[owner] = values[unmoved] & mask;
            types[owner] = (byte) (type & mask); // NIL is 0
        }
    }

    /** The column; null if no owner has a value. */
    AttributeColumn build() {
        return any ? new AttributeColumn(types, values, strings(), elements()) : null;
    }
}
