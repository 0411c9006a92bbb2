package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;

/**
 * A number of requests or calls.
 *
 * @param estimated the part of the value that is not certain
 */
public record Count(double value, double estimated) {
    public static final Count NONE = new Count(0, 0);

    public static Count of(double value, boolean isExact) {
        return new Count(value, isExact ? 0 : value);
    }

    public Count plus(Count other) {
        return new Count(value + other.value, estimated + other.estimated);
    }

    /** The same value, as an estimate. */
    public Count marked() {
        return new Count(value, Math.max(1, estimated));
    }

    public boolean isEstimate() {
        return estimated >= 0.5;
    }

    /** The value, without the digits that are less than a hundredth of its estimated part. */
    public long rounded() {
        long unit =
                estimated < 100
                        ? 1
                        : Math.round(Math.pow(10, Math.floor(Math.log10(estimated)) - 1));
        return Math.round(value / (double) unit) * unit;
    }

    void write(PageOutput out) {
        out.writeDouble(value);
        out.writeDouble(estimated);
    }

    static Count read(PageInput in) throws IOException {
        return new Count(in.readDouble(), in.readDouble());
    }
}
