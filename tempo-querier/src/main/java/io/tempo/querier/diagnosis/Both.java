package io.tempo.querier.diagnosis;

import com.google.common.base.Throwables;

import io.tempo.querier.frontend.QueueFullException;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** The answers of two queries that ran at once, since each mostly waits for the object store. */
record Both<T>(T first, T second) {

    interface Query<T> {
        T run() throws InterruptedException;
    }

    static <T> Both<T> atOnce(Query<T> first, Query<T> second) throws InterruptedException {
        try {
            return inParallel(first, second);
        } catch (QueueFullException e) {
            // The tenant's limit may still allow one query at a time.
            return new Both<>(first.run(), second.run());
        }
    }

    private static <T> Both<T> inParallel(Query<T> first, Query<T> second)
            throws InterruptedException {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<T> other = threads.submit(second::run);
            return new Both<>(first.run(), other.get());
        } catch (ExecutionException e) {
            Throwables.throwIfUnchecked(e.getCause());
            throw (InterruptedException) e.getCause();
        }
    }
}
