package io.tempo.querier.remote;

import com.linecorp.armeria.common.grpc.GrpcSerializationFormats;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.grpc.GrpcService;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.tempo.core.jobs.FrontendHello;
import io.tempo.core.jobs.FrontendMessage;
import io.tempo.core.jobs.JobCancelled;
import io.tempo.core.jobs.JobDone;
import io.tempo.core.jobs.JobFailed;
import io.tempo.core.jobs.JobGiven;
import io.tempo.core.jobs.JobsGrpc;
import io.tempo.core.jobs.NoMoreJobs;
import io.tempo.core.jobs.QuerierHello;
import io.tempo.core.jobs.QuerierMessage;
import io.tempo.core.server.RoutePermission;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.StoredSections;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** The frontend's side: gives jobs of its queue to queriers that connect. Thread-safe. */
public final class JobServer extends JobsGrpc.JobsImplBase {

    private static final Logger log = LoggerFactory.getLogger(JobServer.class);

    /** More jobs at a time than a querier can sensibly do. */
    private static final int MAX_SLOTS = 10_000;

    private final JobQueue queue;
    private final int maxMessageBytes;

    private JobServer(JobQueue queue, int maxMessageBytes) {
        this.queue = queue;
        this.maxMessageBytes = maxMessageBytes;
    }

    /**
     * Adds the service to a server.
     *
     * @param maxMessageBytes the largest answer that is taken
     */
    public static void register(ServerBuilder server, JobQueue queue, int maxMessageBytes) {
        server.service(
                GrpcService.builder()
                        .addService(new JobServer(queue, maxMessageBytes))
                        // Components speak nothing else.
                        .supportedSerializationFormats(GrpcSerializationFormats.PROTO)
                        .maxRequestMessageLength(maxMessageBytes)
                        // Answers are decoded where they arrive.
                        .useBlockingTaskExecutor(true)
                        .build(),
                RoutePermission.INTERNAL);
    }

    @Override
    public StreamObserver<QuerierMessage> pull(StreamObserver<FrontendMessage> querier) {
        // A querier stays as long as it likes.
        ServiceRequestContext ctx = ServiceRequestContext.current();
        ctx.clearRequestTimeout();
        ctx.setMaxRequestLength(0);
        return new Session((ServerCallStreamObserver<FrontendMessage>) querier);
    }

    /** A job that a querier has, as it was sent in one of its {@linkplain StoredSections attempts}. */
    private record Given(JobQueue.Assignment assignment, Job sent, int attempt) {}

    /** One connected querier. */
    private final class Session implements StreamObserver<QuerierMessage>, JobQueue.Worker {

        private final ServerCallStreamObserver<FrontendMessage> querier;
        private final AtomicLong nextId = new AtomicLong();
        private final Map<Long, Given> given = new HashMap<>();
        private JobQueue.Connection connection;
        private String name = "";
        private int maxJobBytes;
        private boolean ended;
        private boolean leaving;

        Session(ServerCallStreamObserver<FrontendMessage> querier) {
            this.querier = querier;
            querier.setOnCancelHandler(() -> end("its connection broke", false));
            // As when a message of its could not be taken in.
            querier.setOnCloseHandler(() -> end("its stream was closed", false));
        }

        @Override
        public void onNext(QuerierMessage message) {
            switch (message.getMessageCase()) {
                case SLOTS -> slots(message.getSlots().getSlots());
                case HELLO -> hello(message.getHello());
                case DONE -> done(message.getDone());
                case FAILED -> notDone(message.getFailed());
                case MESSAGE_NOT_SET -> refuse("an empty message");
            }
        }

        @Override
        public void onError(Throwable cause) {
            end("its connection broke", false);
        }

        @Override
        public void onCompleted() {
            if (end("it left", true)) {
                querier.onCompleted();
            }
        }

        @Override
        public void dismiss() {
            if (end("the query-frontend is stopping", true)) {
                querier.onCompleted();
            }
        }

        private void refuse(String what) {
            if (end("it sent " + what, false)) {
                querier.onError(Status.INVALID_ARGUMENT.withDescription(what).asRuntimeException());
            }
        }

        /** For whoever sends; messages of one stream must not be sent at the same time. */
        private synchronized void send(FrontendMessage message) {
            if (!ended) {
                querier.onNext(message);
            }
        }

        private void hello(QuerierHello hello) {
            if (isKnown() || hello.getSlots() < 1 || hello.getSlots() > MAX_SLOTS) {
                refuse("repeated or invalid hello message with " + hello.getSlots() + " slots");
                return;
            }
            if (!JobExecution.isSupported(hello.getProtocol())) {
                String reason = "querier " + hello.getQuerier() + " " + JobExecution.TOO_OLD;
                log.warn("refused a connection: {}", reason);
                refuse(reason);
                return;
            }
            synchronized (this) {
                name = hello.getQuerier();
                maxJobBytes =
                        hello.getMaxMessageBytes() > 0
                                ? hello.getMaxMessageBytes()
                                : Integer.MAX_VALUE;
            }
            log.info("querier {} has connected, for {} jobs at a time", name, hello.getSlots());
            send(
                    FrontendMessage.newBuilder()
                            .setHello(
                                    FrontendHello.newBuilder().setMaxMessageBytes(maxMessageBytes))
                            .build());
            int waitingScans = Math.clamp(hello.getWaitingScans(), 0, MAX_SLOTS);
            JobQueue.Connection connected =
                    queue.connect(hello.getSlots(), scans(hello), waitingScans, this);
            synchronized (this) {
                connection = connected;
                if (!ended) {
                    return;
                }
            }
            connected.close();
        }

        @Override
        public synchronized String name() {
            return name;
        }

        private static int scans(QuerierHello hello) {
            return hello.getScans() > 0 ? hello.getScans() : Integer.MAX_VALUE;
        }

        private synchronized boolean isKnown() {
            return connection != null;
        }

        /** How many jobs the querier can do at a time has changed; with none it leaves. */
        private void slots(int count) {
            if (!isKnown() || count < 0 || count > MAX_SLOTS) {
                refuse(count + " slots, or slots before a hello");
                return;
            }
            synchronized (this) {
                if (leaving) {
                    return;
                }
                leaving = count == 0;
            }
            connection.resize(count);
            if (count == 0) {
                log.info("querier {} disconnected or is draining", name);
                send(FrontendMessage.newBuilder().setLast(NoMoreJobs.getDefaultInstance()).build());
            }
        }

        @Override
        public boolean give(JobQueue.Assignment assignment) {
            return give(assignment, StoredSections::firstAttempt, 1);
        }

        private boolean give(JobQueue.Assignment assignment, UnaryOperator<Job> asSent, int attempt) {
            long id = nextId.getAndIncrement();
            try {
                Given job = new Given(assignment, asSent.apply(assignment.job()), attempt);
                FrontendMessage message = message(id, job);
                synchronized (this) {
                    if (ended || leaving) {
                        return false;
                    }
                    given.put(id, job);
                    send(message);
                }
            } catch (Throwable t) {
                // Somebody waits for an outcome, whatever it is.
                take(id);
                assignment.fail(t);
                return true;
            }
            // Only now, as the querier must hear of a job before it hears of its end.
            assignment.onCancel(() -> cancel(id));
            return true;
        }

        private FrontendMessage message(long id, Given job) {
            FrontendMessage message =
                    FrontendMessage.newBuilder()
                            .setJob(
                                    JobGiven.newBuilder()
                                            .setId(id)
                                            .setFloorNanos(job.assignment.control().floorNanos())
                                            .setJob(JobCodec.encode(job.sent)))
                            .build();
            int bytes = message.getSerializedSize();
            if (bytes > maxJobBytes) {
                throw new IllegalStateException(
                        "a part of the query has %d bytes, more than the %d of querier %s's"
                                        .formatted(bytes, maxJobBytes, name)
                                + " frontend_worker.grpc_client_config.max_recv_msg_size");
            }
            return message;
        }

        /**
         * Nobody wants a job's result any more. The querier may still be blocked in a read, so it
         * has no room for another job before it has answered.
         */
        private synchronized void cancel(long id) {
            if (given.containsKey(id)) {
                send(
                        FrontendMessage.newBuilder()
                                .setCancelled(JobCancelled.newBuilder().setId(id))
                                .build());
            }
        }

        private synchronized Given take(long id) {
            return given.remove(id);
        }

        private void done(JobDone done) {
            Given job = take(done.getId());
            report(job, _ -> succeedOrRepeat(job, AnswerCodec.decode(done, job.sent)));
        }

        private void succeedOrRepeat(Given job, JobResult result) {
            Optional<Job> again =
                    StoredSections.nextAttempt(job.assignment.job(), job.sent, job.attempt, result);
            if (again.isEmpty()) {
                JobWorkStats work = result.work();
                for (int attempt = 1; attempt < job.attempt; attempt++) {
                    work = work.ranAgain("the live-store had to be told of stored sections");
                }
                job.assignment.succeed(result.withWork(work));
            } else if (!give(job.assignment, _ -> again.get(), job.attempt + 1)) {
                job.assignment.returned();
            }
        }

        private void notDone(JobFailed reason) {
            report(take(reason.getId()), job -> endQueryOrRetry(job, reason));
        }

        /** Tells what came of a job, or that this could not be taken in: somebody waits for it. */
        private static void report(Given job, Consumer<JobQueue.Assignment> outcome) {
            if (job == null) {
                return; // others have got it since the stream ended
            }
            try {
                outcome.accept(job.assignment);
            } catch (Throwable t) {
                job.assignment.fail(t);
            }
        }

        /** Ends the query if no querier could do the job; else another one may. */
        private void endQueryOrRetry(JobQueue.Assignment assignment, JobFailed reason) {
            AnswerCodec.throwIfFinal(reason);
            switch (reason.getKind()) {
                case SPLIT -> assignment.fail(AnswerCodec.split(reason));
                case LOST -> assignment.lost("querier " + name + ": " + reason.getMessage());
                default ->
                        assignment.fail(
                                new IllegalStateException(
                                        "querier " + name + " failed: " + reason.getMessage()));
            }
        }

        /**
         * Gives the querier's jobs to others.
         *
         * @param orderly whether it is no fault of a job
         * @return whether it had not ended before
         */
        private boolean end(String reason, boolean orderly) {
            List<Given> left;
            JobQueue.Connection connected;
            synchronized (this) {
                if (ended) {
                    return false;
                }
                ended = true;
                connected = connection;
                left = List.copyOf(given.values());
                given.clear();
            }
            if (connected != null) {
                log.info("querier {} disconnected: {}", name, reason);
                connected.close();
            }
            Consumer<JobQueue.Assignment> outcome =
                    orderly
                            ? JobQueue.Assignment::returned
                            : job -> job.lost("querier " + name + ": " + reason);
            left.forEach(job -> report(job, outcome));
            return true;
        }
    }
}
