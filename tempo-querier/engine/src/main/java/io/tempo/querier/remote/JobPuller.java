package io.tempo.querier.remote;

import com.linecorp.armeria.client.Endpoint;

import io.grpc.stub.StreamObserver;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.jobs.FrontendHello;
import io.tempo.core.jobs.FrontendMessage;
import io.tempo.core.jobs.JobGiven;
import io.tempo.core.jobs.JobsGrpc;
import io.tempo.core.jobs.QuerierHello;
import io.tempo.core.jobs.QuerierMessage;
import io.tempo.core.jobs.QuerierSlots;
import io.tempo.core.jobs.RecentJobOutcome;
import io.tempo.core.server.GrpcChannels;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobRunner;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * The querier's side: takes jobs from one query-frontend, for as long as it is open; connects again
 * when the connection is lost. Thread-safe.
 */
public final class JobPuller implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(JobPuller.class);

    /** What a message has around an answer, at most. */
    private static final int ENVELOPE_BYTES = 32;

    private final Settings settings;
    private final GrpcChannels channels;
    private final JobRunner runner;
    private final Executor workers;
    private final Thread connector;
    private volatile int slots;
    private volatile Connection connection;
    private volatile boolean closed;

    /**
     * What a querier is set to do.
     *
     * @param frontend where the frontend is
     * @param querier its own name, for logs
     * @param slots jobs at a time, to begin with
     * @param scans how many of them may be {@linkplain io.tempo.querier.job.Job#isScan scans}; 0
     *     for all
     * @param waitingScans scans beyond the slots, which mostly wait for a bucket
     * @param backoff how long to wait before the next attempt to connect
     */
    public record Settings(
            Endpoint frontend,
            String querier,
            int slots,
            int scans,
            int waitingScans,
            BackoffConfig backoff) {}

    /**
     * Begins to connect.
     *
     * @param workers where jobs are done, as many at a time as there is room
     */
    public JobPuller(Settings settings, GrpcChannels channels, JobRunner runner, Executor workers) {
        this.settings = settings;
        this.channels = channels;
        this.runner = runner;
        this.workers = workers;
        this.slots = settings.slots();
        this.connection = new Connection(); // never opened; the connector replaces it
        this.connector =
                Thread.ofVirtual().name("jobs-from-" + settings.frontend()).start(this::run);
    }

    private void run() {
        int failures = 0;
        try {
            while (!closed) {
                Connection next = new Connection();
                connection = next;
                boolean wasUp = false;
                try {
                    next.open();
                    wasUp = next.awaitEnd();
                } catch (RuntimeException e) {
                    next.onError(e);
                }
                failures = wasUp ? 1 : failures + 1;
                if (!closed) {
                    Thread.sleep(settings.backoff().after(failures));
                }
            }
        } catch (InterruptedException closing) {
            // close() has been called.
        }
    }

    /** Whether the frontend has been heard of since the connection was made. */
    public boolean isConnected() {
        return connection.isUp();
    }

    /**
     * Takes so many jobs at a time from now on; those under way are finished.
     *
     * @param count at least 1
     */
    public void resize(int count) {
        slots = count;
        connection.resize(count);
    }

    /**
     * Takes no further jobs, and closes when those under way are done; gives back those that are
     * not done in time.
     */
    public void drain(Duration time) throws InterruptedException {
        closed = true;
        connection.awaitLast(time);
        close();
    }

    /** Takes no further jobs; those under way are given back. */
    @Override
    public void close() throws InterruptedException {
        closed = true;
        connection.leave();
        connector.interrupt();
        connector.join();
    }

    /** One stream of jobs. */
    private final class Connection implements StreamObserver<FrontendMessage> {

        private final Map<Long, Running> running = new HashMap<>();
        private StreamObserver<QuerierMessage> out;
        private int offered;
        private boolean up;
        private volatile int maxMessageBytes = channels.maxSendBytes();
        private boolean last;
        private boolean ended;

        void open() {
            StreamObserver<QuerierMessage> stream =
                    channels.client(settings.frontend(), JobsGrpc.JobsStub.class).pull(this);
            synchronized (this) {
                out = stream;
                offered = slots;
                send(
                        QuerierMessage.newBuilder()
                                .setHello(
                                        QuerierHello.newBuilder()
                                                .setQuerier(settings.querier())
                                                .setSlots(offered)
                                                .setProtocol(JobExecution.PROTOCOL)
                                                .setScans(settings.scans())
                                                .setWaitingScans(settings.waitingScans())
                                                .setMaxMessageBytes(channels.maxReceiveBytes()))
                                .build());
            }
        }

        synchronized boolean awaitEnd() throws InterruptedException {
            while (!ended) {
                wait();
            }
            return up;
        }

        synchronized boolean isUp() {
            return up && !ended;
        }

        private synchronized void send(QuerierMessage message) {
            if (!ended && out != null) {
                out.onNext(message);
            }
        }

        synchronized void resize(int count) {
            if (out != null && count != offered) {
                offered = count;
                send(
                        QuerierMessage.newBuilder()
                                .setSlots(QuerierSlots.newBuilder().setSlots(count))
                                .build());
            }
        }

        /** Waits for the end of the jobs, the last of which the frontend has been asked to say. */
        synchronized void awaitLast(Duration time) throws InterruptedException {
            if (!up) {
                return;
            }
            resize(0);
            long deadline = System.nanoTime() + time.toNanos();
            while (!ended && !(last && wanted() == 0)) {
                long millis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
                if (millis <= 0) {
                    log.warn("{} jobs did not finish before shutdown; other queriers will retry them", wanted());
                    return;
                }
                wait(millis);
            }
        }

        @Override
        public void onNext(FrontendMessage message) {
            switch (message.getMessageCase()) {
                case HELLO -> hello(message.getHello());
                case JOB -> start(message.getJob());
                case CANCELLED -> cancel(message.getCancelled().getId());
                case LAST -> {
                    synchronized (this) {
                        last = true;
                        notifyAll();
                    }
                }
                case MESSAGE_NOT_SET -> {} // from a later version
            }
        }

        private synchronized void hello(FrontendHello hello) {
            if (hello.getMaxMessageBytes() > 0) {
                maxMessageBytes = Math.min(maxMessageBytes, hello.getMaxMessageBytes());
            }
            up = true;
        }

        private void start(JobGiven given) {
            Running job = new Running(given, maxMessageBytes - ENVELOPE_BYTES);
            synchronized (this) {
                running.put(given.getId(), job);
            }
            workers.execute(() -> perform(job));
        }

        private synchronized void cancel(long id) {
            Running job = running.get(id);
            if (job != null) {
                job.cancelled = true;
                notifyAll();
            }
        }

        /** How many of the jobs under way somebody waits for. */
        private long wanted() {
            return running.values().stream().filter(job -> !job.cancelled).count();
        }

        private void perform(Running job) {
            long id = job.given.getId();
            RecentJobOutcome.Builder outcome =
                    new JobExecution(job.maxAnswerBytes).run(job.given.getJob(), job, runner::run);
            QuerierMessage message =
                    outcome.hasDone()
                            ? QuerierMessage.newBuilder()
                                    .setDone(outcome.getDoneBuilder().setId(id))
                                    .build()
                            : QuerierMessage.newBuilder()
                                    .setFailed(outcome.getFailedBuilder().setId(id))
                                    .build();
            synchronized (this) {
                // For cancelled jobs as well: the frontend has no other job instead before that.
                if (running.remove(id) != null) {
                    send(message);
                }
                notifyAll();
            }
        }

        @Override
        public void onError(Throwable cause) {
            if (!closed) {
                log.info(
                        "no connection to the query-frontend {}: {}",
                        settings.frontend(),
                        cause.getMessage());
            }
            end();
        }

        @Override
        public void onCompleted() {
            end();
        }

        private synchronized void end() {
            running.values().forEach(job -> job.cancelled = true);
            running.clear();
            ended = true;
            notifyAll();
        }

        synchronized void leave() {
            if (out != null && !ended) {
                out.onCompleted();
            }
            end();
        }
    }

    /** A job under way. */
    private static final class Running implements JobControl {
        private final JobGiven given;
        private final int maxAnswerBytes;
        private volatile boolean cancelled;

        Running(JobGiven given, int maxAnswerBytes) {
            this.given = given;
            this.maxAnswerBytes = maxAnswerBytes;
        }

        @Override
        public boolean isCancelled() {
            return cancelled;
        }

        @Override
        public long floorNanos() {
            return given.getFloorNanos();
        }

        @Override
        public long sequence() {
            return given.getId();
        }

        @Override
        public long maxAnswerBytes() {
            return maxAnswerBytes;
        }
    }
}
