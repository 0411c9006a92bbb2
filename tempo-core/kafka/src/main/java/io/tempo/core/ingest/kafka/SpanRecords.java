package io.tempo.core.ingest.kafka;

import io.tempo.core.ingest.PushResult;
import io.tempo.core.otlp.TraceGroups;

import java.util.ArrayList;
import java.util.List;

/**
 * Builds the records of one push from its traces, and splits records that the topic refuses. Tracks
 * the spans that fit into no record. Not thread-safe.
 */
final class SpanRecords {

    /** The reason for refusing spans that no retry could write. */
    static final String TOO_LARGE = "record_too_large";

    /** Sends a record. */
    @FunctionalInterface
    interface Sender {
        void send(int partition, byte[] value, SpanLogEncoder.Parts parts);
    }

    private final SpanLogEncoder encoder;
    private final RecordPacking packing;

    /** The partition of the records being built. */
    private int partition;

    /** The number of spans that are too large for the topic, and the size of the largest. */
    private int spansNotTaken;

    private int largestNotTaken;

    /**
     * @param maxRecordBytes no value is longer
     * @param packing how large values with several spans are
     */
    SpanRecords(TraceGroups traces, int maxRecordBytes, RecordPacking packing, Sender sender) {
        this.packing = packing;
        encoder =
                new SpanLogEncoder(
                        traces,
                        false,
                        maxRecordBytes,
                        (value, parts) -> sender.send(partition, value, parts));
        encoder.packUpTo(packing.bytes());
    }

    /**
     * Sends the traces {@code numbers[from]} to {@code numbers[end - 1]}.
     *
     * @param of the partition that they belong to
     */
    void make(int of, int[] numbers, int from, int end) {
        partition = of;
        encoder.encode(numbers, from, end);
    }

    /** Sends the spans of a record again, in records of half its size. */
    void splitUp(Delivery.TooLarge record) {
        if (record.parts().spans() == 1) {
            spansNotTaken++;
            largestNotTaken = Math.max(largestNotTaken, record.bytes());
            return;
        }
        packing.refused(record.bytes());
        encoder.packUpTo(record.bytes() / 2);
        partition = record.partition();
        encoder.encodeAgain(record.parts());
    }

    /** The refusal of the spans that fit into no record. */
    List<PushResult.Refusal> refusals(String topic) {
        List<PushResult.Refusal> refusals = new ArrayList<>();
        if (encoder.oversizedSpans() > 0) {
            refusals.add(
                    new PushResult.Refusal(
                            TOO_LARGE, encoder.oversizedSpans(), encoder.oversizedExample()));
        }
        if (spansNotTaken > 0) {
            refusals.add(
                    new PushResult.Refusal(
                            TOO_LARGE,
                            spansNotTaken,
                            "topic %s rejects a record of %,d bytes, which a single span needs; raise its max.message.bytes"
                                    .formatted(topic, largestNotTaken)));
        }
        return refusals;
    }
}
