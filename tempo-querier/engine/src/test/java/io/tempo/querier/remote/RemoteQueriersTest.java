package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.tempo.core.config.GrpcClientConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.server.GrpcChannels;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TcpRelay;
import io.tempo.core.testing.TestServers;
import io.tempo.core.traceql.engine.TraceQlEvaluationException;
import io.tempo.querier.Querier;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.PartialResultListener;
import io.tempo.querier.frontend.SearchAnswer;
import io.tempo.querier.frontend.SearchPage;
import io.tempo.querier.frontend.queue.LocalWorkers;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.SearchTask;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Queriers that pull jobs over a real connection. */
@Timeout(300)
final class RemoteQueriersTest {

    private static final int MAX_MESSAGE = 16 << 20;

    private static final String[] SEARCHES = {
        "{ status = error }",
        "{ } | select(span.tags, name)",
        "{ kind = client } | by(resource.service.name) | count() > 1",
        "{ } > { status = error }"
    };

    private static final String[] METRICS = {
        "{ } | rate() by (resource.service.name)",
        "{ } | quantile_over_time(duration, .5, .9) by (kind)",
        "{ } | avg_over_time(span.ratio)",
        "({ status = error } | count_over_time()) / ({ } | count_over_time())",
        "{ } | compare({ status = error })"
    };

    private FrontendKit kit;
    private Server server;
    private String address;
    private final List<GrpcChannels> channels = new ArrayList<>();
    private final ExecutorService workers = Executors.newCachedThreadPool();

    @BeforeEach
    void start() throws Exception {
        // A busy machine may lose a connection, and with it a job, that no test means to be lost.
        kit =
                new FrontendKit(
                        """
                        query_frontend:
                          max_retries: 10
                          search: {target_bytes_per_job: 1}
                          metrics: {target_bytes_per_job: 1}
                        """);
        ServerBuilder builder = TestServers.builder();
        JobServer.register(builder, kit.queue, MAX_MESSAGE);
        server = builder.build();
        server.start().join();
        address = "localhost:" + server.activeLocalPort();
    }

    @AfterEach
    void stop() {
        kit.queue.close();
        server.stop().join();
        channels.forEach(GrpcChannels::close);
        workers.shutdown();
    }

    private JobPuller querier(JobRunner runner, int slots, int maxMessage) throws IOException {
        return querier(runner, slots, 0, maxMessage);
    }

    private JobPuller querier(JobRunner runner, int slots, int scans, int maxMessage)
            throws IOException {
        return querier(runner, slots, scans, 0, maxMessage);
    }

    private JobPuller querier(JobRunner runner, int slots, int scans, int waiting, int maxMessage)
            throws IOException {
        GrpcClientConfig config =
                ConfigLoader.fromYaml(
                                "querier: {frontend_worker: {grpc_client_config:"
                                        + " {max_send_msg_size: %d}}}".formatted(maxMessage))
                        .querier()
                        .frontendWorker()
                        .grpcClientConfig();
        GrpcChannels own = GrpcChannels.of("test", config);
        channels.add(own);
        return new JobPuller(
                new JobPuller.Settings(
                        Endpoint.parse(address),
                        "test",
                        slots,
                        scans,
                        waiting,
                        config.backoffConfig()),
                own,
                runner,
                workers);
    }

    @Test
    void answersAreThoseOfQueriersInTheProcess() throws Exception {
        FrontendKit local = new FrontendKit();
        LocalWorkers workers = new LocalWorkers(local.queue, TestQueriers.of(local.store), 2, 2, 0);
        try (JobPuller querier = querier(TestQueriers.of(kit.store), 3, MAX_MESSAGE)) {
            for (String query : SEARCHES) {
                assertThat(kit.searchText(query, 12))
                        .as(query)
                        .isEqualTo(local.searchText(query, 12))
                        .contains("TraceMatch");
            }
            for (String query : METRICS) {
                assertThat(kit.seriesText(query))
                        .as(query)
                        .isEqualTo(local.seriesText(query))
                        .contains("samples");
            }
            assertThat(querier.isConnected()).isTrue();
        } finally {
            local.queue.close();
            workers.close();
        }
    }

    @Test
    void itHasNoMoreScansAtATimeThanItSays() throws Exception {
        Querier real = TestQueriers.of(kit.store);
        AtomicInteger running = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        JobRunner counting =
                (job, control) -> {
                    most.accumulateAndGet(running.incrementAndGet(), Math::max);
                    try {
                        return real.run(job, control);
                    } finally {
                        running.decrementAndGet();
                    }
                };
        try (JobPuller querier = querier(counting, 4, 1, MAX_MESSAGE)) {
            assertThat(everything()).contains("TraceMatch");
            assertThat(most).hasValue(1);
            assertThat(querier.isConnected()).isTrue();
        }
    }

    @Test
    void scansThatWaitForABucketAreUnderWayTogether() throws Exception {
        Querier real = TestQueriers.of(kit.store);
        AtomicInteger begun = new AtomicInteger();
        JobRunner waiting =
                (job, control) -> {
                    begun.incrementAndGet();
                    Eventually.until("all have begun", () -> begun.get() >= FrontendKit.BLOCKS);
                    return real.run(job, control);
                };
        try (var _ = querier(waiting, 1, 1, FrontendKit.BLOCKS, MAX_MESSAGE)) {
            assertThat(kit.seriesText("{ } | rate()")).contains("samples");
        }
    }

    @Test
    void resultsAreCachedForOtherRangesAndComeInPages() throws Exception {
        kit.results.resize(1 << 24);
        try (var _ = querier(TestQueriers.of(kit.store), 2, MAX_MESSAGE)) {
            List<TraceMatch> traces = new ArrayList<>();
            Optional<SearchPage> page = Optional.of(SearchPage.FIRST);
            while (page.isPresent()) {
                SearchAnswer answer = search(FrontendKit.search("{ }", 150), page.get());
                traces.addAll(answer.traces());
                page = answer.next();
            }
            SearchTask all = FrontendKit.search("{ }", 1000);
            assertThat(traces).isEqualTo(search(all, SearchPage.FIRST).traces());
            SearchTask wider =
                    new SearchTask(
                            all.question(),
                            new SearchTask.Limits(1, all.endNanos() + 1, 1000, 3, 1L << 40));
            assertThat(search(wider, SearchPage.FIRST).work().work().bytes()).isZero();
        }
    }

    private SearchAnswer search(SearchTask task, SearchPage page) throws InterruptedException {
        return kit.frontend.search(FrontendKit.query(), task, page, PartialResultListener.unwanted());
    }

    @Test
    void aQuerierThatLeavesLeavesItsJobsToOthers() throws Exception {
        CountDownLatch stuck = new CountDownLatch(2);
        JobPuller leaving =
                querier(
                        (job, control) -> {
                            stuck.countDown();
                            Eventually.until("the job is cancelled", control::isCancelled);
                            throw new CancellationException();
                        },
                        2,
                        MAX_MESSAGE);
        CompletableFuture<String> answer = CompletableFuture.supplyAsync(this::everything);
        stuck.await();
        try (JobPuller staying = querier(TestQueriers.of(kit.store), 2, MAX_MESSAGE)) {
            leaving.close();
            assertThat(answer.get().split("TraceMatch\\[")).hasSize(FrontendKit.TRACES + 1);
            assertThat(staying.isConnected()).isTrue();
        }
    }

    private String everything() {
        try {
            return kit.searchText("{ }", 1000);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void aQuerierThatComesLateIsGivenWhatWaits() throws Exception {
        CompletableFuture<String> answer = CompletableFuture.supplyAsync(this::everything);
        try (JobPuller late = querier(TestQueriers.of(kit.store), 1, MAX_MESSAGE)) {
            assertThat(answer.get()).contains("TraceMatch");
            assertThat(late.isConnected()).isTrue();
        }
    }

    @Test
    void failuresKeepTheirKind() throws Exception {
        AtomicInteger asked = new AtomicInteger();
        try (JobPuller querier =
                querier(
                        (job, control) -> {
                            throw asked.getAndIncrement() == 0
                                    ? new TraceQlEvaluationException("not on this data")
                                    : new IllegalStateException("a bug");
                        },
                        1,
                        MAX_MESSAGE)) {
            assertThatThrownBy(() -> kit.searchText("{ }", 10))
                    .isInstanceOf(TraceQlEvaluationException.class)
                    .hasMessage("not on this data");
            assertThatThrownBy(() -> kit.searchText("{ }", 10))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("a bug");
            assertThat(querier.isConnected()).isTrue();
        }
    }

    @Test
    void anAnswerThatFitsInNoMessageIsSaidToBeTooLarge() throws Exception {
        try (JobPuller querier = querier(TestQueriers.of(kit.store), 1, 100)) {
            assertThatThrownBy(() -> kit.searchText("{ }", 100))
                    .isInstanceOf(AnswerTooLargeException.class)
                    .hasMessageContaining("more than fit in a message");
            assertThat(querier.isConnected()).isTrue();
        }
    }

    @Test
    void whatTheFrontendDoesNotTakeIsNotSent() throws Exception {
        ServerBuilder builder = TestServers.builder();
        JobServer.register(builder, kit.queue, 1000);
        Server strict = builder.build();
        strict.start().join();
        address = "localhost:" + strict.activeLocalPort();
        try (JobPuller querier = querier(TestQueriers.of(kit.store), 1, MAX_MESSAGE)) {
            assertThatThrownBy(() -> kit.searchText("{ }", 100))
                    .isInstanceOf(AnswerTooLargeException.class)
                    .hasMessageContaining("more than fit in a message");
            // The connection has not suffered.
            assertThat(kit.searchText("{ name = \"nothing\" }", 1)).isEmpty();
            assertThat(querier.isConnected()).isTrue();
        } finally {
            strict.stop().join();
        }
    }

    @Test
    void aJobThatTheQuerierDoesNotTakeFailsItsQueryAndSaysWhy() throws Exception {
        GrpcClientConfig config =
                ConfigLoader.fromYaml(
                                "querier: {frontend_worker: {grpc_client_config:"
                                        + " {max_recv_msg_size: 2000}}}")
                        .querier()
                        .frontendWorker()
                        .grpcClientConfig();
        GrpcChannels small = GrpcChannels.of("test", config);
        channels.add(small);
        JobPuller.Settings settings =
                new JobPuller.Settings(
                        Endpoint.parse(address), "small", 1, 0, 0, config.backoffConfig());
        try (JobPuller querier =
                new JobPuller(settings, small, TestQueriers.of(kit.store), workers)) {
            String longQuery = "{ name = \"" + "x".repeat(4000) + "\" }";
            assertThatThrownBy(() -> kit.searchText(longQuery, 1))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("more than the 2000 of querier small")
                    .hasMessageContaining("max_recv_msg_size");
            assertThat(kit.searchText("{ name = \"nothing\" }", 1)).isEmpty();
            assertThat(querier.isConnected()).isTrue();
        }
    }

    @Test
    void queriersStopWhatNobodyWaitsForAnyMore() throws Exception {
        CountDownLatch working = new CountDownLatch(1);
        CountDownLatch stopped = new CountDownLatch(1);
        AtomicBoolean gone = new AtomicBoolean();
        try (JobPuller querier =
                querier(
                        (job, control) -> {
                            working.countDown();
                            Eventually.until("the job is cancelled", control::isCancelled);
                            stopped.countDown();
                            throw new CancellationException();
                        },
                        1,
                        MAX_MESSAGE)) {
            CompletableFuture<Void> query =
                    CompletableFuture.runAsync(
                            () -> {
                                try {
                                    kit.searchUntil(gone, "{ }");
                                } catch (InterruptedException e) {
                                    throw new AssertionError(e);
                                }
                            });
            working.await();
            gone.set(true);
            assertThatThrownBy(query::join).hasRootCauseInstanceOf(CancellationException.class);
            stopped.await();
            assertThat(querier.isConnected()).isTrue();
        }
    }

    @Test
    void aCancelledJobKeepsItsSlotUntilTheQuerierHasStoppedIt() throws Exception {
        Querier real = TestQueriers.of(kit.store);
        CountDownLatch gate = new CountDownLatch(1);
        AtomicBoolean gone = new AtomicBoolean();
        JobRunner stuckOnce =
                (job, control) -> {
                    if (!gone.getAndSet(true)) {
                        Uninterruptibles.awaitUninterruptibly(gate); // as in a read that hangs
                    }
                    return real.run(job, control);
                };
        try (JobPuller querier = querier(stuckOnce, 1, MAX_MESSAGE)) {
            assertThatThrownBy(() -> kit.searchUntil(gone, "{ }"))
                    .isInstanceOf(CancellationException.class);
            // The only slot is taken, so these are extra jobs beside a slow one.
            assertThat(everything().split("TraceMatch\\[")).hasSize(FrontendKit.TRACES + 1);
            assertThat(kit.queue.isIdle()).isFalse();

            gate.countDown();
            Eventually.until("the slot is free", kit.queue::isIdle);
            assertThat(querier.isConnected()).isTrue();
        } finally {
            gate.countDown();
        }
    }

    @Test
    void aQuerierThatVanishesWithoutAWordLeavesItsJobsToOthers() throws Exception {
        ServerBuilder builder =
                TestServers.builder()
                        .idleTimeout(Duration.ZERO)
                        .pingInterval(Duration.ofSeconds(1));
        JobServer.register(builder, kit.queue, MAX_MESSAGE);
        Server frontend = builder.build();
        frontend.start().join();
        CountDownLatch stuck = new CountDownLatch(1);
        try (TcpRelay relay = new TcpRelay(frontend.activeLocalPort())) {
            address = "127.0.0.1:" + relay.port();
            try (JobPuller vanishing =
                    querier(
                            (job, control) -> {
                                stuck.countDown();
                                Eventually.until("the job is cancelled", control::isCancelled);
                                throw new CancellationException();
                            },
                            1,
                            MAX_MESSAGE)) {
                CompletableFuture<String> answer = CompletableFuture.supplyAsync(this::everything);
                stuck.await();
                relay.cut();
                // Where nobody has to answer within a second to be thought alive.
                address = "127.0.0.1:" + server.activeLocalPort();
                try (JobPuller staying = querier(TestQueriers.of(kit.store), 1, MAX_MESSAGE)) {
                    assertThat(answer.get().split("TraceMatch\\[")).hasSize(FrontendKit.TRACES + 1);
                    assertThat(staying.isConnected()).isTrue();
                }
            }
        } finally {
            frontend.stop().join();
        }
    }
}
