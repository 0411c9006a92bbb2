package io.tempo.app.process;

import io.micrometer.core.instrument.Counter;
import io.tempo.core.config.RateStrategy;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.ingest.kafka.DistributorGroup;
import io.tempo.core.ingest.kafka.KafkaSpanSink;
import io.tempo.core.ingest.kafka.client.KafkaClients;

import java.io.IOException;
import java.util.Optional;
import java.util.function.IntSupplier;

/**
 * {@code -target=distributor}: from the receivers to the span log. Ready once the span log can be
 * written to.
 */
final class DistributorProcess implements Composition {

    /** Remembered requests may take this fraction (1/n) of the memory for request bodies, in addition. */
    private static final int REQUESTS_ONE_IN = 4;

    private Intake intake;

    @Override
    public void start(Shell shell) throws IOException {
        KafkaSpanSink sink =
                new KafkaSpanSink(
                        KafkaClients.REAL,
                        shell.config().ingest().kafka(),
                        shell.tenants()::shardSize,
                        shell.metrics());
        shell.memory().pool().count("kafka_buffer", sink::bufferedBytes);
        shell.intake("span-log", sink, () -> Optional.ofNullable(sink.unreadyReason()));
        shell.status().checkTopic(sink);
        shell.page(shell.partitionPages().written(sink));
        intake = new Intake(shell);
        shell.listen();
        long requestBytes = shell.memory().bytes(MemoryShare.REQUEST_BODIES) / REQUESTS_ONE_IN;
        shell.memory().pool().count("recent_requests", () -> requestBytes);
        Counter repeated = RecentRequests.counter("distributor", shell.metrics());
        intake.start(sink, new RecentRequests(requestBytes, System::nanoTime, repeated), distributors(shell));
    }

    /** Distributors count each other only if they share rate limits. */
    private static IntSupplier distributors(Shell shell) {
        if (shell.config().overrides().defaults().ingestion().rateStrategy() == RateStrategy.LOCAL) {
            return () -> 1;
        }
        DistributorGroup group = new DistributorGroup(shell.config().ingest().kafka());
        return shell.intake("distributor-group", group)::count;
    }

    @Override
    public Optional<Intake> intake() {
        return Optional.of(intake);
    }
}
