package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.server.Server;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobSource;
import io.tempo.backend.worker.BackendWorker;
import io.tempo.backend.worker.WorkerResources;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.index.copies.TraceCopiesPart;
import io.tempo.core.index.copies.TraceCopyFile;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToDoubleFunction;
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
        return worker(jobs, timeToFinish, 1, _ -> othersLoad());
    }

    /** With a processor for each job. */
    private BackendWorker worker(
            JobSource jobs,
            Duration timeToFinish,
            int maxJobs,
            ToDoubleFunction<Collection<Thread>> load) {
        return new BackendWorker(
                jobs,
                "worker",
                server.rewriter,
                server.indexer,
                new WorkerResources(
                        server.memory,
                        32 << 20,
                        maxJobs,
                        maxJobs,
                        load,
                        () -> false,
                        () -> Long.MAX_VALUE),
                PAUSES,
                PAUSES,
                timeToFinish);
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
    void theIndexOfALargeMergedBlockHasCopiesOfItsSplitTraces() throws IOException {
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

    /** Sixteen full merges of one window; returns the spans. */
    private List<Long> backlog() throws IOException {
        for (long block = 0; block < 16 * 4; block++) {
            world.block(block + 1);
        }
        server.turn();
        return world.spans();
    }

    /** Lets each merge wait before its output until sixteen have got there. */
    private CountDownLatch meetBeforeWriting(CountDownLatch release) {
        CountDownLatch arrived = new CountDownLatch(16);
        world.objects.failWhen((operation, key) -> {
            if (operation.equals("create") && key.endsWith(BlockStore.DATA)) {
                arrived.countDown();
                try {
                    release.await();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new IOException("interrupted", e);
                }
            }
        });
        return arrived;
    }

    @Test
    void mergesOneWindowOfOneTenantOnAllFreeProcessors() throws IOException {
        List<Long> spans = backlog();
        CountDownLatch release = new CountDownLatch(1);
        CountDownLatch arrived = meetBeforeWriting(release);
        try (BackendWorker worker = worker(new Passing(), Duration.ofMinutes(1), 16, _ -> 0)) {
            worker.start();
            Eventually.until("sixteen merges run", () -> arrived.getCount() == 0);
            assertThat(server.memory.used()).isBetween(1L, 16L * (32 << 20));
            release.countDown();
        }
        assertThat(world.live()).hasSize(16);
        assertThat(world.spans()).isEqualTo(spans);
        assertThat(server.memory.used()).isZero();
    }

    @Test
    void givesAllItsJobsBackWhenItStops() throws IOException {
        List<Long> spans = backlog();
        CountDownLatch arrived = meetBeforeWriting(new CountDownLatch(1));
        try (BackendWorker worker = worker(new Passing(), Duration.ZERO, 16, _ -> 0)) {
            worker.start();
            Eventually.until("sixteen merges run", () -> arrived.getCount() == 0);
        }
        world.objects.heal();
        world.pass(Duration.ofMinutes(1));

        assertThat(server.workAll()).isEqualTo(16);
        assertThat(world.spans()).isEqualTo(spans);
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
        world.objects.failWhen((operation, key) -> {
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
