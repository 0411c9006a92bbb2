package io.tempo.core.counts;

import java.util.Map;
import java.util.function.IntUnaryOperator;

/**
 * Scales the counts of a sampled block up to all blocks that it represents, and spreads them over
 * the time of these blocks.
 *
 * @param weight the traces of the represented blocks, divided by those of the sampled block
 * @param weightsByStep how {@code weight} is divided among the steps of a {@link CountSpec}; empty
 *     if each count stays in its step
 * @param steps converts the steps in which the block was counted to those of the result
 */
public record SampleExtrapolation(
        double weight, Map<Integer, Double> weightsByStep, IntUnaryOperator steps) {
    /** The expansion of a block that represents only itself. */
    public static final SampleExtrapolation NONE = new SampleExtrapolation(1, Map.of());

    /** Creates the expansion of a block that was counted in the steps of the result. */
    public SampleExtrapolation(double weight, Map<Integer, Double> weightsByStep) {
        this(weight, weightsByStep, IntUnaryOperator.identity());
    }

    /** Returns whether the counts stay as they are. */
    public boolean isNone() {
        return equals(NONE);
    }

    /** Receives a step, and the factor with which a count is added to it. */
    @FunctionalInterface
    public interface Visitor {
        void accept(int step, double weight);
    }

    /** Visits the steps to which a count from {@code sampledStep} is added. */
    public void expand(int sampledStep, Visitor visitor) {
        if (weightsByStep.isEmpty()) {
            visitor.accept(steps.applyAsInt(sampledStep), weight);
        } else {
            weightsByStep.forEach(visitor::accept);
        }
    }
}
