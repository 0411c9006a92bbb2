package io.tempo.querier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;

// The names of the constants say what the lambdas are for.
@SuppressWarnings("UnnecessaryLambda")
@Timeout(60)
final class ScanSchedulerTest {

    private static final BooleanSupplier PATIENT = () -> false;

    /** Makes a call that would have to wait fail instead. */
    private static final BooleanSupplier IMPATIENT = () -> true;

    @Test
    void scansThatWaitForTheBucketNeedNoProcessor() {
        ScanScheduler scheduler = new ScanScheduler(1, () -> 1000);
        List<ScanScheduler.Scan> scans = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            scans.add(scheduler.begin("query", IMPATIENT));
            scans.getLast().beforeRead(100);
        }
        scans.get(0).afterRead();
        assertThatThrownBy(scans.get(1)::afterRead).isInstanceOf(CancellationException.class);
        scans.get(0).close();
        scans.get(2).afterRead();
    }

    @Test
    void readsWaitForTheBudgetUntilAScanEnds() {
        ScanScheduler scheduler = new ScanScheduler(10, () -> 1000);
        ScanScheduler.Scan first = scheduler.begin("query", IMPATIENT);
        first.beforeRead(5000);
        first.afterRead();
        try (ScanScheduler.Scan second = scheduler.begin("query", IMPATIENT)) {
            assertThatThrownBy(() -> second.beforeRead(1))
                    .isInstanceOf(CancellationException.class);
        }
        first.close();
        scheduler.begin("query", IMPATIENT).beforeRead(1000);
    }

    @Test
    void aScanThatDecodesNeverWaits() {
        ScanScheduler scheduler = new ScanScheduler(1, () -> 1000);
        ScanScheduler.Scan decoding = scheduler.begin("query", IMPATIENT);
        decoding.beginDecoding();
        decoding.beforeRead(5000);
        ScanScheduler.Scan other = scheduler.begin("query", IMPATIENT);
        decoding.afterRead();
        other.close();
        assertThatThrownBy(() -> scheduler.begin("query", IMPATIENT))
                .as("the processor is taken again")
                .isInstanceOf(CancellationException.class);
    }

    @Test
    void aShortQueryDoesNotWaitForAllJobsOfALongOne() throws Exception {
        FairSemaphore processors = new FairSemaphore(() -> 1);
        processors.acquire("long", 1, 0, PATIENT);
        List<String> served = new CopyOnWriteArrayList<>();
        List<Thread> jobs = new ArrayList<>();
        for (String job : List.of("long 1", "long 2", "long 3", "short 1")) {
            jobs.add(
                    Thread.startVirtualThread(
                            () -> {
                                processors.acquire(job.substring(0, 4), 1, 0, PATIENT);
                                served.add(job);
                                processors.release(1);
                            }));
            Eventually.until("the job waits", () -> processors.waiting() == jobs.size());
        }
        processors.release(1);
        for (Thread job : jobs) {
            job.join();
        }
        assertThat(served).containsExactly("long 1", "short 1", "long 2", "long 3");
    }

    @Test
    void holdersThatAllNeedMoreDoNotDeadlock() throws Exception {
        FairSemaphore bytes = new FairSemaphore(() -> 100);
        bytes.acquire("a", 50, 0, PATIENT);
        bytes.acquire("b", 50, 0, PATIENT);
        Thread first =
                Thread.startVirtualThread(
                        () -> {
                            bytes.acquire("a", 50, 50, PATIENT);
                            bytes.release(100);
                        });
        Eventually.until("the first waits", () -> bytes.waiting() == 1);
        bytes.acquire("b", 50, 50, PATIENT);
        first.join();
        bytes.release(100);
        bytes.acquire("c", 100, 0, IMPATIENT);
        assertThat(bytes.waiting()).isZero();
    }
}
