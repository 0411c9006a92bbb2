package io.tempo.blockbuilder;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.NewTopic;

/** Two block-builders with one partition each, which work only when a simulation tells them to. */
public final class SteppedBuilders {
    private final SimulatedKafka kafka;
    private final ObjectStore objects;
    private final SpanLogKit log;
    private final BuilderSession[] sessions = new BuilderSession[2];

    public SteppedBuilders(SimulatedKafka kafka, ObjectStore objects) throws Exception {
        this.kafka = kafka;
        this.objects = objects;
        this.log = SpanLogKit.topic(kafka, new NewTopic("spans", 2, (short) 1), 2);
    }

    /** A span that begins now. Its trace id has the halves {@code trace} and {@code ~trace}. */
    public ResourceSpans span(long trace, long id) {
        return SpanLogKit.span(trace, id, kafka.clock().millis());
    }

    /** Returns when Kafka has acknowledged the span. */
    public void send(int partition, TenantId tenant, ResourceSpans span) throws Exception {
        log.write(partition, tenant.value(), kafka.clock().millis(), SpanLogKit.value(span));
        log.flush();
    }

    /** Runs cycles of ten seconds; starts the block-builder first if necessary. */
    public void run(int builder, int cycles) throws InterruptedException {
        if (sessions[builder] == null) {
            String yaml = "  instance_id: b-%d\n  partitions_per_instance: 1\n".formatted(builder);
            BlockBuilder process =
                    new BlockBuilder(
                            TestBuilder.config(log, yaml),
                            TestBuilder.store(objects),
                            TestBuilder.NO_LIMITS,
                            kafka.clock(),
                            new SimpleMeterRegistry(),
                            kafka);
            process.admin().ensureTopic();
            sessions[builder] = process.connect();
            sessions[builder].join();
        }
        for (int cycle = 0; cycle < cycles; cycle++) {
            sessions[builder].cycle();
        }
    }

    public void kill(int builder) {
        sessions[builder] = null;
    }
}
