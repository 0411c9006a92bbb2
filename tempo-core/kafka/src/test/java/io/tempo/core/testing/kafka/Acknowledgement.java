package io.tempo.core.testing.kafka;

import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The acknowledgement of a record. Waiting for it flushes the record's batch. */
final class Acknowledgement extends CompletableFuture<RecordMetadata> {

    private final SimulatedProducer producer;
    private final Callback callback;

    /**
     * @param callback null if there is none
     */
    Acknowledgement(SimulatedProducer producer, Callback callback) {
        this.producer = producer;
        this.callback = callback;
    }

    void succeed(TopicPartition partition, long firstOffset, int index, RecordBatch.Entry entry) {
        RecordMetadata metadata =
                new RecordMetadata(
                        partition,
                        firstOffset,
                        index,
                        entry.timestamp(),
                        RecordBatch.size(entry.key()),
                        RecordBatch.size(entry.value()));
        try {
            if (callback != null) {
                callback.onCompletion(metadata, null);
            }
        } finally {
            complete(metadata);
        }
    }

    void fail(TopicPartition partition, Exception failure) {
        try {
            if (callback != null) {
                callback.onCompletion(new RecordMetadata(partition, -1, -1, -1, -1, -1), failure);
            }
        } finally {
            completeExceptionally(failure);
        }
    }

    @Override
    public RecordMetadata get() throws InterruptedException, ExecutionException {
        hurry();
        return super.get();
    }

    @Override
    public RecordMetadata get(long most, TimeUnit unit)
            throws InterruptedException, ExecutionException, TimeoutException {
        hurry();
        return super.get(most, unit);
    }

    private void hurry() {
        if (!isDone()) {
            producer.sendLingering();
        }
    }
}
