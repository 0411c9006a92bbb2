package io.tempo.querier.facts;

import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.jobs.RowsMessages;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * A number of requests or calls, which may be partly estimated.
 *
 * @param estimated how much of {@code value} is estimated; 0 if the count is exact
 */
public record EstimatedCount(double value, double estimated) {
    public static final EstimatedCount NONE = new EstimatedCount(0, 0);

    /** Returns a count that is either exact or estimated as a whole. */
    public static EstimatedCount of(double value, boolean isExact) {
        return new EstimatedCount(value, isExact ? 0 : value);
    }

    /** Returns the sum of both counts, and of their estimated amounts. */
    public EstimatedCount plus(EstimatedCount other) {
        return new EstimatedCount(value + other.value, estimated + other.estimated);
    }

    /** Returns this count scaled up, which makes all of it an estimate. */
    public EstimatedCount times(double factor) {
        return factor == 1 ? this : of(factor * value, false);
    }

    /** Returns a count with the same value that is marked as an estimate. */
    public EstimatedCount marked() {
        return new EstimatedCount(value, Math.max(1, estimated));
    }

    /** Returns this count, which is {@link #marked} if {@code isDoubtful}. */
    public EstimatedCount markedIf(boolean isDoubtful) {
        return isDoubtful ? marked() : this;
    }

    /**
     * Returns whether this count is an estimate, which it is if {@link #estimated} is at least 0.5.
     */
    public boolean isEstimate() {
        return estimated >= 0.5;
    }

    /**
     * Returns the value, rounded so that it does not look more precise than it is. If 100 or more
     * are estimated, it is rounded at the second digit of the estimated amount: 12,345 becomes
     * 12,300 if 2,000 of it are estimated.
     */
    public long rounded() {
        long unit =
                estimated < 100
                        ? 1
                        : Math.round(Math.pow(10, Math.floor(Math.log10(estimated)) - 1));
        return Math.round(value / (double) unit) * unit;
    }

    /** Returns a message for each outcome, in the order of their ordinals. */
    static List<RowsMessages.Count> toMessages(Map<TraceOutcome, EstimatedCount> counts) {
        return Arrays.stream(TraceOutcome.values())
                .map(outcome -> counts.getOrDefault(outcome, NONE))
                .map(count ->
                        RowsMessages.Count.newBuilder()
                                .setValue(count.value)
                                .setEstimated(count.estimated)
                                .build())
                .toList();
    }

    static Map<TraceOutcome, EstimatedCount> of(List<RowsMessages.Count> messages) {
        Map<TraceOutcome, EstimatedCount> counts = new EnumMap<>(TraceOutcome.class);
        for (TraceOutcome outcome : TraceOutcome.values()) {
            if (counts.size() < messages.size()) {
                RowsMessages.Count count = messages.get(counts.size());
                counts.put(outcome, new EstimatedCount(count.getValue(), count.getEstimated()));
            }
        }
        return counts;
    }
}
