package io.tempo.metricsgen.series;

import java.util.List;

/**
 * Receives the series of one tenant at one timestamp. Called by one thread: {@link #begin}, then
 * families with their series, then {@link #end}.
 *
 * <p>Arguments are valid only during the call, so that the caller can reuse its arrays. No call
 * fails or waits for the network: the sink counts and reports the samples that it cannot deliver.
 *
 * <p>Parts of a classic histogram come together: {@code _sum}, {@code _count}, the buckets from the
 * lowest bound on, and last the native histogram with the same labels, if there is one.
 *
 * <p>A series has one sample per timestamp, and its timestamps never go back. A new counter's
 * initial zero gets a timestamp of its own, before the current one.
 */
public interface SampleSink {

    /**
     * Starts the samples of one timestamp.
     *
     * @param timeMillis the timestamp of all samples until {@link #end}, in Unix milliseconds
     */
    void begin(long timeMillis);

    /**
     * Begins a metric family, to which all series belong until the next one.
     *
     * @param name that of its series; for a classic histogram, theirs without {@code _bucket},
     *     {@code _sum} and {@code _count}
     * @param help one sentence
     */
    void family(String name, MetricType type, String help);

    /**
     * Receives one sample of a series.
     *
     * @param exemplar null if there is no new one since the last collection
     */
    void sample(Labels labels, double value, SeriesExemplar exemplar);

    /**
     * Receives one native histogram.
     *
     * @param exemplars the exemplars that are new since the last collection
     */
    void histogram(Labels labels, NativeHistogram histogram, List<SeriesExemplar> exemplars);

    /** The series has ended: receivers get Prometheus' stale marker. */
    void stale(Labels labels);

    /**
     * Passes buffered output on. Called between label sets of a scrape, while the caller holds no
     * lock: the only call that may wait for the network, or fail.
     */
    default void flush() {}

    /** Ends the samples of this timestamp. */
    void end();
}
