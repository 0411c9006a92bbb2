package io.tempo.app.process;

import io.tempo.metricsgen.MetricsGenerator;
import io.tempo.metricsgen.kafka.GeneratorKafkaConsumer;

import java.io.IOException;

/**
 * {@code -target=metrics-generator}: from the span log to metrics. Ready while it can read the log.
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
