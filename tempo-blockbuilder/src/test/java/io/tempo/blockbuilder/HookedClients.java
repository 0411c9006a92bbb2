package io.tempo.blockbuilder;


import io.tempo.core.ingest.kafka.client.KafkaClients;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Producer;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Map;

/**
 * Clients of Kafka whose consumers do something more after a method.
 *
 * @param method its name
 * @param after is done before the method returns
 */
record HookedClients(String method, Runnable after) implements KafkaClients {

    @Override
    @SuppressWarnings("unchecked")
    public Consumer<byte[], byte[]> consumer(Map<String, Object> settings) {
        Consumer<byte[], byte[]> real = SpanLogKit.broker().consumer(settings);
        return (Consumer<byte[], byte[]>)
                Proxy.newProxyInstance(
                        HookedClients.class.getClassLoader(),
                        new Class<?>[] {Consumer.class},
                        (proxy, called, arguments) -> {
                            Object result;
                            try {
                                result = called.invoke(real, arguments);
                            } catch (InvocationTargetException e) {
                                throw e.getCause();
                            }
                            if (called.getName().equals(method)) {
                                after.run();
                            }
                            return result;
                        });
    }

    @Override
    public Producer<byte[], byte[]> producer(Map<String, Object> settings) {
        return SpanLogKit.broker().producer(settings);
    }

    @Override
    public Admin admin(Map<String, Object> settings) {
        return SpanLogKit.broker().admin(settings);
    }
}
