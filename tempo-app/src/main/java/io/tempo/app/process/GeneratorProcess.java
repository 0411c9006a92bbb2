package io.tempo.app.process;

import io.tempo.metricsgen.MetricsGenerator;
import io.tempo.metricsgen.kafka.LogReader;

import java.io.IOException;

/**
 * {@code -target=metrics-generator}: from the span log to metrics. Ready while it can read the log.
 */
final class GeneratorProcess implements Composition {

    @Override
    public void start(Shell shell) throws IOException {
        MetricsGenerator generator = GeneratorPart.start(shell);
        LogReader reader = new LogReader(shell.config(), generator, shell.clock(), shell.metrics());
        shell.intake("span-log", reader, reader::unreadyReason);
        shell.page(shell.partitionPages().read(reader::unreadyReason));
        shell.listen();
        shell.endsWith("span-log", reader.failure());
        reader.start();
    }
}
