package io.tempo.livestore;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.Uninterruptibles;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;

/**
 * Runs tasks that come at about the same time without releasing a lock between them, so that all
 * see the same state. None runs before it is given. Thread-safe.
 */
final class Gathering {

    private final Lock lock;
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();

    Gathering(Lock lock) {
        this.lock = lock;
    }

    /**
     * Waits up to some time for other tasks; an interrupt is kept for later, since the result may
     * have to be closed.
     */
    <T> T run(Duration patience, Supplier<T> task) {
        FutureTask<T> own = new FutureTask<>(task::get);
        waiting.add(own);
        try {
            Uninterruptibles.getUninterruptibly(own, patience);
        } catch (TimeoutException | ExecutionException _) {
            runAll();
        }
        return Futures.getUnchecked(own);
    }

    private void runAll() {
        lock.lock();
        try {
            for (Runnable next = waiting.poll(); next != null; next = waiting.poll()) {
                next.run();
            }
        } finally {
            lock.unlock();
        }
    }
}
