package io.tempo.querier.diagnosis;

import java.util.Collection;

/**
 * A number of requests or calls.
 *
 * @param estimated the part of the value that comes from a sample
 */
public record Count(double value, double estimated) {

    public static final Count NONE = new Count(0, 0);

    public static Count of(double value, boolean isExact) {
        return new Count(value, isExact ? 0 : value);
    }

    static Count of(Collection<ErrorGroup.Occurrence> errors) {
        return errors.stream()
                .map(one -> of(one.weight(), one.isExact()))
                .reduce(NONE, Count::plus);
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
}
