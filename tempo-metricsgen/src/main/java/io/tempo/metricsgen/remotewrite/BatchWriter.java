package io.tempo.metricsgen.remotewrite;

import io.tempo.metricsgen.series.Labels;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.NativeHistogram;
import io.tempo.metricsgen.series.SampleSink;
import io.tempo.metricsgen.series.SeriesExemplar;

import java.util.List;
import java.util.function.Supplier;

/**
 * Puts a tenant's series into requests for one receiver. A request is complete when it has the
 * configured number of samples, when it is large, or at the end of a timestamp; samples are never
 * held for the next one.
 */
final class BatchWriter implements SampleSink {

    /** The uncompressed size of a request; the last series may exceed it. */
    private static final int ENOUGH_BYTES = 1 << 20;

    private final RequestFormat format;
    private final int mostSamples;

    /** Applies the relabelling rules; null if there are none. */
    private final RelabelledSeries relabelled;

    private final Supplier<String> traceIdLabel;
    private final QueueSender delivery;
    private long timeMillis;

    /** The request that is being filled; null between collections, to free its memory. */
    private WriteRequest request;

    /**
     * @param traceIdLabel the exemplars' label for the trace id; read again for each timestamp
     */
    BatchWriter(QueueSender delivery, Supplier<String> traceIdLabel) {
        WriteEndpoint receiver = delivery.receiver();
        this.delivery = delivery;
        this.traceIdLabel = traceIdLabel;
        format = RequestFormat.of(receiver.config().protobufMessage());
        mostSamples = receiver.config().queueConfig().maxSamplesPerSend();
        relabelled =
                receiver.relabelling().isEmpty()
                        ? null
                        : new RelabelledSeries(receiver.relabelling());
    }

    @Override
    public void begin(long millis) {
        timeMillis = millis;
        request = WriteRequest.create(format, traceIdLabel.get());
        if (relabelled != null) {
            relabelled.begin();
        }
    }

    @Override
    public void family(String name, MetricType type, String help) {
        request.family(type, help);
    }

    @Override
    public void sample(Labels labels, double value, SeriesExemplar exemplar) {
        add(labels, Double.doubleToRawLongBits(value), exemplar);
    }

    @Override
    public void stale(Labels labels) {
        add(labels, WriteRequest.STALE, null);
    }

    private void add(Labels labels, long valueBits, SeriesExemplar exemplar) {
        Labels sent = relabelled(labels);
        if (sent != null) {
            request.sample(sent, valueBits, timeMillis, exemplar);
            flushIfFull();
        }
    }

    @Override
    public void histogram(
            Labels labels, NativeHistogram histogram, List<SeriesExemplar> exemplars) {
        Labels sent = relabelled(labels);
        if (sent != null) {
            request.histogram(sent, histogram, timeMillis, exemplars);
            flushIfFull();
        }
    }

    /** Returns a series' labels after relabelling; null if the series is dropped. */
    private Labels relabelled(Labels labels) {
        return relabelled == null ? labels : relabelled.of(labels);
    }

    private void flushIfFull() {
        if (request.seriesCount() >= mostSamples || request.size() >= ENOUGH_BYTES) {
            send();
        }
    }

    private void send() {
        delivery.add(format, timeMillis, request.counts(), request.compressed());
        request.clear();
    }

    @Override
    public void end() {
        if (request.seriesCount() > 0) {
            send();
        }
        request = null;
    }
}
