package io.tempo.core.facts;

import io.tempo.core.counts.CountKey;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Finds the blocks that have far more of some error than all blocks have on average. Of 6,000
 * blocks, two have a five-minute outage, so a sample must include these on purpose. Immutable.
 */
public final class ErrorBursts {
    /** A block is in a burst if it has this many times the expected traces with an error. */
    private static final double FACTOR = 3;

    /**
     * The Poisson log-likelihood ratio that a burst must also reach. Chance gives it to one block
     * in millions.
     */
    private static final double MIN_SCORE = 15;

    private final CountKey[] errors;
    private final double[] scores;

    /**
     * Scores the blocks.
     *
     * @param traces the number of all traces in each block
     */
    public ErrorBursts(ErrorsByBlock counts, double[] traces) {
        errors = new CountKey[traces.length];
        scores = new double[traces.length];
        double all = Arrays.stream(traces).sum();
        for (CountKey error : counts.mostFrequentFirst()) {
            double[] found = counts.tracesWith(error);
            double rate = (double) counts.totalOf(error) / all;
            for (int block = 0; block < found.length; block++) {
                double expected = rate * Math.max(1, traces[block]);
                if (found[block] >= FACTOR * expected) {
                    double score =
                            found[block] * Math.log(found[block] / expected)
                                    - (found[block] - expected);
                    if (score >= Math.max(MIN_SCORE, scores[block])) {
                        scores[block] = score;
                        errors[block] = error;
                    }
                }
            }
        }
    }

    /** Returns the error that stands out most in a block; empty if the block is in no burst. */
    public Optional<CountKey> errorOf(int block) {
        return Optional.ofNullable(errors[block]);
    }

    /** Returns the log-likelihood ratio of that error; 0 if the block is in no burst. */
    public double scoreOf(int block) {
        return scores[block];
    }

    /**
     * Returns the blocks of all bursts: the worst block of each error, then the second worst, and
     * so on. An error that occurs every night thus cannot displace the others.
     */
    public List<Integer> worstFirst() {
        List<Integer> byScore =
                IntStream.range(0, errors.length)
                        .filter(block -> errors[block] != null)
                        .boxed()
                        .sorted(Comparator.comparingDouble(block -> -scores[block]))
                        .toList();
        Map<CountKey, Integer> seen = new HashMap<>();
        int[] ranks = new int[errors.length];
        byScore.forEach(block -> ranks[block] = seen.merge(errors[block], 1, Integer::sum));
        return byScore.stream().sorted(Comparator.comparingInt(block -> ranks[block])).toList();
    }
}
