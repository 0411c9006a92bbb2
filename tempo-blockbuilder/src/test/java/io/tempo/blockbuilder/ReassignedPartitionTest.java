package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SpanLogKit.span;
import static io.tempo.blockbuilder.SpanLogKit.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/** Kafka accepts a member's commit for any partition, so it could overwrite the new owner's. */
final class ReassignedPartitionTest {

    private final SimulatedKafka kafka =
            SimulatedKafka.stepped(Instant.parse("2026-01-01T00:00:00Z"));
    private final BlockStore store = TestBuilder.store(new MemoryObjectStore());

    /** Clients whose consumers fail the test if they commit a partition that is not theirs. */
    private final class CheckedClients implements KafkaClients {
        @Override
        @SuppressWarnings("unchecked")
        public Consumer<byte[], byte[]> consumer(Map<String, Object> settings) {
            Consumer<byte[], byte[]> real = kafka.consumer(settings);
            return (Consumer<byte[], byte[]>)
                    Proxy.newProxyInstance(
                            getClass().getClassLoader(),
                            new Class<?>[] {Consumer.class},
                            (_, method, arguments) -> {
                                if (method.getName().equals("commitSync")) {
                                    assertThat(real.assignment())
                                            .containsAll(
                                                    ((Map<TopicPartition, ?>) arguments[0])
                                                            .keySet());
                                }
                                try {
                                    return method.invoke(real, arguments);
                                } catch (InvocationTargetException e) {
                                    throw e.getCause();
                                }
                            });
        }

        @Override
        public Producer<byte[], byte[]> producer(Map<String, Object> settings) {
            return kafka.producer(settings);
        }

        @Override
        public Admin admin(Map<String, Object> settings) {
            return kafka.admin(settings);
        }
    }

    private BuilderSession join(SpanLogKit log, String instance) throws InterruptedException {
        // With small sections, those of both partitions are read before either is committed.
        String yaml =
                "  max_consuming_bytes: 1000000\n  partitions_per_instance: 0\n  instance_id: %s\n"
                        .formatted(instance);
        BlockBuilder builder =
                new BlockBuilder(
                        TestBuilder.config(log, yaml),
                        store,
                        TestBuilder.NO_LIMITS,
                        kafka.clock(),
                        new SimpleMeterRegistry(),
                        new CheckedClients());
        builder.admin().ensureTopic();
        BuilderSession session = builder.connect();
        session.join();
        return session;
    }

    /** The partition with more records is committed first, and that commit meets the rebalance. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aPartitionThatIsLostAfterItsBlocksAreWrittenIsLeftToItsNewOwner(int longer)
            throws Exception {
        SpanLogKit log = SpanLogKit.topic(kafka, new NewTopic("spans", 2, (short) 1), 2);
        BuilderSession first = join(log, "first");
        first.cycle();
        long now = kafka.clock().millis();
        int id = 0;
        for (int partition : new int[] {0, 1, longer}) {
            log.write(partition, "acme", now, value(span(1, ++id, now)));
        }
        log.flush();
        kafka.advance(Duration.ofSeconds(20));
        BuilderSession second = join(log, "second");
        AtomicBoolean hasJoined = new AtomicBoolean();
        kafka.beforeEachCall((_, method) -> {
            assertThat(kafka.clock().millis() - now).as("simulated time").isLessThan(3_600_000);
            if (method.equals("commitSync") && !hasJoined.getAndSet(true)) {
                assertThatCode(second::cycle).doesNotThrowAnyException();
                throw new RebalanceInProgressException();
            }
        });

        for (int round = 0; round < 3; round++) {
            first.cycle();
            second.cycle();
        }

        assertThat(StoredSpans.of(store)).isEqualTo(StoredSpans.expected(log, TestBuilder.size()));
    }
}
