package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.job.BlockJob;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;

/** Compaction in a store that allows few writes of the scheduler's state, as GCS does. */
class DeferredWritesTest {

    private static final int MERGES = 3;

    private final Simulation world = new Simulation();
    private final AtomicInteger writes = new AtomicInteger();
    private Simulation.Server server;
    private List<Long> spans;

    @BeforeEach
    void makeTwoBlocksInEachOfSomeHours() throws IOException {
        world.objects.limitRewrites();
        for (int hour = 0; hour < MERGES; hour++) {
            world.block(world.clock.instant().minus(Duration.ofHours(hour)), 10L * hour + 1);
            world.block(world.clock.instant().minus(Duration.ofHours(hour)), 10L * hour + 2);
        }
        spans = world.spans();
        server = world.new Server("first");
        server.turn();
    }

    private void onWriteOfTheState(Runnable action) {
        world.objects.failWhen((operation, key) -> {
            if (operation.equals("putIf") && key.equals(BackendScheduler.STATE)) {
                writes.incrementAndGet();
                action.run();
            }
        });
    }

    @Test
    void aMergeTakesOneWrite() throws IOException {
        onWriteOfTheState(() -> {});
        assertThat(server.workAll()).isEqualTo(MERGES);
        assertThat(writes).hasValue(MERGES);
        assertThat(world.live()).hasSize(MERGES);
        assertThat(world.spans()).isEqualTo(spans);
    }

    @Test
    void jobsAreAssignedDuringAWriteAndTheirCommitsShareTheNext() throws Exception {
        CompletableFuture<Void> slowWrite = new CompletableFuture<>();
        onWriteOfTheState(slowWrite::join);
        List<Thread> workers = new ArrayList<>();
        try {
            workers.add(Thread.ofPlatform().start(server.scheduler::keepLease));
            Eventually.until("the renewal is being written", () -> writes.get() == 1);
            for (int i = 0; i < MERGES; i++) {
                Thread worker = Thread.ofPlatform().start(new FutureTask<>(server::work));
                workers.add(worker);
                Eventually.until("its commit waits", () -> isStored(worker));
            }
            assertThat(world.live()).as("before the commits are stored").hasSize(2 * MERGES);
        } finally {
            slowWrite.complete(null);
        }
        for (Thread worker : workers) {
            worker.join();
        }
        assertThat(writes).hasValue(2);
        assertThat(world.live()).hasSize(MERGES);
    }

    private static boolean isStored(Thread worker) {
        return Arrays.stream(worker.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals("flushUnless"));
    }

    @Test
    void theResultOfAnAssignmentThatACrashLostIsRefused() throws IOException {
        BlockJob lost = server.scheduler.next("worker").orElseThrow();
        Simulation.Server second = world.new Server("second");
        second.turn();
        world.pass(Duration.ofMinutes(2));
        second.turn();

        assertThat(second.scheduler.isWanted(lost.id())).isFalse();
        assertThat(second.scheduler.report(lost.id(), server.rewriter.run(lost))).isFalse();
        assertThat(second.workAll()).isEqualTo(MERGES);
        assertThat(world.spans()).isEqualTo(spans);
    }

    @Test
    void aStopStoresTheAssignments() throws IOException {
        BlockJob job = server.scheduler.next("worker").orElseThrow();
        server.scheduler.close();
        Simulation.Server second = world.new Server("second");
        second.turn();
        assertThat(second.scheduler.report(job.id(), server.rewriter.run(job))).isTrue();
    }
}
