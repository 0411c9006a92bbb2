package io.tempo.distributor;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.Config;
import io.tempo.core.config.KafkaReceiverConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.server.AuthGate;
import io.tempo.distributor.format.FlatSpan;

import java.io.IOException;
import java.util.List;

/** Running receivers in front of a {@link RecordingSink}. */
final class TestReceivers implements AutoCloseable {

    final RecordingSink sink = new RecordingSink();
    final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    final MemoryAccount budget = new MemoryAccount(32 << 20);
    final Distributor distributor;
    volatile IngestionLimits limits = new IngestionLimits(1 << 30, 1 << 30, true, 2048, 1);

    private final Receivers receivers;

    /** Starts the receivers of a configuration. */
    TestReceivers(String yaml) throws IOException {
        Config config = ConfigLoader.fromYaml(yaml);
        boolean multitenancy = config.multitenancyEnabled();
        distributor = new Distributor(sink, tenant -> limits, config.distributor(), registry);
        receivers = new Receivers(distributor, AuthGate.open(multitenancy), budget);
        receivers.start(config.distributor().receivers(), multitenancy);
    }

    /** The configuration of a Kafka receiver with these keys. */
    static KafkaReceiverConfig kafkaConfig(String keys) {
        Config config = ConfigLoader.fromYaml("distributor: {receivers: {kafka: {" + keys + "}}}");
        return ((ReceiverSpec.Kafka) ReceiverSpec.all(config.distributor().receivers()).getFirst())
                .consumer();
    }

    int port(String name) {
        return receivers.port(name);
    }

    List<FlatSpan> spans() {
        return sink.pushes.stream().flatMap(push -> FlatSpan.of(push.batch()).stream()).toList();
    }

    /** The sum of the counters of a name that have some labels. */
    double count(String name, String... labels) {
        return registry.find(name).tags(labels).counters().stream()
                .mapToDouble(c -> c.count())
                .sum();
    }

    @Override
    public void close() {
        receivers.close();
    }
}
