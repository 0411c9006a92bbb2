package io.tempo.simulation;

import com.google.common.collect.MapMaker;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.common.util.concurrent.Uninterruptibles;

import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobSource;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.tasks.PeriodicTask;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** Turns the product's background threads into {@link Task}s, and their waits into yields. */
public final class ThreadInterceptors {

    static final String ROUTER = "io.tempo.core.peers.TraceRouter";
    private static final String WORKER = "io.tempo.backend.worker.BackendWorker";
    private static final String SPAN_LOG = "io.tempo.core.ingest.kafka.SpanLogThread";
    private static final String CONNECTION = "io.tempo.core.ingest.kafka.KafkaConnection";
    private static final String RECEIVER = "io.tempo.distributor.KafkaReceiver";
    private static final String TASK_QUEUE = "io.tempo.livestore.TaskQueue";
    private static final String PERIODIC = "io.tempo.core.tasks.PeriodicTask";

    private static final Duration SECOND = Duration.ofSeconds(1);

    private static final Map<Condition, ReentrantLock> LOCKS = new MapMaker().weakKeys().makeMap();

    private ThreadInterceptors() {}

    private static SimulatedProcess process() {
        return Simulation.active().current();
    }

    // ---- periodic tasks and thread pools ----

    @Intercepts(PERIODIC)
    public static void start(PeriodicTask task, Supplier<Duration> interval, Duration cooldown) {
        process().repeat(task, interval);
    }

    @Intercepts(PERIODIC)
    public static void wake(PeriodicTask task) {
        Simulation.active().wake(task);
    }

    /**
     * Status reports are sent without waiting, so they would arrive in the midst of later steps.
     */
    @Intercepts(value = "io.tempo.app.process.ClusterStatusModule", member = "start")
    public static void withoutStatusReports(Object part) {}

    /** A replica that was taken over closes the tasks of its former live-store, and goes on. */
    @Intercepts(value = PERIODIC, in = "io.tempo.livestore.LiveStore")
    public static void finish(PeriodicTask task) {
        process().stopRepeating(task);
        task.finish();
    }

    @Intercepts(value = "java.util.concurrent.Executors", in = TASK_QUEUE)
    public static ExecutorService newFixedThreadPool(int threads, ThreadFactory factory) {
        return process().add(new QueuedExecutor(factory.newThread(() -> {}).getName()));
    }

    @Intercepts(TASK_QUEUE)
    public static boolean awaitIdle(Object queue, Duration most) {
        return process().drainExecutors();
    }

    @Intercepts(
            value = "java.util.concurrent.Executors",
            member = "newFixedThreadPool",
            in = "io.tempo.livestore.kafka.KafkaLiveStore")
    public static ExecutorService sameThread(int threads, ThreadFactory factory) {
        return MoreExecutors.newDirectExecutorService();
    }

    @Intercepts(
            value = "java.util.concurrent.CompletableFuture",
            in = {"io.tempo.distributor.KafkaBacklog", "io.tempo.core.index.CatalogCache", ROUTER})
    public static <T> CompletableFuture<T> supplyAsync(Supplier<T> work, Executor threads) {
        return CompletableFuture.supplyAsync(work, Runnable::run);
    }

    /** Like the original, it does all of the work before it throws the first failure. */
    @Intercepts("io.tempo.core.storage.Concurrently")
    public static <T> void forEach(Collection<T> items, int most, Concurrently.Work<T> work)
            throws IOException {
        IOException first = null;
        for (T item : items) {
            try {
                work.run(item);
            } catch (IOException e) {
                first = first == null ? e : first;
            }
        }
        if (first != null) {
            throw first;
        }
    }

    // ---- threads that loop ----

    @Intercepts(
            value = {"java.lang.Thread$Builder", "java.lang.Thread$Builder$OfPlatform"},
            in = {WORKER, SPAN_LOG, RECEIVER})
    public static Thread unstarted(Thread.Builder builder, Runnable loop) {
        return new Coroutine(process(), builder.unstarted(loop).getName(), loop);
    }

    @Intercepts(
            value = {"java.lang.Thread$Builder$OfPlatform", "java.lang.Thread$Builder$OfVirtual"},
            in = CONNECTION)
    public static Thread start(Thread.Builder builder, Runnable loop) {
        Thread thread = unstarted(builder, loop);
        thread.start();
        return thread;
    }

    private static void join(Thread thread) {
        ((Coroutine) thread).finish();
    }

    @Intercepts(
            value = "java.lang.Thread",
            in = {WORKER, SPAN_LOG})
    public static boolean join(Thread thread, Duration most) {
        join(thread);
        return true;
    }

    @Intercepts(value = "com.google.common.util.concurrent.Uninterruptibles", in = RECEIVER)
    public static void joinUninterruptibly(Thread thread) {
        join(thread);
    }

    // ---- their waits ----

    @Intercepts(value = "java.lang.Thread", in = "io.tempo.blockbuilder.OwnedPartitions")
    public static void sleep(Duration time) {
        Coroutine.current().yieldFor(time);
    }

    /** A live-store that stops waits for its uploads to be retried. */
    @Intercepts(value = "java.lang.Thread", member = "sleep", in = "io.tempo.livestore.LiveStore")
    public static void advanceTime(Duration time) {
        Simulation.active().advance(time);
    }

    @Intercepts(SPAN_LOG)
    public static void pause(Object thread) {
        sleep(SECOND);
    }

    @Intercepts(value = "com.google.common.util.concurrent.Uninterruptibles", in = RECEIVER)
    public static boolean awaitUninterruptibly(CountDownLatch latch, Duration most) {
        if (most.isPositive()) {
            sleep(most);
        }
        return Uninterruptibles.awaitUninterruptibly(latch, Duration.ZERO);
    }

    @Intercepts(value = "java.util.concurrent.CountDownLatch", in = WORKER)
    public static boolean await(CountDownLatch latch, long most, TimeUnit unit) {
        return awaitUninterruptibly(latch, Duration.ofNanos(unit.toNanos(most)));
    }

    @Intercepts(value = "java.util.concurrent.locks.ReentrantLock", in = CONNECTION)
    public static Condition newCondition(ReentrantLock lock) {
        Condition condition = lock.newCondition();
        LOCKS.put(condition, lock);
        return condition;
    }

    @Intercepts(value = "java.util.concurrent.locks.Condition", in = CONNECTION)
    @SuppressWarnings("LockNotBeforeTry") // as Condition does, it returns with the caller's lock
    public static long awaitNanos(Condition condition, long nanos) {
        long deadline = Simulation.active().nanoTime() + nanos;
        ReentrantLock lock = LOCKS.get(condition);
        lock.unlock();
        try {
            sleep(Duration.ofNanos(nanos));
        } finally {
            lock.lock();
        }
        return deadline - Simulation.active().nanoTime();
    }

    @Intercepts(value = "java.util.concurrent.locks.Condition", in = CONNECTION)
    public static boolean await(Condition condition, long most, TimeUnit unit) {
        return awaitNanos(condition, unit.toNanos(most)) > 0;
    }

    /** A worker polls every second, and at once after a job. */
    @Intercepts("io.tempo.backend.worker.JobPollScheduler")
    public static boolean awaitTurn(Object polls) {
        Coroutine worker = Coroutine.current();
        worker.yieldFor(worker.takeProgress() ? Duration.ZERO : SECOND);
        return !worker.isFinishing();
    }

    /** Other tasks can run between the end of a job and its commit. */
    @Intercepts(value = "io.tempo.backend.job.JobSource", in = WORKER)
    public static boolean report(JobSource scheduler, UUID job, BlockJobResult result)
            throws IOException {
        Simulation.active().countJob();
        Coroutine.current().noteProgress();
        sleep(Duration.ZERO);
        return scheduler.report(job, result);
    }
}
