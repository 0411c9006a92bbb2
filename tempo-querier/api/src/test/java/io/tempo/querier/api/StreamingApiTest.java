package io.tempo.querier.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.grpc.GrpcClients;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.tempo.core.tempopb.QueryRangeRequest;
import io.tempo.core.tempopb.QueryRangeResponse;
import io.tempo.core.tempopb.Sample;
import io.tempo.core.tempopb.SearchRequest;
import io.tempo.core.tempopb.SearchResponse;
import io.tempo.core.tempopb.StreamingQuerierGrpc;
import io.tempo.core.tempopb.TraceSearchMetadata;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.Golden;
import io.tempo.core.testing.TestServers;
import io.tempo.querier.Querier;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.api.request.QueryLimits;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.queue.LocalWorkers;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.function.ToIntFunction;

/** Streams while their queries run; the test decides when a querier may do its next job. */
@Timeout(300)
final class StreamingApiTest {

    private FrontendKit kit;
    private QueryApi api;
    private Server server;
    private StreamingQuerierGrpc.StreamingQuerierStub client;
    private LocalWorkers workers;
    private final Semaphore jobs = new Semaphore(0);
    private final CountDownLatch begun = new CountDownLatch(1);
    private final CountDownLatch stopped = new CountDownLatch(1);

    @BeforeEach
    void start() throws Exception {
        kit = new FrontendKit();
        Querier querier = TestQueriers.of(kit.store);
        workers =
                new LocalWorkers(
                        kit.queue,
                        (job, control) -> {
                            begun.countDown();
                            Eventually.until(
                                    "the job may run or is cancelled",
                                    () -> control.isCancelled() || jobs.tryAcquire());
                            if (control.isCancelled()) {
                                stopped.countDown();
                                throw new CancellationException();
                            }
                            return querier.run(job, control);
                        },
                        1,
                        1,
                        0);
        api =
                new QueryApi(
                        kit.frontend,
                        kit.config,
                        tenant -> new QueryLimits(Duration.ZERO, Duration.ZERO, 0, 0, 100, false, false),
                        Clock.systemUTC());
        ServerBuilder builder = TestServers.builder();
        api.registerStreams(builder, "");
        server = builder.build();
        server.start().join();
        client =
                GrpcClients.builder("gproto+http://localhost:" + server.activeLocalPort() + "/")
                        .responseTimeout(Duration.ZERO)
                        .build(StreamingQuerierGrpc.StreamingQuerierStub.class);
    }

    @AfterEach
    void stop() throws Exception {
        jobs.release(1000);
        kit.queue.close();
        workers.close();
        server.stop().join();
        api.close();
    }

    /** Collects what a stream brings. */
    private static final class Received<Q, M> implements ClientResponseObserver<Q, M> {
        private final BlockingQueue<M> messages = new LinkedBlockingQueue<>();
        private final CountDownLatch end = new CountDownLatch(1);
        private volatile Throwable error;
        private ClientCallStreamObserver<Q> call;

        @Override
        public void beforeStart(ClientCallStreamObserver<Q> stream) {
            call = stream;
        }

        @Override
        public void onNext(M message) {
            messages.add(message);
        }

        @Override
        public void onError(Throwable cause) {
            error = cause;
            end.countDown();
        }

        @Override
        public void onCompleted() {
            end.countDown();
        }
    }

    /**
     * Lets one job finish, and returns the first message that counts it. A waiting query also
     * reports its progress every second, so earlier messages can be empty.
     */
    private <M> M firstPartial(Received<?, M> received, ToIntFunction<M> completedJobs)
            throws InterruptedException {
        jobs.release();
        M message = received.messages.take();
        while (completedJobs.applyAsInt(message) == 0) {
            message = received.messages.take();
        }
        return message;
    }

    @Test
    void tracesComeAsTheyAreFound() throws Exception {
        Received<SearchRequest, SearchResponse> received = new Received<>();
        client.search(
                SearchRequest.newBuilder()
                        .setQuery("{ }")
                        .setLimit(1000)
                        .setStart((int) Golden.WINDOW_START_SECONDS)
                        .setEnd((int) Golden.WINDOW_END_SECONDS)
                        .build(),
                received);
        SearchResponse first = firstPartial(received, m -> m.getMetrics().getCompletedJobs());
        assertThat(first.getTracesCount()).isPositive();
        assertThat(first.getMetrics().getCompletedJobs())
                .isPositive()
                .isLessThan(first.getMetrics().getTotalJobs());
        assertThat(received.end.getCount()).as("not the end yet").isEqualTo(1);

        jobs.release(1000);
        received.end.await();
        assertThat(received.error).isNull();
        List<SearchResponse> rest = new ArrayList<>();
        received.messages.drainTo(rest);
        assertThat(rest.getLast().getTracesList())
                .hasSize(FrontendKit.TRACES)
                .extracting(TraceSearchMetadata::getStartTimeUnixNano)
                .isSortedAccordingTo((a, b) -> Long.compareUnsigned(b, a));
        Set<String> ids = new HashSet<>();
        rest.getLast().getTracesList().forEach(trace -> ids.add(trace.getTraceID()));
        assertThat(first.getTracesList())
                .allMatch(trace -> ids.contains(trace.getTraceID()), "is in the answer, too");
    }

    @Test
    void intervalsComeOnceTheyAreComplete() throws Exception {
        Received<QueryRangeRequest, QueryRangeResponse> received = new Received<>();
        client.metricsQueryRange(
                QueryRangeRequest.newBuilder()
                        .setQuery("{ } | count_over_time()")
                        .setStart(Golden.START_SECONDS * 1_000_000_000L)
                        .setEnd((Golden.START_SECONDS + Golden.SECONDS) * 1_000_000_000L)
                        .setStep(60_000_000_000L)
                        .build(),
                received);
        List<QueryRangeResponse> partial = new ArrayList<>();
        partial.add(firstPartial(received, m -> m.getMetrics().getCompletedJobs()));
        jobs.release(1000);
        received.end.await();
        assertThat(received.error).isNull();
        received.messages.drainTo(partial);
        QueryRangeResponse whole = partial.removeLast();
        assertThat(whole.getSeriesList())
                .singleElement()
                .satisfies(series -> assertThat(series.getSamplesCount()).isEqualTo(31));
        // What was sent before agrees with the end, and was sent once.
        List<Sample> early = new ArrayList<>();
        partial.forEach(p -> p.getSeriesList().forEach(s -> early.addAll(s.getSamplesList())));
        assertThat(whole.getSeries(0).getSamplesList()).containsAll(early);
        assertThat(early).doesNotHaveDuplicates();
    }

    @Test
    void aClientThatCancelsStopsTheWork() throws Exception {
        Received<SearchRequest, SearchResponse> received = new Received<>();
        client.search(
                SearchRequest.newBuilder()
                        .setQuery("{ }")
                        .setStart((int) Golden.WINDOW_START_SECONDS)
                        .setEnd((int) Golden.WINDOW_END_SECONDS)
                        .build(),
                received);
        begun.await();
        received.call.cancel("enough", null);
        stopped.await();
        assertThat(kit.answers.used()).isZero();
    }
}
