package io.tempo.livestore;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;

class GatheringTest {

    @Test
    void aWaitingTaskRunsInTheSameHoldOfTheLockAsALaterOne() throws Exception {
        AtomicInteger holds = new AtomicInteger();
        Gathering gathering =
                new Gathering(
                        new ReentrantLock() {
                            @Override
                            public void lock() {
                                super.lock();
                                holds.incrementAndGet();
                            }
                        });
        FutureTask<Integer> first =
                new FutureTask<>(() -> gathering.run(Duration.ofHours(1), holds::get));
        Thread thread = Thread.ofPlatform().daemon().start(first);
        while (thread.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }

        assertThat(gathering.run(Duration.ZERO, holds::get)).isEqualTo(first.get()).isOne();
        assertThat(gathering.run(Duration.ZERO, holds::get)).isEqualTo(2);
    }
}
