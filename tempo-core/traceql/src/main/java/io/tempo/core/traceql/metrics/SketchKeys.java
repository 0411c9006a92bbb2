package io.tempo.core.traceql.metrics;

/**
 * The buckets of a quantile sketch. Each power of two is divided into 2<sup>scale</sup> buckets of
 * equal width, so that the key of a value is the leading bits of its {@code double}, and the error
 * is relative to the value (Masson, Rim, Lee: DDSketch, VLDB 2019). A bucket includes its bound
 * that is farther from zero. Keys have the order of their values; zero has the key 0.
 */
public final class SketchKeys {

    /** The finest scale, at which buckets are at most 0.8% wide. */
    static final int FINEST_SCALE = 7;

    /** The coarsest scale whose error stays below 1%. */
    static final int ACCURATE_SCALE = 6;

    private static final int MANTISSA_BITS = 52;

    private SketchKeys() {}

    /** The key of a value that is not NaN, at {@link #FINEST_SCALE}. */
    public static int of(double value) {
        long bits = Double.doubleToRawLongBits(value);
        int magnitude = (int) (((bits & Long.MAX_VALUE) - 1) >> (MANTISSA_BITS - FINEST_SCALE)) + 1;
        return bits < 0 ? -magnitude : magnitude;
    }

    /** The bound that a bucket at {@link #FINEST_SCALE} includes. */
    public static double bound(int key) {
        long bits = (long) Math.abs(key) << (MANTISSA_BITS - FINEST_SCALE);
        return Math.copySign(Double.longBitsToDouble(bits), key);
    }

    /** The key of positive infinity, which is the largest. */
    static int max(int scale) {
        return coarser(of(Double.POSITIVE_INFINITY), FINEST_SCALE - scale);
    }

    /** The key of the same values at a scale that is lower by some steps. */
    static int coarser(int key, int steps) {
        int magnitude = ((Math.abs(key) - 1) >> steps) + 1;
        return key < 0 ? -magnitude : magnitude;
    }

    /** The largest relative error of {@link #value}. */
    static double error(int scale) {
        return scale == FINEST_SCALE ? 1.0 / (1 << scale) : 1.0 / ((2 << scale) + 1);
    }

    /** The value that stands for all values of a bucket at {@link #FINEST_SCALE}. */
    public static double value(int key) {
        return value(key, FINEST_SCALE);
    }

    /** The value that stands for all values of a bucket. */
    static double value(int key, int scale) {
        if (key <= 0) {
            return key == 0 ? 0 : -value(-key, scale);
        }
        double low = Double.longBitsToDouble((key - 1L) << (MANTISSA_BITS - scale));
        double high = Double.longBitsToDouble((long) key << (MANTISSA_BITS - scale));
        if (Double.isInfinite(high)) {
            return high;
        }
        // The harmonic mean has the same relative distance from both bounds.
        return scale == FINEST_SCALE ? roundest(low, high) : low / (0.5 + 0.5 * (low / high));
    }

    /** The number of a bucket with the fewest digits, so that 540 ms and 200 come back exactly. */
    private static double roundest(double low, double high) {
        int leading = (int) Math.floor(Math.log10(high));
        for (int digit = leading; digit > leading - 4; digit--) {
            double power = Math.pow(10, Math.abs(digit));
            double round =
                    digit < 0 ? Math.floor(high * power) / power : Math.floor(high / power) * power;
            if (round > low && round <= high) {
                return round;
            }
        }
        return high;
    }
}
