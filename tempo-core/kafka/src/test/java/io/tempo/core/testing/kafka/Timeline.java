package io.tempo.core.testing.kafka;

import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The time of a simulated Kafka: scheduled events, pending requests, and how clients wait. One lock
 * guards everything that is simulated; it is never held while callbacks of clients run.
 */
abstract class Timeline implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Timeline.class);

    /** Longer waits are as long as this. */
    private static final long LONGEST_MILLIS = Duration.ofDays(365).toMillis();

    private final ReentrantLock lock = new ReentrantLock();
    final Condition changed = lock.newCondition();
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(
                    Comparator.comparingLong(Event::atMillis).thenComparingLong(Event::number));
    private final List<Question<?>> unanswered = new ArrayList<>();
    private final Queue<Runnable> callbacks = new ConcurrentLinkedQueue<>();
    private long eventCount;
    private long longestAnswerMillis = LONGEST_MILLIS;

    private record Event(long atMillis, long number, Runnable action) {}

    /** A request that is retried until it is answered. */
    private static final class Question<T> {
        private final Supplier<T> question;
        private BiConsumer<T, RuntimeException> callback;
        private T answer;
        private RetriableException reason;

        Question(Supplier<T> question) {
            this.question = question;
        }

        boolean isAnswered() {
            try {
                answer = question.get();
                return true;
            } catch (RetriableException e) {
                reason = e;
                return false;
            }
        }

        TimeoutException tooLate(long afterMillis) {
            return new TimeoutException(
                    "Timed out after %d ms: %s".formatted(afterMillis, reason.getMessage()),
                    reason);
        }
    }

    /** Unix time. */
    abstract long millis();

    /**
     * Waits until a condition holds, with the lock held.
     *
     * @return whether it does; false if that takes longer
     * @throws InterruptException if the thread is interrupted
     */
    abstract boolean await(BooleanSupplier condition, long mostMillis);

    /** Wakes up waiting clients after a change; called with the lock held. */
    abstract void changed();

    /** Advances the time. */
    abstract void advance(Duration by);

    /** Waits for open questions where no other thread could bring their answers. */
    abstract void settle();

    @Override
    public abstract void close();

    /** Runs an action on the simulated state; callbacks run after it. */
    <T> T locked(Supplier<T> action) {
        lock.lock();
        try {
            return action.get();
        } finally {
            lock.unlock();
            if (!lock.isHeldByCurrentThread()) {
                runCallbacks();
            }
        }
    }

    void locked(Runnable action) {
        locked(() -> {
            action.run();
            return null;
        });
    }

    private void runCallbacks() {
        for (Runnable callback = callbacks.poll(); callback != null; callback = callbacks.poll()) {
            try {
                callback.run();
            } catch (RuntimeException e) {
                LOG.error("a callback failed, which Kafka's clients only log", e);
            }
        }
    }

    /** Does something later, with the lock held. */
    void schedule(long afterMillis, Runnable action) {
        long at = millis() + Math.clamp(afterMillis, 0, LONGEST_MILLIS);
        events.add(new Event(at, eventCount++, action));
        changed.signalAll();
    }

    /** When something is due next. */
    long nextMillis() {
        return events.isEmpty() ? Long.MAX_VALUE : events.peek().atMillis();
    }

    /** Runs the due events, and answers the pending requests that can be answered. */
    void process() {
        while (nextMillis() <= millis()) {
            events.remove().action().run();
        }
        for (Question<?> question : List.copyOf(unanswered)) {
            if (tryAnswer(question)) {
                unanswered.remove(question);
            }
        }
    }

    boolean hasQuestions() {
        return !unanswered.isEmpty();
    }

    /** No question waits longer for its answer, whatever its client is set to. */
    void answerWithin(Duration most) {
        longestAnswerMillis = most.toMillis();
    }

    /**
     * Asks until there is an answer.
     *
     * @param question throws a {@link RetriableException} while there is none
     * @throws TimeoutException if that takes longer
     */
    <T> T ask(Supplier<T> question, long mostMillis) {
        Question<T> asked = new Question<>(question);
        long most = Math.min(mostMillis, longestAnswerMillis);
        if (!await(asked::isAnswered, most)) {
            throw asked.tooLate(mostMillis);
        }
        return asked.answer;
    }

    /**
     * The same without waiting.
     *
     * @param callback receives the answer or the failure
     */
    <T> void askLater(
            Supplier<T> question, long mostMillis, BiConsumer<T, RuntimeException> callback) {
        Question<T> asked = new Question<>(question);
        asked.callback = callback;
        if (tryAnswer(asked)) {
            return;
        }
        unanswered.add(asked);
        schedule(
                Math.min(mostMillis, longestAnswerMillis),
                () -> {
                    if (unanswered.remove(asked)) {
                        answer(asked, null, asked.tooLate(mostMillis));
                    }
                });
    }

    private <T> boolean tryAnswer(Question<T> question) {
        try {
            if (!question.isAnswered()) {
                return false;
            }
            answer(question, question.answer, null);
        } catch (RuntimeException e) {
            answer(question, null, e);
        }
        return true;
    }

    private <T> void answer(Question<T> question, T answer, RuntimeException failure) {
        later(() -> question.callback.accept(answer, failure));
    }

    /** Runs something soon, without the lock. */
    void later(Runnable callback) {
        callbacks.add(callback);
    }

    /** When a wait ends. */
    long deadline(long mostMillis) {
        return millis() + Math.clamp(mostMillis, 0, LONGEST_MILLIS);
    }
}
