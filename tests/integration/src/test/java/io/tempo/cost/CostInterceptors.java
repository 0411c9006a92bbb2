package io.tempo.cost;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import com.github.benmanes.caffeine.cache.Ticker;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.MessageLite;

import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.StoreConfig;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.copies.TraceCopiesPart;
import io.tempo.core.jobs.RecentJob;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectStore;
import io.tempo.cost.Cost.Count;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.simulation.Intercepts;
import io.tempo.simulation.IoInterceptors;
import io.tempo.simulation.MachineInterceptors;

import java.io.IOException;
import java.time.LocalDate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;

/** Counts the product's work, and makes the counts independent of threads and of real time. */
public final class CostInterceptors {

    private static final String INDEXES = "io.tempo.core.index.IndexStore";
    private static final String CACHE = "com.github.benmanes.caffeine.cache.Caffeine";
    private static final String SERVER_STREAM = "io.grpc.stub.ServerCallStreamObserver";

    private CostInterceptors() {}

    // ---- the bucket, jobs and their messages ----

    @Intercepts("io.tempo.app.process.ObjectStores")
    public static ObjectStore open(
            StoreConfig config, LocalObjectStore.Guard guard, MeterRegistry metrics) {
        return CountingBucket.of(IoInterceptors.open(config, guard, metrics));
    }

    @Intercepts("io.tempo.querier.frontend.queue.JobQueue$Worker")
    public static boolean give(JobQueue.Worker worker, JobQueue.Assignment job) {
        return SerialJob.run(worker, job);
    }

    @Intercepts(value = SERVER_STREAM, member = "onNext", in = "io.tempo.querier.remote.JobServer")
    public static void sendJob(StreamObserver<Object> stream, Object message) {
        Meter.count(Count.JOB_BYTES, ((MessageLite) message).getSerializedSize());
        stream.onNext(message);
    }

    @Intercepts(
            value = "io.tempo.core.jobs.RecentJob",
            in = "io.tempo.querier.remote.LiveStoreClient")
    public static int getSerializedSize(RecentJob message) {
        Meter.count(Count.JOB_BYTES, message.getSerializedSize());
        return message.getSerializedSize();
    }

    @Intercepts(
            value = {SERVER_STREAM, "io.grpc.stub.StreamObserver"},
            member = "onNext",
            in = {"io.tempo.querier.remote.LiveStoreServer", "io.tempo.querier.remote.JobPuller"})
    public static void sendResult(StreamObserver<Object> stream, Object message) {
        Meter.count(Count.RESULT_BYTES, ((MessageLite) message).getSerializedSize());
        stream.onNext(message);
    }

    // ---- stages that are part of another task ----

    @Intercepts(INDEXES)
    public static IndexEntry writeBlockIndex(
            IndexStore store,
            BlockMeta block,
            Optional<TraceCopiesPart> copies,
            long memoryBytes,
            BooleanSupplier cancelled)
            throws IOException {
        Cost began = Meter.begin();
        IndexEntry index = store.writeBlockIndex(block, copies, memoryBytes, cancelled);
        Meter.charge(Stage.INDEXING, began);
        return index;
    }

    @Intercepts(INDEXES)
    public static IndexEntry writeDayFile(
            IndexStore store,
            TenantId tenant,
            LocalDate day,
            List<BlockMeta> blocks,
            long memoryBytes,
            BooleanSupplier cancelled)
            throws IOException {
        Cost began = Meter.begin();
        IndexEntry file = store.writeDayFile(tenant, day, blocks, memoryBytes, cancelled);
        Meter.charge(Stage.DAY_FILES, began);
        return file;
    }

    // ---- parallel reads run one after the other ----

    @Intercepts(value = "java.util.concurrent.Executors", in = "io.tempo.core.parquet.Fetcher")
    public static ExecutorService newVirtualThreadPerTaskExecutor() {
        return MoreExecutors.newDirectExecutorService();
    }

    @Intercepts(
            value = "java.lang.Thread$Builder$OfVirtual",
            in = "io.tempo.querier.index.IndexReads")
    public static Thread start(Thread.Builder builder, Runnable reads) {
        reads.run();
        return Thread.currentThread();
    }

    // ---- caches expire in simulated time, and evict on the calling thread ----

    @Intercepts(CACHE)
    public static Caffeine<Object, Object> newBuilder() {
        return Caffeine.newBuilder().ticker(MachineInterceptors::nanoTime).executor(Runnable::run);
    }

    @Intercepts(CACHE)
    public static Caffeine<?, ?> ticker(Caffeine<?, ?> cache, Ticker ticker) {
        return cache;
    }

    @Intercepts(CACHE)
    public static Caffeine<?, ?> executor(Caffeine<?, ?> cache, Executor executor) {
        return cache;
    }

    @Intercepts(CACHE)
    public static Caffeine<?, ?> scheduler(Caffeine<?, ?> cache, Scheduler scheduler) {
        return cache;
    }
}
