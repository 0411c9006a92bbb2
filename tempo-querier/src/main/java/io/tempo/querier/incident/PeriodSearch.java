package io.tempo.querier.incident;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Finds the periods in which a ratio of two series is higher than at other times: the run of steps
 * with the highest likelihood ratio (Levin and Kline, "The cusum test of homogeneity", 1985), then
 * the next among the steps that are left. A period must begin at once, which a daily curve does
 * not.
 */
final class PeriodSearch {

    /** Standard deviations; many, since thousands of runs of hundreds of series are tried. */
    static final double SIGNIFICANT = 5;

    private static final int MAX_PERIODS = 4;

    /** The steps on either side of a start that must differ. */
    private static final int EDGE_STEPS = 3;

    /** So many events would have been seen if a period went on. */
    private static final double EVIDENCE = 4;

    private final double[] sums;
    private final double[] weights;
    private final Model model;

    /** How a series varies by chance, and what is a change. */
    private interface Model {
        /** In standard deviations; 0 unless the ratio inside is enough above that outside. */
        double score(double sum, double weight, double otherSum, double otherWeight);

        /** Whether one ratio is at least half a change above another. */
        boolean jumps(double before, double after);

        /** The events that so much weight shows of a period with a ratio. */
        double events(double ratio, double weight);
    }

    private PeriodSearch(double[] sums, double[] weights, Model model) {
        this.sums = sums.clone();
        this.weights = weights.clone();
        this.model = model;
    }

    /** The periods with at least a factor times as many events for each trial. */
    static List<Period> ofEvents(double[] events, double[] trials, double factor) {
        double[] weights = new double[trials.length];
        // An event whose trial is counted in another step, or not at all, was tried too.
        Arrays.setAll(weights, step -> trials[step] == 0 ? events[step] : trials[step]);
        return new PeriodSearch(events, weights, new Events(factor)).find();
    }

    private record Events(double factor) implements Model {
        @Override
        public double score(double sum, double weight, double otherSum, double otherWeight) {
            if (sum == 0 || sum * otherWeight < factor * otherSum * weight) {
                return 0;
            }
            double ratio = (sum + otherSum) / (weight + otherWeight);
            return Math.sqrt(
                    2 * (deviance(sum, ratio * weight) + deviance(otherSum, ratio * otherWeight)));
        }

        @Override
        public boolean jumps(double before, double after) {
            return after > Math.sqrt(factor) * before;
        }

        @Override
        public double events(double ratio, double weight) {
            return ratio * weight;
        }
    }

    private static double deviance(double seen, double expected) {
        return seen == 0 ? 0 : seen * Math.log(seen / expected);
    }

    /**
     * The periods in which the geometric mean of durations is a factor times as long, from the sums
     * of their log2.
     */
    static List<Period> ofDurations(double[] logSums, double[] calls, double factor) {
        Model model = new Durations(Math.log(factor) / Math.log(2), deviation(logSums, calls));
        return new PeriodSearch(logSums, calls, model).find();
    }

    private record Durations(double change, double deviation) implements Model {
        @Override
        public double score(double sum, double weight, double otherSum, double otherWeight) {
            double difference = sum / weight - otherSum / otherWeight;
            double spread = deviation * Math.sqrt(1 / weight + 1 / otherWeight);
            return difference < change ? 0 : difference / spread;
        }

        @Override
        public boolean jumps(double before, double after) {
            return after > before + change / 2;
        }

        @Override
        public double events(double ratio, double weight) {
            return weight;
        }
    }

    /**
     * Of one call, from the differences between neighbouring steps, which a change hardly affects.
     */
    private static double deviation(double[] sums, double[] calls) {
        int[] steps = IntStream.range(0, calls.length).filter(step -> calls[step] > 0).toArray();
        double[] differences = new double[Math.max(1, steps.length - 1)];
        for (int i = 1; i < steps.length; i++) {
            int a = steps[i - 1];
            int b = steps[i];
            double change = Math.abs(sums[b] / calls[b] - sums[a] / calls[a]);
            differences[i - 1] = change / Math.sqrt(1 / calls[b] + 1 / calls[a]);
        }
        Arrays.sort(differences);
        // The median of a normal variable's absolute value is 0.67 of its deviation.
        return Math.max(0.1, differences[differences.length / 2] / 0.67);
    }

    private List<Period> find() {
        List<Period> found = new ArrayList<>();
        for (Optional<Period> next = best(found);
                next.isPresent() && found.size() < MAX_PERIODS;
                next = best(found)) {
            found.add(next.get());
            Arrays.fill(sums, next.get().from(), next.get().to(), 0);
            Arrays.fill(weights, next.get().from(), next.get().to(), 0);
        }
        found.sort(Comparator.comparingInt(Period::from));
        List<Period> apart = new ArrayList<>();
        for (Period next : found) {
            // A period that got worse, or began within a step, is found in pieces.
            Period first =
                    !apart.isEmpty() && apart.getLast().to() + 1 >= next.from()
                            ? apart.removeLast()
                            : next;
            int quietFrom = apart.isEmpty() ? 0 : apart.getLast().to();
            double score = Math.max(first.score(), next.score());
            apart.add(new Period(first.from(), next.to(), next.isOpen(), quietFrom, score));
        }
        return apart;
    }

    private Optional<Period> best(List<Period> taken) {
        double[] sumBefore = prefixes(sums);
        double[] weightBefore = prefixes(weights);
        int steps = sums.length;
        Period best = null;
        for (int from = 1; from < steps; from++) {
            if (weights[from] == 0 || weightBefore[from] == 0 || !beginsAt(from)) {
                continue;
            }
            int start = from;
            int limit =
                    taken.stream()
                            .mapToInt(Period::from)
                            .filter(other -> other > start)
                            .min()
                            .orElse(steps);
            for (int to = from + 1; to <= limit; to++) {
                double sum = sumBefore[to] - sumBefore[from];
                double weight = weightBefore[to] - weightBefore[from];
                double others = weightBefore[steps] - weight;
                double score = model.score(sum, weight, sumBefore[steps] - sum, others);
                if (score > (best == null ? SIGNIFICANT : best.score())) {

                    double later = weightBefore[steps] - weightBefore[to];
                    boolean isOpen = limit == steps && model.events(sum / weight, later) < EVIDENCE;
                    best = new Period(from, to, isOpen, 0, score);
                }
            }
        }
        return Optional.ofNullable(best);
    }

    /** Whether the step, or the steps from it on, are above those before it. */
    private boolean beginsAt(int step) {
        double before = ratio(step - 1, -1, EDGE_STEPS);
        return model.jumps(before, ratio(step, 1, 1))
                || model.jumps(before, ratio(step, 1, EDGE_STEPS));
    }

    /** Of the nearest steps with any weight, in one direction. */
    private double ratio(int first, int direction, int steps) {
        double sum = 0;
        double weight = 0;
        for (int step = first, seen = 0;
                step >= 0 && step < sums.length && seen < steps;
                step += direction) {
            sum += sums[step];
            weight += weights[step];
            seen += weights[step] > 0 ? 1 : 0;
        }
        return sum / weight;
    }

    private static double[] prefixes(double[] values) {
        double[] sums = new double[values.length + 1];
        for (int i = 0; i < values.length; i++) {
            sums[i + 1] = sums[i] + values[i];
        }
        return sums;
    }
}
