package io.tempo.core.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/** Reads that get no response, with a short stall. */
@Timeout(300)
final class SilentBucketTest {

    private final MeterRegistry metrics = new SimpleMeterRegistry();
    private final CountDownLatch end = new CountDownLatch(1);
    private final AtomicInteger reconnects = new AtomicInteger();
    private final AtomicInteger requests = new AtomicInteger();
    private volatile boolean isSilent;
    private final BucketClient client = newClient(Duration.ZERO);

    private BucketClient newClient(Duration hedgeAt) {
        Bucket bucket =
                (Bucket)
                        Proxy.newProxyInstance(
                                Bucket.class.getClassLoader(),
                                new Class<?>[] {Bucket.class},
                                (_, method, _) ->
                                        switch (method.getName()) {
                                            case "list" -> list();
                                            case "reconnect" -> reconnects.incrementAndGet();
                                            default -> "test";
                                        });
        BackoffConfig backoff = new BackoffConfig(Duration.ZERO, Duration.ZERO);
        return new BucketClient(
                bucket,
                new BucketSettings("", 10, backoff, hedgeAt, 2, 1, PartSizes.of(0), 1, 0),
                new RequestMetrics(metrics),
                Duration.ofMillis(500));
    }

    private Bucket.Page list() throws BucketException {
        if (isSilent) {
            var _ = waitFor(end);
        }
        return new Bucket.Page(List.of(), List.of(), null);
    }

    private static String waitFor(CountDownLatch latch) throws BucketException {
        try {
            latch.await();
            return "late";
        } catch (InterruptedException e) {
            throw new BucketException(BucketException.Kind.OTHER, "interrupted", e);
        }
    }

    @BeforeEach
    void connect() throws IOException {
        client.write("write", "x", (_, _) -> {});
    }

    @AfterEach
    void close() {
        client.close();
        end.countDown();
    }

    @Test
    void aStalledReadIsSentAgainAfterAReconnect() throws IOException {
        BucketClient.Request<String> read =
                (_, _) -> reconnects.get() == 0 ? waitFor(end) : "on a new connection";

        assertThat(client.read("read", "x", read)).isEqualTo("on a new connection");
    }

    @Test
    void aReadIsSentAgainAfterAReconnectAlsoIfItsHedgeHasStalled() throws IOException {
        BucketClient.Request<String> read =
                (_, _) -> reconnects.get() == 0 ? waitFor(end) : "on a new connection";

        try (BucketClient hedging = newClient(Duration.ofMillis(1))) {
            assertThat(hedging.read("read", "x", read)).isEqualTo("on a new connection");
        }
    }

    @Test
    void theFirstRequestKeepsRunningBesideTheSecond() throws IOException {
        CountDownLatch second = new CountDownLatch(1);
        BucketClient.Request<String> read =
                (_, _) -> {
                    if (requests.incrementAndGet() == 1) {
                        return waitFor(second);
                    }
                    second.countDown();
                    throw new BucketException(BucketException.Kind.TRANSIENT, "refused", null);
                };

        assertThat(client.read("read", "x", read)).isEqualTo("late");
        assertThat(requests).hasValue(2);
    }

    @Test
    void aSlowObjectIsAwaitedWhileTheBucketRespondsToProbes() throws IOException {
        CountDownLatch probed = new CountDownLatch(1);
        Thread.startVirtualThread(() -> {
            Eventually.until("more stalls than a silence", () -> reconnects.get() > 4);
            probed.countDown();
        });

        assertThat(client.<String>read("read", "x", (_, _) -> waitFor(probed))).isEqualTo("late");
    }

    @Test
    void aSilentBucketFailsReadsAtOnceUntilAProbeGetsAResponse() {
        isSilent = true;
        assertThatThrownBy(() -> client.read("read", "x", (_, _) -> waitFor(end)))
                .hasMessageStartingWith("cannot read testx at test: no response for ");

        assertThatThrownBy(() -> client.read("read", "y", (_, _) -> requests.incrementAndGet()))
                .hasMessageContaining("no response for ");
        assertThat(requests).hasValue(0);
        assertThat(metrics.counter("tempodb_backend_request_failures").count()).isEqualTo(2);

        isSilent = false;
        Eventually.passes("reads are sent again", () -> client.read("read", "y", (_, _) -> "y"));
    }

    @Test
    void writesAreSentOnceAlsoWhileTheBucketIsSilent() throws IOException {
        isSilent = true;
        assertThatThrownBy(() -> client.read("read", "x", (_, _) -> waitFor(end)))
                .isInstanceOf(IOException.class);

        client.write("write", "x", (_, _) -> requests.incrementAndGet());

        assertThat(requests).hasValue(1);
    }
}
