package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.auth.InternalToken;
import io.tempo.core.config.GrpcClientConfig;
import io.tempo.core.config.QuerierConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.server.GrpcChannels;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TestServers;
import io.tempo.querier.Querier;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.job.JobRunner;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/** A querier between query-frontends that come and go. */
@Timeout(300)
final class FrontendPullersTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    private final List<AutoCloseable> open = new ArrayList<>();
    private volatile List<Endpoint> known = List.of();
    private volatile boolean lookupFails;
    private final AtomicInteger resolved = new AtomicInteger();
    private FrontendKit first;
    private FrontendKit second;

    @BeforeEach
    void start() throws Exception {
        first = new FrontendKit();
        second = new FrontendKit();
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable part : open.reversed()) {
            part.close();
        }
    }

    private Endpoint serve(FrontendKit kit) {
        ServerBuilder builder = TestServers.builder();
        JobServer.register(builder, kit.queue, 16 << 20);
        Server server = builder.build();
        server.start().join();
        open.add(server::stop);
        open.add(kit.queue);
        return Endpoint.of("127.0.0.1", server.activeLocalPort());
    }

    private List<Endpoint> resolve(String address) throws IOException {
        resolved.incrementAndGet();
        if (lookupFails) {
            throw new UnknownHostException(address);
        }
        return known;
    }

    private FrontendPullers querier(int maxConcurrent, int perFrontend, JobRunner runner)
            throws IOException {
        GrpcClientConfig config =
                ConfigLoader.fromYaml("{}").querier().frontendWorker().grpcClientConfig();
        FrontendPullers pullers =
                new FrontendPullers(
                        new FrontendPullers.Settings(
                                List.of("frontends:9095"),
                                Duration.ofMillis(10),
                                "test",
                                maxConcurrent,
                                perFrontend,
                                0,
                                0,
                                LONG,
                                config.backoffConfig()),
                        this::resolve,
                        GrpcChannels.of("test", config),
                        runner, new SimpleMeterRegistry());
        open.add(pullers);
        return pullers;
    }

    private void awaitSlots(int ofFirst, int ofSecond) {
        Eventually.value(
                "the frontends have their slots",
                () -> List.of(first.queue.slots(), second.queue.slots()),
                List.of(ofFirst, ofSecond)::equals);
    }

    @Test
    void slotsAreSharedOutOverTheFrontendsThatThereAre() throws Exception {
        Endpoint one = serve(first);
        Endpoint two = serve(second);
        assertThat(first.queue.slots()).isZero();
        FrontendPullers querier = querier(6, 0, TestQueriers.of(first.store));
        assertThat(querier.unreadyReason().orElseThrow()).contains("frontends:9095");
        known = List.of(one);
        awaitSlots(6, 0);
        Eventually.value("the querier is ready", querier::unreadyReason, Optional::isEmpty);
        assertThat(first.queue.slots()).isPositive();
        known = List.of(two, one, one);
        awaitSlots(3, 3);
        known = List.of(two);
        first.queue.close();
        awaitSlots(0, 6);
        lookupFails = true; // the open connection stays
        assertThat(second.searchText("{ status = error }", 10)).contains("TraceMatch");
        assertThat(second.queue.slots()).isEqualTo(6);
        lookupFails = false;
        known = List.of();
        second.queue.close();
        awaitSlots(0, 0);
        Eventually.value(
                "no frontend is left",
                querier::unreadyReason,
                reason -> reason.orElse("").contains("was found"));
    }

    @Test
    void aFrontendThatIsNotListedIsKeptWhileItIsUp() throws Exception {
        Endpoint one = serve(first);
        Endpoint two = serve(second);
        known = List.of(one, two);
        querier(4, 0, TestQueriers.of(first.store));
        awaitSlots(2, 2);
        // An answer shows that the querier knows of the connection, too.
        assertThat(first.searchText("{ status = error }", 10)).contains("TraceMatch");
        known = List.of(two);
        int lookups = resolved.get();
        Eventually.until("names were looked up again", () -> resolved.get() > lookups + 2);
        assertThat(List.of(first.queue.slots(), second.queue.slots())).containsExactly(2, 2);
        assertThat(first.searchText("{ status = error }", 10)).contains("TraceMatch");
        first.queue.close();
        awaitSlots(0, 4);
    }

    @Test
    void aFrontendWhoseNameIsGoneIsNotDialledAgain() throws Exception {
        known = List.of(serve(first));
        FrontendPullers querier = querier(2, 0, TestQueriers.of(first.store));
        awaitSlots(2, 0);

        lookupFails = true;
        first.queue.close();

        Eventually.value(
                "no frontend is left",
                querier::unreadyReason,
                reason -> reason.orElse("").contains("was found"));
    }

    @Test
    void moreFrontendsThanSlotsHaveOneEach() throws Exception {
        known = List.of(serve(first), serve(second));
        querier(1, 0, TestQueriers.of(first.store));
        awaitSlots(1, 1);
        assertThat(first.searchText("{ }", 1000)).isEqualTo(second.searchText("{ }", 1000));
    }

    @Test
    void eachFrontendMayHaveAsManySlots() throws Exception {
        known = List.of(serve(first), serve(second));
        querier(1, 3, TestQueriers.of(first.store));
        awaitSlots(3, 3);
    }

    @Test
    void aFrontendThatIsNotThereYetIsWaitedFor() throws Exception {
        Endpoint one = serve(first);
        Endpoint absent = Endpoint.of("127.0.0.1", 1);
        known = List.of(absent, one);
        FrontendPullers querier = querier(4, 0, TestQueriers.of(first.store));
        awaitSlots(2, 0);
        Eventually.value("the querier is ready", querier::unreadyReason, Optional::isEmpty);
    }

    @Test
    void jobsUnderWayAreFinishedBeforeAQuerierLeaves() throws Exception {
        known = List.of(serve(first));
        CountDownLatch started = new CountDownLatch(2);
        CountDownLatch gate = new CountDownLatch(1);
        AtomicInteger cancelled = new AtomicInteger();
        AtomicInteger jobs = new AtomicInteger();
        Querier real = TestQueriers.of(first.store);
        JobRunner slow =
                (job, control) -> {
                    jobs.incrementAndGet();
                    started.countDown();
                    try {
                        gate.await();
                    } catch (InterruptedException e) {
                        throw new IllegalStateException(e);
                    }
                    if (control.isCancelled()) {
                        cancelled.incrementAndGet();
                    }
                    return real.run(job, control);
                };
        FrontendPullers leaving = querier(2, 0, slow);
        CompletableFuture<String> answer =
                CompletableFuture.supplyAsync(
                        () -> {
                            try {
                                return first.searchText("{ }", 1000);
                            } catch (InterruptedException e) {
                                throw new AssertionError(e);
                            }
                        });
        started.await();
        Thread closing =
                Thread.startVirtualThread(
                        () -> {
                            try {
                                leaving.close();
                            } catch (InterruptedException e) {
                                throw new AssertionError(e);
                            }
                        });
        awaitSlots(0, 0);
        gate.countDown();
        closing.join();
        // Another querier does the rest; none of the jobs was given twice.
        Endpoint again = serve(first);
        GrpcClientConfig config =
                ConfigLoader.fromYaml("{}").querier().frontendWorker().grpcClientConfig();
        GrpcChannels channels = GrpcChannels.of("test", config);
        open.add(channels);
        try (JobPuller other =
                new JobPuller(
                        new JobPuller.Settings(again, "other", 2, 0, 0, config.backoffConfig()),
                        channels,
                        real,
                        Runnable::run)) {
            assertThat(answer.get().split("TraceMatch\\[")).hasSize(FrontendKit.TRACES + 1);
            assertThat(other.isConnected()).isTrue();
        }
        assertThat(cancelled.get()).isZero();
        assertThat(jobs.get()).isEqualTo(2);
    }

    @Test
    void queriersComeAndGoAndNoQueryFails() throws Exception {
        known = List.of(serve(first));
        String expected;
        try (FrontendPullers one = querier(2, 0, TestQueriers.of(first.store))) {
            expected = first.searchText("{ status = error }", 50);
            assertThat(one.unreadyReason()).isEmpty();
        }
        for (int round = 0; round < 5; round++) {
            FrontendPullers old = querier(2, 0, TestQueriers.of(first.store));
            Eventually.until("the first frontend has slots", () -> first.queue.slots() > 0);
            CompletableFuture<String> answer =
                    CompletableFuture.supplyAsync(
                            () -> {
                                try {
                                    return first.searchText("{ status = error }", 50);
                                } catch (InterruptedException e) {
                                    throw new AssertionError(e);
                                }
                            });
            try (FrontendPullers next = querier(2, 0, TestQueriers.of(first.store))) {
                Eventually.value(
                        "the next querier is ready", next::unreadyReason, Optional::isEmpty);
                old.close();
                assertThat(answer.get()).isEqualTo(expected);
            }
            awaitSlots(0, 0);
        }
    }

    @Test
    void addressesAreCheckedWhenItStarts() {
        assertThatThrownBy(() -> open("frontend"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("querier.frontend_worker.frontend_address")
                .hasMessageContaining("expected host:port");
        assertThatThrownBy(() -> open("dnsx+frontend:1"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("expected host:port");
        assertThatThrownBy(() -> open("' , '"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("is empty");
    }

    private void open(String address) throws IOException {
        QuerierConfig config =
                ConfigLoader.fromYaml(
                                "querier: {frontend_worker: {frontend_address: %s}}"
                                        .formatted(address))
                        .querier();
        FrontendPullers.open(InternalToken.NONE, config, 0, 0, LONG, TestQueriers.of(first.store), new SimpleMeterRegistry());
    }

    @Test
    void namesStandForAllTheirAddresses() throws Exception {
        DnsResolver dns = new DnsResolver();
        assertThat(dns.resolve("127.0.0.1:9095")).containsExactly(Endpoint.of("127.0.0.1", 9095));
        assertThat(dns.resolve("[::1]:9095")).containsExactly(Endpoint.of("::1", 9095));
        for (String form :
                List.of("localhost:9095", "dns+localhost:9095", "dns:///localhost:9095")) {
            assertThat(dns.resolve(form))
                    .as(form)
                    .isNotEmpty()
                    .allMatch(e -> e.host().equals("localhost") && e.port() == 9095)
                    .anyMatch(
                            e ->
                                    List.of("127.0.0.1", "0:0:0:0:0:0:0:1", "::1")
                                            .contains(e.ipAddr()));
        }
        assertThat(DnsResolver.target("_grpc._tcp.x", "10 50 9095 a.example."))
                .isEqualTo(Endpoint.of("a.example", 9095));
        assertThatThrownBy(() -> DnsResolver.target("_grpc._tcp.x", "10 50 a.example."))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("_grpc._tcp.x");
        assertThatThrownBy(() -> dns.resolve("does-not-exist.invalid:1"))
                .isInstanceOf(IOException.class);
    }
}
