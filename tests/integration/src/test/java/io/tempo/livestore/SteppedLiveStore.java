package io.tempo.livestore;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.files.FileTrees;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.recent.RecentData;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/** A live-store without timers, on a volume of which a simulation takes snapshots. */
public final class SteppedLiveStore implements AutoCloseable {
    private final LiveStoreSettings settings;
    private final ObjectStore objects;
    private final Clock clock;
    private final Map<Path, byte[]> snapshot = new HashMap<>();
    private LiveStore store;
    private LiveStore.Backend backend;

    public SteppedLiveStore(Path volume, ObjectStore objects, Clock clock)
            throws IOException, InterruptedException {
        this.settings = new LiveStoreKit(volume).settings;
        this.objects = objects;
        this.clock = clock;
        start();
    }

    private void start() throws IOException, InterruptedException {
        BlockStore blocks = new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(1 << 20));
        backend = new LiveStore.Backend(blocks, new BlockList(clock));
        store =
                new LiveStore(
                        settings,
                        FixedPolicy.NO_LIMITS,
                        backend,
                        clock,
                        new SimpleMeterRegistry(),
                        LiveStore.Seams.real(settings, false),
                        new StoreMode.Alone());
        store.start();
        assertThat(store.awaitIdle(LiveStoreKit.LONG)).isTrue();
    }

    /** The store and the block list since the last start. */
    public LiveStore.Backend backend() {
        return backend;
    }

    /** What queries read, until the next start. */
    public RecentData recent() {
        return store;
    }

    /** Returns when the span is acknowledged. */
    public void send(TenantId tenant, ResourceSpans span) throws IngestBackpressureException {
        byte[] request = TracesData.newBuilder().addResourceSpans(span).build().toByteArray();
        assertThat(store.push(tenant, LiveStoreKit.batch(request)))
                .isEqualTo(PushResult.ALL_STORED);
    }

    /** Makes one attempt to store all spans. */
    public void flush() throws InterruptedException {
        store.flush();
        store.sweep();
        assertThat(store.awaitIdle(LiveStoreKit.LONG)).isTrue();
    }

    public void killAndStart() throws IOException, InterruptedException {
        store.abandon();
        start();
    }

    public void takeSnapshot() throws IOException {
        snapshot.clear();
        try (Stream<Path> files = Files.walk(settings.walPath())) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                snapshot.put(file, Files.readAllBytes(file));
            }
        }
    }

    /** Stops cleanly, and starts on the last snapshot. */
    public void restoreSnapshot() throws IOException, InterruptedException {
        assertThat(store.stop(LiveStoreKit.LONG)).isTrue();
        FileTrees.delete(settings.walPath());
        for (Map.Entry<Path, byte[]> file : snapshot.entrySet()) {
            Files.createDirectories(file.getKey().getParent());
            Files.write(file.getKey(), file.getValue());
        }
        start();
    }

    @Override
    public void close() {
        store.abandon();
    }
}
