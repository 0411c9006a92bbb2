package io.tempo.core.counts;

import java.util.Map;

/**
 * Scales the counts of a sampled block up to all blocks that it represents, and spreads them over
 * the time of these blocks.
 *
 * @param weight the traces of the represented blocks, divided by those of the sampled block
 * @param weightsByStep how {@code weight} is divided among the steps of a {@link CountSpec}; empty
 *     if each count stays in its step
 */
public record Expansion(double weight, Map<Integer, Double> weightsByStep) {
    /** The expansion of a block that represents only itself. */
    public static final Expansion NONE = new Expansion(1, Map.of());

    /** Receives a step, and the factor with which a count is added to it. */
    @FunctionalInterface
    public interface Visitor {
        void accept(int step, double weight);
    }

    /** Visits the steps to which a count from {@code sampledStep} is added. */
    public void expand(int sampledStep, Visitor visitor) {
        if (weightsByStep.isEmpty()) {
            visitor.accept(sampledStep, weight);
        } else {
            weightsByStep.forEach(visitor::accept);
        }
    }
}
