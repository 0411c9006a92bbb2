package io.tempo.app.process;

import io.tempo.metricsgen.MetricsGenerator;
import io.tempo.metricsgen.kafka.GeneratorKafkaConsumer;

import java.io.IOException;

/**
 * The process of {@code -target=metrics-generator}, which generates metrics from the spans in
 * Kafka. It is ready while it can read them.
 */
final class MetricsGeneratorProcess implements Composition {

    @Override
    public void start(Shell shell) throws IOException {
        MetricsGenerator generator = MetricsGeneratorModule.start(shell);
        GeneratorKafkaConsumer reader =
                new GeneratorKafkaConsumer(
                        shell.config(), generator, shell.clock(), shell.metrics());
        shell.intake("span-log", reader, reader::unreadyReason);
        shell.page(shell.partitionPages().read(reader::unreadyReason));
        shell.listen();
        shell.endsWith("span-log", reader.failure());
        reader.start();
    }
}
