package io.tempo.cost;

import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.parquet.RangeReader;
import io.tempo.simulation.Intercepts;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Two changes to the product that leave its results right, and that the budgets must catch. */
public final class Regressions {

    /** With the array's header. */
    static final int EXTRA_BYTES_PER_SPAN = 128;

    private static final int ARRAY_HEADER_BYTES = 16;

    private static volatile boolean enabled;

    @SuppressWarnings("unused") // keeps the compiler from removing the allocation
    private static volatile byte[] garbage;

    private Regressions() {}

    static void enable() {
        enabled = true;
    }

    /** Reads each range of a Parquet file twice. */
    @Intercepts(value = "io.tempo.core.parquet.RangeReader", in = "io.tempo.core.parquet.Fetcher")
    public static ByteBuffer read(RangeReader reader, long offset, int length) throws IOException {
        if (enabled) {
            reader.read(offset, length);
        }
        return reader.read(offset, length);
    }

    /** Allocates an array for each span that the live-store decodes into columns. */
    @Intercepts(value = "io.tempo.core.otlp.OtlpColumnAppender", in = "io.tempo.livestore.Segment")
    public static int append(OtlpColumnAppender appender, int span) {
        if (enabled) {
            garbage = new byte[EXTRA_BYTES_PER_SPAN - ARRAY_HEADER_BYTES];
        }
        return appender.append(span);
    }
}
