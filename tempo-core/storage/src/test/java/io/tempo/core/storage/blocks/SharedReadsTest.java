package io.tempo.core.storage.blocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

class SharedReadsTest {

    private final SharedReads<String, String> reads = new SharedReads<>(100, String::length);
    private final AtomicInteger made = new AtomicInteger();
    private final CountDownLatch begun = new CountDownLatch(1);
    private final CountDownLatch answer = new CountDownLatch(1);

    /** A thread and what came of it. */
    private record Reader(Thread thread, CompletableFuture<String> result) {

        /** Until it waits, as it does for an answer or for another reader. */
        void awaitWaiting() {
            Eventually.value("it waits", thread::getState, Thread.State.WAITING::equals);
        }

        Throwable failure() {
            return result.handle((value, failure) -> failure).join();
        }
    }

    private Reader read(String key) {
        CompletableFuture<String> result = new CompletableFuture<>();
        Thread thread =
                Thread.ofPlatform()
                        .daemon()
                        .start(
                                () -> {
                                    try {
                                        result.complete(reads.get(key, this::slowly));
                                    } catch (Throwable e) {
                                        result.completeExceptionally(e);
                                    }
                                });
        return new Reader(thread, result);
    }

    /** The first read waits until the test lets it go on. */
    private String slowly() throws IOException {
        int number = made.incrementAndGet();
        if (number == 1) {
            begun.countDown();
            try {
                answer.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("told to stop");
            }
        }
        return "read " + number;
    }

    private double bytes() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        reads.bind(new CacheMetrics(registry), "test");
        return registry.get("tempodb_cache_bytes").gauge().value();
    }

    @Test
    void thoseWhoWantTheSameShareOneRead() throws Exception {
        Reader first = read("a");
        begun.await();
        Reader second = read("a");
        second.awaitWaiting();
        assertThat(reads.get("b", () -> "another")).isEqualTo("another");
        answer.countDown();
        assertThat(first.result.join()).isEqualTo("read 1");
        assertThat(second.result.join()).isEqualTo("read 1");
        assertThat(made).hasValue(1);
    }

    @Test
    void whatWasReadCountsByItsSize() throws IOException {
        reads.get("a", () -> "four");
        reads.get("b", () -> "seventy".repeat(10));
        assertThat(bytes()).isEqualTo(74);
        reads.get("c", () -> "fifty".repeat(10));
        assertThat(bytes()).isPositive().isLessThanOrEqualTo(100);
        reads.forgetAll();
        assertThat(bytes()).isZero();
    }

    @Test
    void aFailureIsNotKept() throws IOException {
        assertThatThrownBy(
                        () ->
                                reads.get(
                                        "a",
                                        () -> {
                                            throw new NoSuchObjectException("a");
                                        }))
                .isInstanceOf(NoSuchObjectException.class);
        assertThat(bytes()).isZero();
        assertThat(reads.get("a", () -> "there now")).isEqualTo("there now");
    }

    @Test
    void whoWaitsForAnInterruptedReaderReadsItself() throws Exception {
        Reader first = read("a");
        begun.await();
        Reader second = read("a");
        second.awaitWaiting();
        first.thread.interrupt();
        assertThat(first.failure()).hasMessage("told to stop");
        assertThat(second.result.join()).isEqualTo("read 2");
    }

    @Test
    void whoIsInterruptedWaitsNoLonger() throws Exception {
        Reader first = read("a");
        begun.await();
        Reader second = read("a");
        second.awaitWaiting();
        second.thread.interrupt();
        assertThat(second.failure()).isInstanceOf(InterruptedIOException.class);
        answer.countDown();
        assertThat(first.result.join()).isEqualTo("read 1");
    }

    @Test
    void whatIsForgottenWhileItIsReadIsNotKept() throws Exception {
        Reader first = read("a");
        begun.await();
        reads.forget("a");
        answer.countDown();
        assertThat(first.result.join()).isEqualTo("read 1");
        assertThat(reads.get("a", this::slowly)).isEqualTo("read 2");
    }
}
