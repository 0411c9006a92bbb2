package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.grpc.stub.StreamObserver;
import io.tempo.core.config.GrpcClientConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.jobs.FrontendMessage;
import io.tempo.core.jobs.JobsGrpc;
import io.tempo.core.jobs.QuerierHello;
import io.tempo.core.jobs.QuerierMessage;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.GrpcChannels;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TestServers;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PatientControl;
import io.tempo.querier.job.Task;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A query-frontend without memory for a job or for what came of it. */
@Timeout(300)
final class JobServerTest {

    private FrontendKit kit;
    private Server server;
    private GrpcChannels channels;
    private JobPuller querier;

    @BeforeEach
    void start() throws Exception {
        kit = new FrontendKit();
        ServerBuilder builder = TestServers.builder();
        JobServer.register(builder, kit.queue, 1 << 20);
        server = builder.build();
        server.start().join();
        GrpcClientConfig config =
                ConfigLoader.fromYaml("{}").querier().frontendWorker().grpcClientConfig();
        channels = GrpcChannels.of("test", config);
        querier =
                new JobPuller(
                        new JobPuller.Settings(
                                Endpoint.of("127.0.0.1", server.activeLocalPort()),
                                "test",
                                1,
                                0,
                                0,
                                config.backoffConfig()),
                        channels,
                        (job, control) -> new JobResult(new Answer.Places(List.of()), JobWorkStats.NONE),
                        Runnable::run);
        awaitSlots(1);
    }

    @AfterEach
    void stop() throws Exception {
        querier.close();
        kit.queue.close();
        server.stop().join();
        channels.close();
    }

    private void awaitSlots(int count) {
        Eventually.value("the querier has its slots", kit.queue::slots, slots -> slots == count);
    }

    /** A job that is a query by itself. */
    private static class Alone implements JobQueue.Assignment {
        final CompletableFuture<String> outcome = new CompletableFuture<>();

        @Override
        public Job job() {
            return new Job.Lookup(
                    new TenantId("t"),
                    new Task.FindTraces(List.of()),
                    new JobScope.Places(List.of(), List.of()));
        }

        @Override
        public JobControl control() {
            return new PatientControl();
        }

        @Override
        public void onCancel(Runnable listener) {}

        @Override
        public void succeed(JobResult result) {
            outcome.complete("done");
        }

        @Override
        public void fail(Throwable cause) {
            outcome.complete("failed: " + cause.getMessage());
        }

        @Override
        public void lost(String reason) {
            outcome.complete("lost: " + reason);
        }

        @Override
        public void returned() {
            outcome.complete("returned");
        }
    }

    @Test
    void aQuerierWithoutAProtocolIsRefused() throws Exception {
        Refusal frontend = new Refusal();
        channels.client(Endpoint.of("127.0.0.1", server.activeLocalPort()), JobsGrpc.JobsStub.class)
                .pull(frontend)
                .onNext(
                        QuerierMessage.newBuilder()
                                .setHello(QuerierHello.newBuilder().setQuerier("old").setSlots(5))
                                .build());

        assertThat(frontend.error.get())
                .hasMessageContaining("querier old runs a release that is too old");
        assertThat(kit.queue.slots()).isOne();
    }

    /** Records the error that ends a stream, and fails if a message arrives instead. */
    private static final class Refusal implements StreamObserver<FrontendMessage> {
        final CompletableFuture<Throwable> error = new CompletableFuture<>();

        @Override
        public void onNext(FrontendMessage message) {
            error.completeExceptionally(new AssertionError("accepted: " + message));
        }

        @Override
        public void onError(Throwable cause) {
            error.complete(cause);
        }

        @Override
        public void onCompleted() {
            error.completeExceptionally(new AssertionError("ended without an error"));
        }
    }

    @Test
    void aJobThatCannotBeSentFails() throws Exception {
        Alone tooLarge =
                new Alone() {
                    @Override
                    public Job job() {
                        throw new OutOfMemoryError("for a job");
                    }
                };
        Alone next = new Alone();
        kit.offer(tooLarge, next);
        assertThat(tooLarge.outcome.get()).isEqualTo("failed: for a job");
        assertThat(next.outcome.get()).isEqualTo("done");
    }

    @Test
    void aJobWhoseResultCannotBeTakenInFails() throws Exception {
        Alone tooLarge =
                new Alone() {
                    @Override
                    public void succeed(JobResult result) {
                        throw new OutOfMemoryError("for a result");
                    }
                };
        Alone next = new Alone();
        kit.offer(tooLarge, next);
        assertThat(tooLarge.outcome.get()).isEqualTo("failed: for a result");
        assertThat(next.outcome.get()).isEqualTo("done");
    }

    @Test
    void aStreamThatTheServerEndsLeavesNoQuerierBehind() throws Exception {
        Alone harmful =
                new Alone() {
                    @Override
                    public void succeed(JobResult result) {
                        throw new OutOfMemoryError("for a result");
                    }

                    @Override
                    public void fail(Throwable cause) {
                        super.fail(cause);
                        throw new OutOfMemoryError("for a failure");
                    }
                };
        kit.offer(harmful);
        assertThat(harmful.outcome.get()).startsWith("failed");
        querier.close();
        awaitSlots(0);
    }
}
