package io.tempo.core.ingest.kafka;

import io.tempo.core.ingest.PushResult;
import io.tempo.core.otlp.AttributeTruncation;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.otlp.TraceGroups;

import java.util.List;

/**
 * Builds the records of one push from its traces, and splits records that the topic refuses. A span
 * that is too large by itself has its longest values cut. Not thread-safe.
 */
final class SpanRecordBuilder {

    /** The reason for refusing spans that no retry could write. */
    static final String TOO_LARGE = "record_too_large";

    /** The most bytes that a record needs for one trace, in addition to its spans. */
    static final int ENTRY_OVERHEAD = 32;

    /** Sends a record. */
    @FunctionalInterface
    interface Sender {
        void send(int partition, byte[] value, SpanLogEncoder.Parts parts);
    }

    private final SpanLogEncoder encoder;
    private final int maxRecordBytes;
    private final RecordSizeLimit packing;
    private final AttributeTruncation.Listener truncations;
    private final Sender sender;

    /** The partition of the records being built. */
    private int partition;

    /** The number of spans that cutting does not make small enough, and the size of the largest. */
    private int spansNotTaken;

    private int largestNotTaken;

    /**
     * @param maxRecordBytes no value is longer
     * @param packing the size limit of records with several spans
     */
    SpanRecordBuilder(
            TraceGroups traces,
            int maxRecordBytes,
            RecordSizeLimit packing,
            AttributeTruncation.Listener truncations,
            Sender sender) {
        this.maxRecordBytes = maxRecordBytes;
        this.packing = packing;
        this.truncations = truncations;
        this.sender = sender;
        encoder = encoderOf(traces);
        encoder.packUpTo(packing.bytes());
    }

    private SpanLogEncoder encoderOf(TraceGroups traces) {
        return new SpanLogEncoder(
                traces,
                false,
                maxRecordBytes,
                (value, parts) -> sender.send(partition, value, parts));
    }

    /**
     * Sends the traces {@code numbers[from]} to {@code numbers[end - 1]}.
     *
     * @param of the partition that they belong to
     */
    void make(int of, int[] numbers, int from, int end) {
        partition = of;
        encoder.encode(numbers, from, end);
        sendOversized(encoder);
    }

    private void sendOversized(SpanLogEncoder of) {
        of.takeOversized().forEach(span -> sendCut(span.first(), maxRecordBytes));
    }

    /**
     * Sends the spans of a record again, in records of half its size. Brokers tell neither their
     * limit nor the compressed size that they compare with it.
     */
    void splitUp(PushDelivery.TooLarge record) {
        partition = record.partition();
        if (record.parts().spans() == 1) {
            sendCut(record.parts().first(), record.bytes() / 2);
            return;
        }
        packing.refused(record.bytes());
        encoder.packUpTo(record.bytes() / 2);
        encoder.encodeAgain(record.parts());
        sendOversized(encoder);
    }

    /** Sends a span in a record of at most this size, or else as short as it can be made. */
    private void sendCut(SpanBatch span, int recordBytes) {
        SpanBatch cut =
                AttributeTruncation.toFit(
                        span, one -> one.wireBytes() + ENTRY_OVERHEAD <= recordBytes, truncations);
        if (cut.wireBytes() >= span.wireBytes()) {
            spansNotTaken++;
            largestNotTaken = Math.max(largestNotTaken, span.wireBytes());
            return;
        }
        SpanLogEncoder alone = encoderOf(cut.byTrace());
        alone.encode(new int[] {0}, 0, 1);
        sendOversized(alone);
    }

    /** The refusal of the spans that fit into no record. */
    List<PushResult.Refusal> refusals(String topic) {
        if (spansNotTaken == 0) {
            return List.of();
        }
        String message =
                ("a span has %,d bytes without any long value to cut, which is too large for topic"
                     + " %s; raise its max.message.bytes and"
                     + " ingest.kafka.producer_max_record_size_bytes, or send fewer attributes and"
                     + " events")
                        .formatted(largestNotTaken, topic);
        return List.of(new PushResult.Refusal(TOO_LARGE, spansNotTaken, message));
    }
}
