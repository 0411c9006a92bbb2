package io.tempo.core.columns;

/**
 * The lengths of the large arrays of a {@link SpanColumnsBuilder}: their used or planned capacity.
 *
 * @param attributes the attributes of all spans together
 * @param strings distinct ones
 * @param stringBytes the total size of the strings
 */
public record ColumnSizes(int spans, int attributes, int strings, int stringBytes) {

    /** Room for a small trace. Thousands of quiet tenants each hold a builder of this size. */
    public static final ColumnSizes SMALL = new ColumnSizes(16, 128, 64, 1024);

    static final long SPAN_BYTES = 86;
    static final long ATTRIBUTE_BYTES = 13;

    /** The overhead per string: an offset, and two to four slots of the hash table. */
    private static final long STRING_BYTES = 28;

    /** Approximate heap bytes of arrays of these lengths. */
    public long memoryBytes() {
        return SPAN_BYTES * spans
                + ATTRIBUTE_BYTES * attributes
                + STRING_BYTES * strings
                + stringBytes;
    }

    /**
     * Scales all lengths by one factor, so that the arrays take about {@code bytes} of heap; no
     * length is below {@link #SMALL}.
     */
    public ColumnSizes scaledTo(long bytes) {
        double factor = (double) bytes / Math.max(1, memoryBytes());
        return new ColumnSizes(
                scaled(spans, factor, SMALL.spans),
                scaled(attributes, factor, SMALL.attributes),
                scaled(strings, factor, SMALL.strings),
                scaled(stringBytes, factor, SMALL.stringBytes));
    }

    private static int scaled(int length, double factor, int least) {
        // Far from where doubling an array overflows.
        return Math.clamp((long) (length * factor), least, 1 << 28);
    }
}
