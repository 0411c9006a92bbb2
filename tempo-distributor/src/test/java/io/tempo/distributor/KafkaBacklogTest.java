package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.tempo.core.config.DistributorConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.model.TenantId;

import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;

final class KafkaBacklogTest {

    /** The two teams share a stream of the commit. */
    private static final List<String> HEADERS =
            List.of("shop", "team-4828", "team-9565", "team-9565", "team-4828", "bank");

    @Test
    void tenantsWaitForTheirDisksAtTheSameTime() throws IOException {
        CountDownLatch arrived = new CountDownLatch(2);
        List<String> stored = new CopyOnWriteArrayList<>();
        SpanSink sink =
                (tenant, _) -> {
                    if (!tenant.value().startsWith("team")) {
                        arrived.countDown();
                    }
                    assertThat(
                                    Uninterruptibles.awaitUninterruptibly(
                                            arrived, Duration.ofMinutes(2)))
                            .as("the first and the last tenant are stored together")
                            .isTrue();
                    stored.add(tenant.value());
                    return PushResult.ALL_STORED;
                };
        DistributorConfig config =
                ConfigLoader.fromYaml("distributor: {receivers: {kafka: {topic: t}}}")
                        .distributor();
        var spec = (ReceiverSpec.Kafka) ReceiverSpec.all(config.receivers()).getFirst();
        IngestionLimits limits = new IngestionLimits(1 << 30, 1 << 30, true, 0, 1);
        Distributor distributor =
                new Distributor(sink, _ -> limits, config, new SimpleMeterRegistry());
        ReceiverEndpoint inlet =
                new ReceiverEndpoint(
                        distributor, spec, "kafka", spec.wire(), new ThrottledRequestQueue(0));
        KafkaBacklog backlog = new KafkaBacklog(inlet, Thread::startVirtualThread, () -> 0);
        TenantOffsets offsets = new TenantOffsets(4096, TenantCommit.at(0));
        for (int offset = 0; offset < HEADERS.size(); offset++) {
            TenantId tenant = new TenantId(HEADERS.get(offset));
            byte[] request =
                    Requests.of(ScopeSpans.newBuilder().addSpans(Requests.span(16, offset + 1)))
                            .toByteArray();
            backlog.add(
                    tenant,
                    new TopicPartition("t", 0),
                    offsets.take(tenant.value(), Optional.of(tenant), offset, request.length, true)
                            .orElseThrow(),
                    new WireFormat.OtlpRequest(request, request.length));
        }

        while (!backlog.isEmpty()) {
            backlog.store();
        }

        assertThat(stored).containsExactlyInAnyOrderElementsOf(HEADERS);
        assertThat(offsets.stored()).isEqualTo(TenantCommit.at(HEADERS.size()));
    }
}
