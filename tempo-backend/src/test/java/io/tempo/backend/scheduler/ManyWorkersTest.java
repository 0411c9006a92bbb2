package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.job.BlockJob;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.DiskCapacity;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** The scheduler's requests to the store for one worker do not keep the others waiting. */
class ManyWorkersTest {

    private static final int WORKERS = 4;

    @ParameterizedTest
    @CsvSource({"stat, nocompact.flg", "put, meta.json", "rename, meta.json"})
    void allWorkersAreServedAtOnce(String slowOperation, String name) throws IOException {
        Simulation world = new Simulation();
        for (int block = 0; block < 2 * WORKERS; block++) {
            world.block(world.clock.instant().minus(Duration.ofHours(block / 2)), 10L * block + 1);
        }
        List<Long> spans = world.spans();
        Simulation.Server server = world.new Server("a");
        server.turn();
        AtomicInteger begun = new AtomicInteger();
        world.objects.failWhen((operation, key) -> {
            if (operation.equals(slowOperation) && key.endsWith(name)) {
                begun.incrementAndGet();
                Eventually.until("each has a request under way", () -> begun.get() >= WORKERS);
            }
        });
        Concurrently.forEach(
                IntStream.range(0, WORKERS).boxed().toList(), WORKERS, _ -> server.work());
        assertThat(begun).hasValueGreaterThanOrEqualTo(WORKERS);
        assertThat(world.live()).hasSize(WORKERS);
        assertThat(world.spans()).isEqualTo(spans);
    }

    @Test
    void mergedBlocksWaitForTheRunningMergesOfTheirWindow() throws IOException {
        Simulation world = new Simulation();
        for (int block = 0; block < 12; block++) {
            world.block(world.clock.instant().minus(Duration.ofDays(2)), 10L * block + 1);
        }
        Simulation.Server server = world.new Server("a");
        server.turn();
        BlockJob slow = server.scheduler.next("other").orElseThrow();
        assertThat(server.workAll()).isEqualTo(2);

        world.pass(Duration.ofSeconds(30));
        server.scheduler.keepLease();
        assertThat(server.scheduler.next("a")).isEmpty();

        server.scheduler.report(slow.id(), server.rewriter.run(slow));
        world.pass(Duration.ofSeconds(30));
        server.scheduler.keepLease();
        assertThat(server.scheduler.next("a").orElseThrow().inputs()).hasSize(3);
    }

    @Test
    void theOutputsOfAllRunningMergesMustFitOnTheDisk() throws IOException {
        Simulation world = new Simulation();
        long mergeBytes = 0;
        for (int block = 0; block < 8; block++) {
            mergeBytes += world.storedBytes(world.block(10L * block + 1)) / 2;
        }
        world.room = new DiskCapacity.Room(1L << 40, (2L << 30) + mergeBytes * 5 / 4);
        Simulation.Server server = world.new Server("a");
        server.turn();

        assertThat(server.scheduler.next("a")).isPresent();
        assertThat(server.scheduler.next("a")).isEmpty();
    }
}
