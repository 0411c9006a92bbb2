package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.server.Server;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobSource;
import io.tempo.backend.worker.BackendWorker;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.index.copies.TraceCopiesPart;
import io.tempo.core.index.copies.TraceCopyFile;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

class BackendWorkerTest {

    private static final double BUSY = 0.9;
    private static final BackoffConfig PAUSES =
            new BackoffConfig(Duration.ofMillis(1), Duration.ofMillis(10));

    private final Simulation world = new Simulation();
    private final Simulation.Server server = world.new Server("a");

    private final CountDownLatch askedForLoad = new CountDownLatch(1);
    private final CountDownLatch reported = new CountDownLatch(1);
    private volatile double othersLoad;

    private BackendWorker worker(JobSource jobs, Duration timeToFinish) {
        return new BackendWorker(
                jobs,
                "worker",
                server.rewriter,
                server.indexer,
                server.memory,
                PAUSES,
                PAUSES,
                timeToFinish,
                this::othersLoad,
                () -> false);
    }

    /** A worker merges small blocks anyway after a second; here it waits until it is closed. */
    private double othersLoad() {
        if (askedForLoad.getCount() == 0 && othersLoad == BUSY) {
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException closed) {
                Thread.currentThread().interrupt();
            }
        }
        askedForLoad.countDown();
        return othersLoad;
    }

    @Test
    void doesWhatThereIsAndTellsAgainWhatWasNotHeard() throws IOException {
        world.block(1);
        world.block(2);
        server.turn();
        AtomicInteger reports = new AtomicInteger();
        JobSource deaf =
                new Passing() {
                    @Override
                    public boolean report(UUID job, BlockJobResult result) throws IOException {
                        if (reports.incrementAndGet() < 3) {
                            throw new IOException("not heard");
                        }
                        return super.report(job, result);
                    }
                };
        try (BackendWorker worker = worker(deaf, Duration.ZERO)) {
            worker.start();
            Eventually.until("the blocks are merged", () -> world.live().size() == 1);
        }
        assertThat(reports).hasValue(3);
        assertThat(world.spans()).containsExactly(1L, 2L);
    }

    @Test
    void theIndexOfALargeMergedBlockHasAnExcerptOfItsSplitTraces() throws IOException {
        Random random = new Random(1);
        Instant old = world.clock.instant().minus(Duration.ofHours(3));
        for (int block = 0; block < 2; block++) {
            TestSpans spans = new TestSpans();
            for (int trace = 1; trace <= 30_000; trace++) {
                spans.begin(30_000L * block + trace, random.nextLong(), 0)
                        .time(old.getEpochSecond() * 1_000_000_000L, 1)
                        .attribute(
                                "token",
                                HexFormat.of()
                                        .formatHex(new BigInteger(1200, random).toByteArray()))
                        .end();
            }
            world.write(Simulation.TENANT, new UUID(7, block), spans.columns());
        }
        BlockMeta late = world.block(old.plus(Duration.ofHours(1)), 10, 50);
        server.turn();

        try (BackendWorker worker = worker(server.scheduler, Duration.ZERO)) {
            worker.start();
            Eventually.until("the large blocks are merged", () -> world.live().size() == 2);
        }

        BlockMeta merged =
                world.live().stream()
                        .filter(one -> !one.blockId().equals(late.blockId()))
                        .findFirst()
                        .orElseThrow();
        IndexFile index = server.indexes.open(server.indexes.earlyIndex(merged).orElseThrow());
        TraceCopyFile copyFile = TraceCopiesPart.list(index).getFirst();
        assertThat(IntStream.range(0, 60_000).filter(row -> copyFile.positionOf(row) >= 0))
                .containsExactly(1, 5);
    }

    @Test
    void mergesAndIndexesWithinItsShareOfMemory() throws IOException {
        Instant old = world.clock.instant().minus(Duration.ofDays(2));
        world.block(old, 1);
        world.block(old, 11);
        server.turn();
        server.memory.setAside(server.memory.limit() - (1 << 20));
        JobSource scheduler =
                new Passing() {
                    @Override
                    public Optional<BlockJob> nextIndexJob(String worker) throws IOException {
                        server.turn();
                        return server.scheduler.nextIndexJob(worker);
                    }
                };
        try (BackendWorker worker = worker(scheduler, Duration.ZERO)) {
            worker.start();
            Eventually.passes(
                    "the block is indexed",
                    () ->
                            assertThat(server.indexes.survey(Simulation.TENANT).entries())
                                    .hasSize(1));
        }
        assertThat(world.live()).hasSize(1);
        assertThat(server.memory.used()).isZero();
    }

    @Test
    void saysWhyThereAreNoJobs() {
        AtomicBoolean away = new AtomicBoolean(true);
        JobSource scheduler =
                new Passing() {
                    @Override
                    public Optional<BlockJob> next(String worker) throws IOException {
                        if (away.get()) {
                            throw new IOException("nobody is at home");
                        }
                        return Optional.empty();
                    }
                };
        try (BackendWorker worker = worker(scheduler, Duration.ZERO)) {
            worker.start();
            Eventually.until(
                    "the worker has asked",
                    () -> worker.unreadyReason().equals(Optional.of("nobody is at home")));
            away.set(false);
            Eventually.until("there is an answer", () -> worker.unreadyReason().isEmpty());
        }
    }

    @Test
    void givesAJobBackThatItCannotFinishInTime() throws Exception {
        world.block(1);
        world.block(2);
        server.turn();
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch never = new CountDownLatch(1);
        world.objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("create")) {
                        begun.countDown();
                        try {
                            never.await();
                        } catch (InterruptedException e) {
                            Thread.currentThread().interrupt();
                            throw new IOException("interrupted", e);
                        }
                    }
                });
        try (BackendWorker worker = worker(new Passing(), Duration.ofMillis(1))) {
            worker.start();
            begun.await();
        }
        awaitReport();
        world.objects.heal();
        world.pass(Duration.ofMinutes(1));

        assertThat(server.workAll()).isEqualTo(1);
        assertThat(world.spans()).containsExactly(1L, 2L);
    }

    @Test
    void mergesWhenOthersNeedTheMachineNoMore() throws Exception {
        othersLoad = BUSY;
        world.block(1);
        world.block(2);
        server.turn();
        try (BackendWorker worker = worker(new Passing(), Duration.ZERO)) {
            worker.start();
            askedForLoad.await();
        }
        awaitReport();
        assertThat(world.live()).as("blocks after a worker that had to wait").hasSize(2);

        othersLoad = 0.1;
        world.pass(Duration.ofMinutes(1));
        try (BackendWorker worker = worker(new Passing(), Duration.ZERO)) {
            worker.start();
            Eventually.until("the blocks are merged", () -> world.live().size() == 1);
        }
    }

    /** Closing waits only seconds for the worker's thread. */
    private void awaitReport() {
        Eventually.until("the job is given back", () -> reported.getCount() == 0);
    }

    /** The scheduler. */
    private class Passing implements JobSource {

        @Override
        public Optional<BlockJob> next(String worker) throws IOException {
            return server.scheduler.next(worker);
        }

        @Override
        public boolean isWanted(UUID job) throws IOException {
            return server.scheduler.isWanted(job);
        }

        @Override
        public boolean report(UUID job, BlockJobResult result) throws IOException {
            boolean accepted = server.scheduler.report(job, result);
            reported.countDown();
            return accepted;
        }
    }

    @Test
    void indexesBeforeAllMergesAreDone() throws IOException {
        Instant old = world.clock.instant().minus(Duration.ofDays(2));
        world.block(old, 1);
        for (int hour = 1; hour <= 6; hour++) {
            world.block(old.plus(Duration.ofHours(hour)), 10L * hour + 1);
            world.block(old.plus(Duration.ofHours(hour)), 10L * hour + 2);
        }
        server.turn();
        List<BlockJobResult> results = new CopyOnWriteArrayList<>();
        JobSource recording =
                new Passing() {
                    @Override
                    public Optional<BlockJob> nextIndexJob(String worker) throws IOException {
                        return server.scheduler.nextIndexJob(worker);
                    }

                    @Override
                    public boolean report(UUID job, BlockJobResult result) throws IOException {
                        results.add(result);
                        return super.report(job, result);
                    }
                };
        try (BackendWorker worker = worker(recording, Duration.ZERO)) {
            worker.start();
            Eventually.until("six jobs are done", () -> results.size() >= 6);
        }
        assertThat(results.subList(0, 6)).hasAtLeastOneElementOfType(BlockJobResult.Indexed.class);
    }
}
