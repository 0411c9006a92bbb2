package io.tempo.querier.diagnosis;

/**
 * How many traces an answer rests on.
 *
 * @param traces those that were examined
 * @param total those that match; an estimate if {@code sampled}
 */
public record SampleSize(int traces, long total, boolean sampled) {}
