package io.tempo.distributor;

import io.tempo.core.ingest.kafka.client.KafkaClients;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.producer.Producer;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;

/**
 * Clients whose consumers report a truncated partition from {@code position} instead of {@code
 * poll}. Kafka's consumer does so if the broker's answer comes just before a poll returns, as with
 * the records of other partitions.
 */
record LateTruncations(KafkaClients clients) implements KafkaClients {

    @Override
    @SuppressWarnings("unchecked")
    public Consumer<byte[], byte[]> consumer(Map<String, Object> settings) {
        Consumer<byte[], byte[]> consumer = clients.consumer(settings);
        Queue<LogTruncationException> unreported = new ArrayDeque<>();
        InvocationHandler handler =
                (_, method, arguments) -> {
                    if (method.getName().equals("position") && !unreported.isEmpty()) {
                        throw unreported.remove();
                    }
                    try {
                        return method.invoke(consumer, arguments);
                    } catch (InvocationTargetException e) {
                        if (e.getCause() instanceof LogTruncationException truncation) {
                            unreported.add(truncation);
                            return ConsumerRecords.empty();
                        }
                        throw e.getCause();
                    }
                };
        return (Consumer<byte[], byte[]>)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(), new Class<?>[] {Consumer.class}, handler);
    }

    @Override
    public Producer<byte[], byte[]> producer(Map<String, Object> settings) {
        return clients.producer(settings);
    }

    @Override
    public Admin admin(Map<String, Object> settings) {
        return clients.admin(settings);
    }
}
