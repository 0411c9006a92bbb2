package io.tempo.metricsgen.remotewrite;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.config.RemoteWriteConfig;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TenantId;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * Sends a tenant's series to a receiver through a queue on disk. A thread runs while there is
 * something to send.
 *
 * <p>Requests with the same timestamp hold different series, so they may be in flight together. The
 * next timestamp waits for all of them, so a receiver gets the samples of a series in time order.
 * Thread-safe.
 */
final class QueueSender {

    private static final Logger log = LoggerFactory.getLogger(QueueSender.class);

    /** One more request may be in flight for each of this many queued requests. */
    private static final int WAITING_PER_REQUEST = 8;

    /**
     * The number of failures that count as normal, since a connection may have been idle for too
     * long.
     */
    private static final int ORDINARY_FAILURES = 2;

    private final TenantId tenant;
    private final WriteEndpoint receiver;
    private final DeliveryMetrics metrics;
    private final DiskQueue queue;
    private final BackoffConfig backoff;
    private final Duration ageLimit;
    private final CountDownLatch closing;
    private volatile boolean failing;

    /** Why the last request failed; "" if it succeeded. */
    private volatile String problem = "";

    /** Whether the sending thread is running. Guarded by this. */
    private boolean running;

    /** Set when sending has stopped; further requests stay in the queue. */
    private volatile boolean givenUp;

    /**
     * Resumes the queue of an earlier process.
     *
     * @param closing reaches zero at shutdown, when failures are no longer retried
     * @throws IOException naming the queue file that cannot be read
     */
    QueueSender(
            TenantId tenant,
            WriteEndpoint receiver,
            Path directory,
            QueueSpace space,
            CountDownLatch closing,
            MeterRegistry registry)
            throws IOException {
        this.tenant = tenant;
        this.receiver = receiver;
        this.closing = closing;
        RemoteWriteConfig.Queue config = receiver.config().queueConfig();
        backoff = new BackoffConfig(config.minBackoff(), config.maxBackoff());
        ageLimit = config.sampleAgeLimit();
        metrics = new DeliveryMetrics(registry, tenant, receiver);
        queue = DiskQueue.open(directory, space, this::dropped);
        metrics.watch(queue);
        wake();
    }

    private void dropped(SampleCounts counts, String reason) {
        metrics.dropped(counts, reason);
        if (reason.equals(DiskQueue.FULL)) {
            receiver.warnings()
                    .warn(
                            reason,
                            "remote write to {} is too far behind: the oldest {} samples of tenant"
                                    + " {} are lost. Check the receiver, or raise"
                                    + " metrics_generator.storage.remote_write_queue_bytes",
                            receiver.url(),
                            counts.all(),
                            tenant);
        }
    }

    WriteEndpoint receiver() {
        return receiver;
    }

    /** Queues a request. If the disk write fails, its samples are dropped and counted. */
    void add(RequestFormat format, long timeMillis, SampleCounts counts, byte[] body) {
        metrics.collected(timeMillis);
        try {
            queue.add(format, timeMillis, counts, body);
        } catch (IOException e) {
            metrics.dropped(counts, "queue_failed");
            receiver.warnings()
                    .warn(
                            "queue_failed",
                            "cannot queue {} samples of tenant {} for remote write to {}, so they"
                                    + " are lost: {}",
                            counts.all(),
                            tenant,
                            receiver.url(),
                            FileFailure.describe(e));
            return;
        }
        wake();
    }

    private synchronized void wake() {
        if (!running && !givenUp) {
            running = true;
            Thread.ofVirtual().name("remote-write-" + tenant).start(this::run);
        }
    }

    private void run() {
        do {
            try {
                List<QueuedRequest> round = queue.take(parallel());
                sendAll(round);
            } catch (RuntimeException | Error e) {
                log.error("remote write of tenant {} to {} failed", tenant, receiver.url(), e);
            }
        } while (goesOn());
    }

    private synchronized boolean goesOn() {
        running = !givenUp && queue.hasMore();
        notifyAll();
        return running;
    }

    private int parallel() {
        int wanted = failing ? 1 : queue.requests() / WAITING_PER_REQUEST;
        return Math.clamp(wanted, 1, receiver.config().queueConfig().maxShards());
    }

    private void sendAll(List<QueuedRequest> round) {
        if (round.size() <= 1) {
            round.forEach(this::send);
            return;
        }
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            round.forEach(request -> threads.execute(() -> send(request)));
        }
    }

    /** Returns when the request has left the queue, or sending has stopped. */
    private void send(QueuedRequest request) {
        for (int failures = 1; !givenUp; failures++) {
            if (isTooOld(request)) {
                metrics.dropped(request.counts(), "too_old");
                queue.done(request);
                return;
            }
            long start = System.nanoTime();
            Optional<WriteOutcome> answer = attempt(request);
            if (answer.isEmpty()) {
                return;
            }
            switch (answer.get()) {
                case WriteOutcome.Accepted _ -> {
                    failing = false;
                    problem = "";
                    metrics.sent(request, System.nanoTime() - start);
                    queue.done(request);
                    return;
                }
                case WriteOutcome.Refused refused -> {
                    failing = false;
                    refused(request, refused.reason());
                    queue.done(request);
                    return;
                }
                case WriteOutcome.Unavailable unavailable -> {
                    failing = true;
                    problem = unavailable.reason();
                    metrics.retried(request.counts());
                    pause(unavailable, failures);
                }
            }
        }
    }

    /** Sends a request once; empty if it is no longer in the queue. */
    private Optional<WriteOutcome> attempt(QueuedRequest request) {
        // The body is in memory only while the request is in flight, and few are.
        receiver.requests().acquireUninterruptibly();
        try {
            return queue.body(request).map(body -> receiver.send(tenant, request.format(), body));
        } finally {
            receiver.requests().release();
        }
    }

    private boolean isTooOld(QueuedRequest request) {
        return ageLimit.isPositive()
                && System.currentTimeMillis() - request.timeMillis() > ageLimit.toMillis();
    }

    private void refused(QueuedRequest request, String reason) {
        metrics.failed(request.counts());
        problem = reason;
        receiver.warnings()
                .warn(
                        "refused",
                        "remote write to {} rejected {} samples of tenant {}, which are lost: {}",
                        receiver.url(),
                        request.counts().all(),
                        tenant,
                        reason);
    }

    private void pause(WriteOutcome.Unavailable unavailable, int failures) {
        if (failures > ORDINARY_FAILURES) {
            receiver.warnings()
                    .warn(
                            "unavailable",
                            "remote write to {} failed for tenant {}; its samples stay queued, will"
                                    + " retry: {}",
                            receiver.url(),
                            tenant,
                            unavailable.reason());
        }
        if (closing.getCount() == 0) {
            givenUp = true;
            return;
        }
        Duration grown = backoff.after(failures);
        Duration pause = unavailable.pause().compareTo(grown) > 0 ? unavailable.pause() : grown;
        try {
            // A shutdown ends the pause, and allows one more attempt.
            var _ = closing.await(pause.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            givenUp = true;
        }
    }

    /** Stops sending. Requests that are not in flight stay in the queue. */
    void giveUp() {
        givenUp = true;
    }

    /**
     * Waits until no request is in flight.
     *
     * @param deadline a value of {@link System#nanoTime}
     * @return false if the deadline passed
     */
    synchronized boolean awaitEnd(long deadline) throws InterruptedException {
        while (running) {
            long left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
            if (left <= 0) {
                return false;
            }
            wait(left);
        }
        return true;
    }

    ReceiverStatus status() {
        long oldest = queue.oldestMillis();
        return new ReceiverStatus(
                receiver.name(),
                receiver.url(),
                queue.counts().all(),
                oldest == Long.MAX_VALUE
                        ? Optional.empty()
                        : Optional.of(Instant.ofEpochMilli(oldest)),
                problem);
    }
}
