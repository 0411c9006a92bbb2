package io.tempo.core.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.protobuf.ByteString;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.config.PeersConfig;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** The instance "self" routes requests among itself, "a" and "b". */
class TraceRouterTest {

    private static final int TRACES = 60;
    private static final int SPANS_PER_TRACE = 3;
    private static final int SPANS = TRACES * SPANS_PER_TRACE;

    private final IngestBackpressureException full =
            new IngestBackpressureException("full", Duration.ofSeconds(1));

    private final MeterRegistry metrics = new SimpleMeterRegistry();
    private final Log log = new Log();

    /** For each trace, the member that has stored each of its spans. */
    private final Map<TraceId, List<String>> stored = new HashMap<>();

    /** What members answer instead of storing spans. */
    private final Map<String, PushOutcome> failures = new HashMap<>();

    private PushResult result = PushResult.ALL_STORED;
    private PeerLifecycle peer;
    private TraceRouter router;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        Neighbours neighbours = new Neighbours(folder);
        neighbours.start("a");
        neighbours.start("b");
        neighbours.pushes =
                (member, batch) ->
                        failures.containsKey(member.name())
                                ? failures.get(member.name())
                                : new PushOutcome.Stored(store(member.name(), batch));
        peer =
                new PeerLifecycle(
                        neighbours.backend,
                        log,
                        new RecentRequests(1 << 20, () -> 0, metrics.counter("repeated")),
                        neighbours,
                        new PeerTimings(Duration.ofSeconds(45), () -> 0),
                        neighbours::nextId);
        peer.join(
                "self",
                "self:9095",
                PeersConfig.Log.LOCAL,
                "test",
                (_, batch) -> store("self", batch));
        peer.heartbeat();
        router = new TraceRouter(peer, neighbours, Runnable::run, metrics);
    }

    @Test
    void eachTraceGoesWholeToOneOwner() throws Exception {
        assertThat(push()).isEqualTo(PushResult.ALL_STORED);
        assertEachTraceIsWholeOnOneOf("self", "a", "b");
        assertThat(metrics.get("tempo_peers_forwarded_spans_total").counter().count())
                .isEqualTo((double) (SPANS - spansOn("self")));
    }

    @Test
    void othersTakeTheTracesOfAnOwnerThatRefuses() throws Exception {
        failures.put("a", new PushOutcome.Refused(full));
        push();
        assertEachTraceIsWholeOnOneOf("self", "b");
    }

    @Test
    void theTracesOfAnOwnerAtATenantsLimitWaitForIt() throws Exception {
        failures.put(
                "a",
                new PushOutcome.Refused(
                        IngestBackpressureException.ofTenantLimit("limit", "many", Duration.ZERO)));

        assertThatTheClientMustRetry();
    }

    @Test
    void aRequestThatAllRefuseIsCertainlyNotStored() {
        failures.put("a", new PushOutcome.Refused(full));
        failures.put("b", new PushOutcome.Refused(full));
        peer.stopAccepting();
        assertThatExceptionOfType(IngestBackpressureException.class)
                .isThrownBy(this::push)
                .matches(failure -> !failure.mayBeStored());
        assertThat(stored).isEmpty();
    }

    @Test
    void thisInstanceStandsInForAStalledOwner() throws Exception {
        failures.put("a", new PushOutcome.Stalled(full));
        push();
        assertEachTraceIsWholeOnOneOf("self", "b");
    }

    @Test
    void nobodyStandsInWhileTheLogFailsHereToo() {
        failures.put("a", new PushOutcome.Stalled(full));
        log.works = false;
        assertThatTheClientMustRetry();
    }

    @Test
    void spansThatMayBeStoredGoToNobodyElse() {
        failures.put("a", new PushOutcome.Unknown(full));
        assertThatTheClientMustRetry();
    }

    @Test
    void refusalsOfAllOwnersAddUp() throws Exception {
        result = new PushResult(List.of(new PushResult.Refusal("trace_too_large", 2, "too large")));
        assertThat(push().refusals())
                .containsExactly(new PushResult.Refusal("trace_too_large", 6, "too large"));
    }

    private void assertThatTheClientMustRetry() {
        assertThatExceptionOfType(IngestBackpressureException.class)
                .isThrownBy(this::push)
                .matches(IngestBackpressureException::mayBeStored);
        assertThat(spansOn("self") + spansOn("b")).isPositive().isLessThan(SPANS);
    }

    private void assertEachTraceIsWholeOnOneOf(String... members) {
        assertThat(stored.values())
                .hasSize(TRACES)
                .allSatisfy(
                        on -> assertThat(on).hasSize(SPANS_PER_TRACE).containsOnly(on.getFirst()))
                .extracting(List::getFirst)
                .containsOnly(members);
    }

    private long spansOn(String member) {
        return stored.values().stream().flatMap(List::stream).filter(member::equals).count();
    }

    private PushResult store(String member, SpanBatch batch) {
        for (int span = 0; span < batch.spanCount(); span++) {
            stored.computeIfAbsent(batch.traceId(span), _ -> new ArrayList<>()).add(member);
        }
        return result;
    }

    /** Sends a request in which the spans of different traces alternate. */
    private PushResult push() throws OtlpException, IngestBackpressureException {
        ScopeSpans.Builder spans = ScopeSpans.newBuilder();
        for (int span = 0; span < SPANS; span++) {
            spans.addSpans(
                    Span.newBuilder()
                            .setTraceId(
                                    ByteString.copyFrom(
                                            new TraceId(0, 1L + span % TRACES).toBytes()))
                            .setSpanId(
                                    ByteString.copyFrom(
                                            ByteBuffer.allocate(8).putLong(span + 1L).array())));
        }
        TracesData request =
                TracesData.newBuilder()
                        .addResourceSpans(ResourceSpans.newBuilder().addScopeSpans(spans))
                        .build();
        return router.push(new TenantId("shop"), OtlpScanner.scan(request.toByteArray()));
    }

    /** Routing asks the store only whether its log works. */
    private static final class Log implements PeerLocalSpans {

        boolean works = true;

        @Override
        public void proveLog() throws IOException {
            if (!works) {
                throw new IOException("the bucket is down");
            }
        }

        @Override
        public void begin(UUID incarnation, RecentRequests requests) {}

        @Override
        public void restoreRequests(Set<UUID> members, RecentRequests requests) {}

        @Override
        public Duration unstoredAge() {
            return Duration.ZERO;
        }

        @Override
        public boolean isFenced() {
            return false;
        }

        @Override
        public void checkFence() {}

        @Override
        public Optional<String> logProblem() {
            return Optional.empty();
        }

        @Override
        public void awaitLogRoom() {}

        @Override
        public void syncLog() {}

        @Override
        public void trimLog() {}

        @Override
        public void takeOver(UUID incarnation) {}

        @Override
        public void retainTakeovers(Set<UUID> members) {}

        @Override
        public void deleteLeftovers(Set<UUID> members) {}

        @Override
        public boolean drain() {
            return true;
        }

        @Override
        public void deleteLocalBlocks() {}
    }
}
