package io.tempo.core.ingest.kafka;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An assigned partition of the span log, with its queue of fetched records. The {@link
 * SpanLogReader} adds records on its thread; one thread at a time, possibly another, takes them. A
 * partition that is reassigned or read again gets a new object.
 */
public final class LogPartition {

    private final TopicPartition partition;
    private final ReadProgress progress = new ReadProgress();

    // Guarded by the queue.
    private final Deque<ConsumerRecord<byte[], byte[]>> queue = new ArrayDeque<>();
    private long queuedBytes;

    // For the reader's thread.
    private boolean reading;

    /** Offset of the next record to be queued, if it is read. */
    private long next;

    /** The offset ranges of unreadable batches that were skipped. */
    private final Map<Long, Long> gaps = new HashMap<>();

    private volatile boolean owned = true;
    private volatile long committed = -1;

    /** Where reading began, or the position after the last record that was taken; else null. */
    private volatile OffsetAndMetadata reached;

    private volatile String metadata = "";
    private volatile String committedMetadata = "";

    LogPartition(TopicPartition partition) {
        this.partition = partition;
    }

    /** The partition number. */
    public int number() {
        return partition.partition();
    }

    /** The topic and the partition number. */
    public TopicPartition topicPartition() {
        return partition;
    }

    /** Whether it is still assigned, and the topic has not been recreated. */
    public boolean isOwned() {
        return owned;
    }

    /** The consumed offset and the lag. */
    public ReadProgress progress() {
        return progress;
    }

    /** The offset that this process last committed; -1 if there is none. */
    public long committed() {
        return committed;
    }

    void committed(long offset) {
        committed = offset;
    }

    /**
     * Sets the metadata of the periodic commits; a change is committed even without new records.
     */
    public void setMetadata(String text) {
        metadata = text;
    }

    /** Notes the leader epoch of a position, for its commit. */
    void reached(OffsetAndMetadata position) {
        reached = position;
    }

    /** The commit of an offset, with the current metadata, and its leader epoch if it is known. */
    OffsetAndMetadata commitOf(long offset) {
        Optional<Integer> epoch =
                Optional.ofNullable(reached)
                        .filter(position -> position.offset() == offset)
                        .flatMap(OffsetAndMetadata::leaderEpoch);
        return new OffsetAndMetadata(offset, epoch, metadata);
    }

    boolean isCommitted(OffsetAndMetadata commit) {
        return commit.offset() == committed && commit.metadata().equals(committedMetadata);
    }

    void committed(OffsetAndMetadata commit) {
        committed = commit.offset();
        committedMetadata = commit.metadata();
    }

    // ---- records ----

    /** The next record, without removing it; null if the queue is empty. */
    public ConsumerRecord<byte[], byte[]> peek() {
        synchronized (queue) {
            return queue.peek();
        }
    }

    /** Removes the record that {@link #peek} returned. */
    public void take() {
        ConsumerRecord<byte[], byte[]> taken;
        synchronized (queue) {
            taken = queue.remove();
            queuedBytes -= bytes(taken);
        }
        reached = LogPositionCheck.after(taken);
        progress.read(taken.offset() + 1, taken.timestamp());
    }

    /** Bytes of the values of the records that were fetched and not taken. */
    public long queuedBytes() {
        synchronized (queue) {
            return queuedBytes;
        }
    }

    /** Records that were fetched and not taken. */
    public int queuedRecords() {
        synchronized (queue) {
            return queue.size();
        }
    }

    /** Whether all records that were fetched have been taken. */
    public boolean isEmpty() {
        synchronized (queue) {
            return queue.isEmpty();
        }
    }

    /** Bytes of a record's value. */
    public static int bytes(ConsumerRecord<byte[], byte[]> record) {
        return record.value() == null ? 0 : record.value().length;
    }

    void add(List<ConsumerRecord<byte[], byte[]>> records) {
        synchronized (queue) {
            for (ConsumerRecord<byte[], byte[]> record : records) {
                queue.add(record);
                queuedBytes += bytes(record);
            }
        }
        next = records.getLast().offset() + 1;
    }

    // ---- for the reader ----

    /** Whether its records are wanted; for the thread that polls. */
    public boolean isReading() {
        return reading;
    }

    /** Whether the next record to be taken is that at an offset, or the first after it. */
    boolean isAt(long offset) {
        ConsumerRecord<byte[], byte[]> first = peek();
        return reading && (first == null ? next : first.offset()) == offset;
    }

    void readFrom(long offset) {
        clear();
        reading = true;
        next = offset;
        progress.begin(offset);
    }

    void stop() {
        clear();
        reading = false;
    }

    private void clear() {
        synchronized (queue) {
            queue.clear();
            queuedBytes = 0;
        }
    }

    Map<Long, Long> gaps() {
        return gaps;
    }

    void gone() {
        owned = false;
        stop();
    }
}
