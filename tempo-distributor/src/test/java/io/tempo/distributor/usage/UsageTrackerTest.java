package io.tempo.distributor.usage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.tempo.core.config.DistributorConfig;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpScanner;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.stream.Collectors;

final class UsageTrackerTest {

    private static final TenantId SHOP = new TenantId("shop");

    private Instant now = Instant.EPOCH;
    private OverrideLimits.CostAttribution limits;
    private boolean refusing;
    private final MemoryAccount memory = new MemoryAccount(2000);
    private final UsageTracker tracker =
            new UsageTracker(
                    (_, _) -> {
                        if (refusing) {
                            throw new IngestBackpressureException("full", Duration.ZERO);
                        }
                        return PushResult.ALL_STORED;
                    },
                    new DistributorConfig.CostAttribution(true, 100, Duration.ofMinutes(15)),
                    _ -> limits,
                    memory,
                    () -> now,
                    new SimpleMeterRegistry());

    private static KeyValue team(String name) {
        return KeyValue.newBuilder()
                .setKey("team.name")
                .setValue(AnyValue.newBuilder().setStringValue(name))
                .build();
    }

    /** Sends one span for each team, under a resource of team "platform"; returns the size. */
    private int push(String... teams) throws Exception {
        ScopeSpans.Builder scope = ScopeSpans.newBuilder();
        for (String name : teams) {
            scope.addSpansBuilder()
                    .setTraceId(ByteString.copyFromUtf8("0123456789abcdef"))
                    .setSpanId(ByteString.copyFromUtf8("01234567"))
                    .addAttributes(team(name));
        }
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        request.addResourceSpansBuilder()
                .addScopeSpans(scope)
                .getResourceBuilder()
                .addAttributes(team("platform"));
        byte[] body = request.build().toByteArray();
        tracker.push(SHOP, OtlpScanner.scan(body, 0, body.length));
        return body.length;
    }

    /** Bytes by the labels before {@code tenant}. */
    private Map<String, Long> series() {
        return tracker.page(SHOP::equals)
                .lines()
                .skip(1)
                .collect(
                        Collectors.toMap(
                                line -> line.replaceAll(".*\\{|,tenant=.*", ""),
                                line -> (long) Double.parseDouble(line.replaceAll(".* ", ""))));
    }

    @Test
    void spansOverrideTheirResourceAndTheSumIsTheRequest() throws Exception {
        limits =
                new OverrideLimits.CostAttribution(
                        0, Map.of("team.name", "", "span.none", "tenant"));
        int bytes = push("a", "a", "", "say \"x\"\n\\");
        String none = "attribute_tenant=\"__missing__\",";
        assertThat(series())
                .containsOnlyKeys(
                        none + "team_name=\"a\"",
                        none + "team_name=\"platform\"",
                        none + "team_name=\"say \\\"x\\\"\\n\\\\\"");
        assertThat(series().values().stream().mapToLong(n -> n).sum()).isEqualTo(bytes);
        assertThat(tracker.page(_ -> false)).isEmpty();
    }

    @Test
    void cardinalityAndMemoryOverflow() throws Exception {
        limits = new OverrideLimits.CostAttribution(2, Map.of("span.team.name", "t"));
        push("x".repeat(1500));
        assertThat(series()).containsOnlyKeys("t=\"__overflow__\"");
        push("a", "b", "c");
        assertThat(series()).containsOnlyKeys("t=\"__overflow__\"", "t=\"a\"");
    }

    @Test
    void seriesEndWithTheirDimensionsOrWhenStale() throws Exception {
        limits = new OverrideLimits.CostAttribution(0, Map.of("team.name", "t"));
        push("a");
        limits = new OverrideLimits.CostAttribution(0, Map.of("resource.team.name", "r"));
        long bytes = push("a");
        refusing = true;
        assertThatThrownBy(() -> push("a")).isInstanceOf(IngestBackpressureException.class);
        assertThat(series()).isEqualTo(Map.of("r=\"platform\"", bytes));
        now = now.plus(Duration.ofMinutes(16));
        assertThat(series()).isEmpty();
        assertThat(memory.used()).isZero();
    }
}
