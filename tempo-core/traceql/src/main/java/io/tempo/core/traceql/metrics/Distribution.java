package io.tempo.core.traceql.metrics;

import java.util.List;

/** The values behind a series of quantiles. Its sketches are merged only on demand. Immutable. */
public final class Distribution {

    private final List<byte[]> sketches;
    private final int scale;
    private final double unit;

    Distribution(List<byte[]> sketches, int scale, double unit) {
        this.sketches = sketches;
        this.scale = scale;
        this.unit = unit;
    }

    /** A quantile from 0 to 1, in the unit of the series; 0 if there are no values. */
    public double quantile(double quantile) {
        QuantileSketch.Writer writer = new QuantileSketch.Writer();
        byte[] all = {};
        for (byte[] sketch : sketches) {
            all = writer.merge(all, 0, sketch, 0);
        }
        long rest = QuantileSketch.rank(quantile, total(all));
        QuantileSketch.Reader in = new QuantileSketch.Reader(all);
        while (in.next() && in.count < rest) {
            rest -= in.count;
        }
        return SketchKeys.value(in.key, scale) / unit;
    }

    private static long total(byte[] sketch) {
        long total = 0;
        for (QuantileSketch.Reader in = new QuantileSketch.Reader(sketch); in.next(); ) {
            total += in.count;
        }
        return total;
    }
}
