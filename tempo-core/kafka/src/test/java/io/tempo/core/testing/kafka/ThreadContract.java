package io.tempo.core.testing.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.errors.WakeupException;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/** Clients that several threads use. */
abstract class ThreadContract extends KafkaContract {

    private static final Duration SHORT = Duration.ofMillis(50);

    @Test
    void aConsumerIsForOneThreadAndIsWokenUpByOthers() throws Exception {
        create(1);
        Consumer<byte[], byte[]> consumer = consumer();
        consumer.assign(List.of(partition(0)));
        consumer.seek(partition(0), 0);
        AtomicReference<Throwable> polled = new AtomicReference<>();
        Thread poller =
                Thread.ofVirtual()
                        .start(() -> {
                            while (polled.get() == null) {
                                try {
                                    consumer.poll(Duration.ofSeconds(60));
                                } catch (WakeupException e) {
                                    polled.set(e);
                                } catch (ConcurrentModificationException e) {
                                    // The other thread was first.
                                }
                            }
                        });
        await(() -> {
            try {
                consumer.paused();
                return false;
            } catch (ConcurrentModificationException e) {
                return true;
            }
        });
        consumer.wakeup();
        poller.join();
        assertThat(polled.get()).isInstanceOf(WakeupException.class);
        consumer.wakeup();
        assertThatThrownBy(() -> consumer.poll(SHORT)).isInstanceOf(WakeupException.class);
        assertThat(consumer.poll(SHORT)).isEmpty();
        consumer.close();
        assertThatThrownBy(() -> consumer.poll(SHORT)).isInstanceOf(IllegalStateException.class);
    }
}
