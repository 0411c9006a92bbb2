package io.tempo.core.testing.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.BatchDamage;
import io.tempo.core.testing.KafkaServer;

import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;

/** The simulated Kafka keeps the contract. */
@Order(1)
class SimulatedKafkaTest {

    private static final SimulatedKafka KAFKA = SimulatedKafka.threaded();

    @AfterAll
    static void close() {
        KAFKA.close();
    }

    @Test
    void whoIsKilledWhileItPollsIsMissedWhenItsSessionEnds() throws Exception {
        try (SimulatedKafka kafka = SimulatedKafka.threaded()) {
            SteppedKafkaTest.create(kafka, 2);
            AtomicReference<Exception> end = new AtomicReference<>();
            CountDownLatch joined = new CountDownLatch(1);
            Thread process =
                    Thread.startVirtualThread(() -> {
                        try (var member = SteppedKafkaTest.member(kafka, "killed")) {
                            while (true) {
                                member.poll(Duration.ofMillis(50));
                                if (member.assignment().size() == 2) {
                                    joined.countDown();
                                }
                            }
                        } catch (KafkaException e) {
                            end.set(e);
                        }
                    });
            joined.await();
            kafka.kill("killed");
            process.join();
            assertThat(end.get()).hasMessageContaining("killed");
            try (var other = SteppedKafkaTest.member(kafka, "other")) {
                other.poll(Duration.ofMillis(50));
                assertThat(other.assignment()).isEmpty();
                kafka.advance(Duration.ofMinutes(1));
                KafkaContract.await(() -> {
                    other.poll(Duration.ofMillis(50));
                    return other.assignment().size() == 2;
                });
            }
        }
    }

    @Nested
    class Logs extends LogContract {
        @Override
        KafkaServer server() {
            return KAFKA;
        }
    }

    @Nested
    class Threads extends ThreadContract {
        @Override
        KafkaServer server() {
            return KAFKA;
        }
    }

    @Nested
    class Groups extends GroupContract {
        @Override
        KafkaServer server() {
            return KAFKA;
        }

        @Override
        String saslAddress() {
            return KAFKA.saslAddress();
        }
    }

    @Nested
    class Faults extends FaultContract {
        @Override
        KafkaServer server() {
            return KAFKA;
        }

        @Override
        void damageStopped(String partition, BatchDamage damage, long... offsets) {
            KAFKA.damageStopped(partition, damage, offsets);
        }

        @Override
        void createWithoutLeader(String topic, int partition) throws Exception {
            create(2);
            KAFKA.loseLeaders(topic, partition);
        }
    }
}
