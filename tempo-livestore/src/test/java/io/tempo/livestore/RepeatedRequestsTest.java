package io.tempo.livestore;

import static io.tempo.livestore.LiveStoreKit.TENANT;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** A request that a client repeats is stored once. */
class RepeatedRequestsTest {
    private final AtomicLong nanos = new AtomicLong();
    private final RecentRequests requests =
            new RecentRequests(10_000, nanos::get, new SimpleMeterRegistry().counter("repeated"));
    private final AtomicInteger stored = new AtomicInteger();
    private PushResult result = PushResult.ALL_STORED;

    private PushResult store(TenantId unusedTenant, SpanBatch unusedBatch) {
        stored.incrementAndGet();
        return result;
    }

    private static SpanBatch request(int number) {
        return LiveStoreKit.batch(Requests.trace(1, number, 2, Instant.EPOCH));
    }

    private PushResult push(int number) throws IngestBackpressureException {
        return requests.pushOnce(TENANT, request(number), this::store);
    }

    @Test
    void aRepetitionGetsTheFirstAnswerForFiveMinutes() throws Exception {
        result = new PushResult(List.of(new PushResult.Refusal("trace_too_large", 1, "large")));
        PushResult first = push(1);
        result = PushResult.ALL_STORED;
        nanos.addAndGet(Duration.ofSeconds(299).toNanos());

        assertThat(push(1)).isEqualTo(first);
        assertThat(stored).hasValue(1);

        nanos.addAndGet(Duration.ofSeconds(2).toNanos());
        push(1);
        assertThat(stored).hasValue(2);
    }

    @Test
    void otherSpansAndOtherTenantsAreStored() throws Exception {
        push(1);
        push(2);
        requests.pushOnce(new TenantId("other"), request(1), this::store);

        assertThat(stored).hasValue(3);
    }

    @Test
    void forgettingCoversOnlyTheTenantsEarlierRequestsAlsoInFront() throws Exception {
        RecentRequests front = requests.inFront(new SimpleMeterRegistry().counter("front"));
        SpanSink owner = (tenant, batch) -> requests.pushOnce(tenant, batch, this::store);
        TenantId other = new TenantId("other");
        front.pushOnce(TENANT, request(1), owner);
        front.pushOnce(other, request(1), owner);
        Runnable forgetting = requests.forgetting(TENANT);
        nanos.incrementAndGet();
        front.pushOnce(TENANT, request(2), owner);

        forgetting.run();

        front.pushOnce(other, request(1), owner);
        front.pushOnce(TENANT, request(2), owner);
        assertThat(stored).hasValue(3);
        front.pushOnce(TENANT, request(1), owner);
        assertThat(stored).hasValue(4);
    }

    @Test
    void aRequestOfWhichNothingWasStoredIsTriedAgain() throws Exception {
        SpanSink full =
                (_, _) -> {
                    throw new IngestBackpressureException("full", Duration.ZERO);
                };
        assertThatThrownBy(() -> requests.pushOnce(TENANT, request(1), full)).hasMessage("full");
        result = new PushResult(List.of(new PushResult.Refusal("live_traces_exceeded", 2, "many")));
        push(1);
        result = PushResult.ALL_STORED;

        assertThat(push(1)).isEqualTo(PushResult.ALL_STORED);
    }

    @Test
    void aRepetitionWaitsForAnAttemptThatIsUnderWay() throws Exception {
        FutureTask<PushResult> repetition = new FutureTask<>(() -> push(1));

        requests.pushOnce(
                TENANT,
                request(1),
                (tenant, batch) -> {
                    Thread thread = Thread.ofPlatform().start(repetition);
                    Eventually.until(
                            "the repetition waits",
                            () -> thread.getState() == Thread.State.WAITING);
                    return store(tenant, batch);
                });

        assertThat(repetition.get()).isEqualTo(PushResult.ALL_STORED);
        assertThat(stored).hasValue(1);
    }

    @Test
    void theOldestRequestsAreForgottenWhenTheMemoryIsFull() throws Exception {
        for (int number = 1; number <= 100; number++) {
            push(number);
        }
        push(100);
        assertThat(stored).hasValue(100);

        push(1);
        assertThat(stored).hasValue(101);
    }
}
