package io.tempo.core.ingest.kafka;

import io.tempo.core.config.IngestConfig;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.WakeupException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The thread on which a component reads the span log. It ensures that the topic exists, runs the
 * component's work, and restarts it a second after a failure, until it is closed. Each new problem
 * is logged once and reported for readiness. Thread-safe.
 */
public final class SpanLogThread implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SpanLogThread.class);

    private static final long RECONNECT_MILLIS = 1_000;
    private static final Duration END = Duration.ofSeconds(10);

    private final IngestConfig.Kafka kafka;
    private final SpanLogAdmin admin;
    private final Component component;
    private final Thread thread;
    private volatile boolean stopping;
    private volatile String problem = "the reader has not started";

    /** The work of a component on this thread. */
    public interface Component {

        /**
         * Connects, calls {@link SpanLogThread#connected}, and works until {@link
         * SpanLogThread#isStopping}.
         *
         * @throws KafkaException if the connections have failed permanently
         */
        void run(SpanLogTopic topic) throws InterruptedException;

        /**
         * Called when this member is fenced: another process has joined the group under the same
         * name.
         *
         * @return whether to connect again; otherwise the thread ends
         */
        boolean replaced() throws InterruptedException;
    }

    /**
     * @param name the thread's name
     * @param admin is closed with this
     */
    public SpanLogThread(
            String name, IngestConfig.Kafka kafka, SpanLogAdmin admin, Component component) {
        this.kafka = kafka;
        this.admin = admin;
        this.component = component;
        this.thread = Thread.ofPlatform().daemon().name(name).unstarted(this::run);
    }

    /** Starts the thread; Kafka need not be reachable yet. */
    public void start() {
        problem = "not connected yet";
        thread.start();
    }

    /** Whether the component should stop. */
    public boolean isStopping() {
        return stopping;
    }

    /** The component has connected. */
    public void connected() {
        problem = null;
    }

    /**
     * Why the span log is not read; empty if it is. A consumer waits for lost brokers without an
     * error, so this also reports that the admin client reaches none.
     */
    public Optional<String> problem() {
        String own = problem;
        String reason = own == null ? admin.lostContact().orElse(null) : own;
        return reason == null
                ? Optional.empty()
                : Optional.of(
                        "cannot read the span log (topic %s at %s): %s"
                                .formatted(
                                        kafka.topic(), String.join(",", kafka.address()), reason));
    }

    /** Sets the current problem, and logs it if it is new. */
    public void problem(String what) {
        problem(what, null);
    }

    private void problem(String what, Throwable stack) {
        if (!what.equals(problem)) {
            problem = what;
            LOG.warn("{}; retrying", problem().orElse(what), stack);
        }
    }

    private void run() {
        boolean goOn = true;
        while (goOn && !stopping) {
            try {
                component.run(admin.ensureTopic());
            } catch (InterruptedException | InterruptException e) {
                return;
            } catch (WakeupException e) {
                LOG.debug("woken up to stop", e);
            } catch (FencedInstanceIdException e) {
                goOn = isToGoOn();
            } catch (KafkaException e) {
                // The stack trace of a Kafka exception adds nothing to its message.
                problem(describe(e), null);
            } catch (RuntimeException | Error e) {
                problem(describe(e), e); // the thread would die silently otherwise
            }
            if (goOn) {
                pause();
            }
        }
    }

    private boolean isToGoOn() {
        try {
            return component.replaced();
        } catch (InterruptedException e) {
            return false;
        }
    }

    private static String describe(Throwable e) {
        boolean causeTells =
                e instanceof KafkaException
                        && e.getCause() != null
                        && e.getCause().getMessage() != null;
        Throwable told = causeTells ? e.getCause() : e;
        return told.getMessage() == null ? told.getClass().getSimpleName() : told.getMessage();
    }

    /** Waits for a second, or until this is closed. */
    public void pause() {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(RECONNECT_MILLIS);
        synchronized (this) {
            long left = RECONNECT_MILLIS;
            while (!stopping && left > 0) {
                try {
                    wait(left);
                } catch (InterruptedException e) {
                    stopping = true;
                }
                left = TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime());
            }
        }
    }

    /**
     * Stops the component.
     *
     * @param finish how long to wait for the thread to end
     * @param wakeup called once {@link #isStopping} is true
     */
    public void close(Duration finish, Runnable wakeup) {
        synchronized (this) {
            stopping = true;
            notifyAll();
        }
        wakeup.run();
        problem = "the reader is closed";
        try {
            if (thread.isAlive() && !thread.join(finish)) {
                LOG.warn("{} did not stop in time; abandoning its work", thread.getName());
                thread.interrupt();
                thread.join(END);
            }
        } catch (InterruptedException e) {
            thread.interrupt();
            Thread.currentThread().interrupt();
        }
        admin.close();
    }

    @Override
    public void close() {
        close(END, () -> {});
    }
}
