package io.tempo.integration;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Asks for everything, some times a second, until it is closed: each must be answered, wholly and
 * without a trace in pieces or twice. Closing it fails if one was not.
 */
public final class Asker implements AutoCloseable {

    private static final long PAUSE_MILLIS = 100;

    private final TempoClient client;
    private final Load load;
    private final Thread thread;
    private final CountDownLatch asked = new CountDownLatch(3);
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile Throwable failure;

    private Asker(TempoClient client, Load load) {
        this.client = client;
        this.load = load;
        thread = Thread.ofPlatform().name("asker").start(this::ask);
    }

    public static Asker start(TempoClient client, Load load) {
        return new Asker(client, load);
    }

    private void ask() {
        try {
            while (closed.getCount() > 0 || asked.getCount() > 0) {
                long began = System.nanoTime();
                load.found(client.wholeSearch("{}"));
                asked.countDown();
                // Leaves the processors to what starts and moves meanwhile.
                long took = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
                var _ = closed.await(Math.max(PAUSE_MILLIS, 4 * took), TimeUnit.MILLISECONDS);
            }
        } catch (IOException | InterruptedException | RuntimeException | Error e) {
            failure = e;
        }
    }

    @Override
    public void close() throws InterruptedException {
        closed.countDown();
        thread.join();
        assertThat(failure).as("a query that failed").isNull();
    }
}
