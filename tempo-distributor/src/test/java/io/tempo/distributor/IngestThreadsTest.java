package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;

final class IngestThreadsTest {

    @Test
    void onlyRequestsBeyondTheLimitShareCarrierThreadsWithQueries() {
        CompletableFuture<Thread> first = new CompletableFuture<>();
        CompletableFuture<Thread> second = new CompletableFuture<>();
        try (IngestThreads threads = new IngestThreads(1)) {
            threads.execute(() -> {
                second.join();
                first.complete(Thread.currentThread());
            });
            threads.execute(() -> second.complete(Thread.currentThread()));
        }

        assertThat(first).isCompletedWithValueMatching(thread -> !thread.isVirtual());
        assertThat(second).isCompletedWithValueMatching(Thread::isVirtual);
    }
}
