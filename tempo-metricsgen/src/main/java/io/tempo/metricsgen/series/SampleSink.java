package io.tempo.metricsgen.series;

import java.util.List;

/**
 * Takes the series of one tenant at one moment. Called by one thread: {@link #begin}, then families
 * with their series, then {@link #end}.
 *
 * <p>What is handed over belongs to the caller again when the call returns, so that it can fill the
 * same arrays for the next series. No call fails or waits for the network: what cannot be delivered
 * is the sink's to count and report.
 *
 * <p>Parts of a classic histogram come together: {@code _sum}, {@code _count}, the buckets from the
 * lowest bound on, and last the native histogram with the same labels, if there is one.
 *
 * <p>A series has one sample in a moment. Its moments never go back in time. A counter that begins
 * with a zero in the past gets it in a moment of its own, before the present one.
 */
public interface SampleSink {

    /**
     * Begins to take samples.
     *
     * @param timeMillis of all samples until {@link #end}, since the epoch
     */
    void begin(long timeMillis);

    /**
     * All series until the next family belong to this one.
     *
     * @param name that of its series; for a classic histogram, theirs without {@code _bucket},
     *     {@code _sum} and {@code _count}
     * @param help one sentence
     */
    void family(String name, MetricType type, String help);

    /**
     * One value of a series.
     *
     * @param exemplar null if there is none new since the last moment
     */
    void sample(Labels labels, double value, Exemplar exemplar);

    /**
     * One native histogram.
     *
     * @param exemplars those that are new since the last moment
     */
    void histogram(Labels labels, NativeHistogram histogram, List<Exemplar> exemplars);

    /** The series has ended: receivers get Prometheus' stale marker. */
    void stale(Labels labels);

    /**
     * Passes buffered output on. Called between label sets of a scrape, while the caller holds no
     * lock: the only call that may wait for the network, or fail.
     */
    default void flush() {}

    /** The moment is complete. */
    void end();
}
