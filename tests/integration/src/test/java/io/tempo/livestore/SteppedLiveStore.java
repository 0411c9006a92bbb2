package io.tempo.livestore;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.recent.RecentData;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;

/** A live-store without timers, which keeps its spans in memory. */
public final class SteppedLiveStore implements AutoCloseable {
    private final LiveStore store;

    public SteppedLiveStore(Path volume, ObjectStore objects, Clock clock)
            throws IOException, InterruptedException {
        LiveStoreSettings settings = new LiveStoreKit(volume).settings;
        BlockStore blocks = new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(1 << 20));
        store =
                new LiveStore(
                        settings,
                        FixedPolicy.NO_LIMITS,
                        new LiveStore.Backend(blocks, new BlockList(clock)),
                        clock,
                        new SimpleMeterRegistry(),
                        LiveStore.Seams.real(settings, false),
                        new LiveStoreMode.Alone());
        store.start();
        assertThat(store.awaitIdle(LiveStoreKit.LONG)).isTrue();
    }

    /** What queries read. */
    public RecentData recent() {
        return store;
    }

    /** Returns when the span is acknowledged. */
    public void send(TenantId tenant, ResourceSpans span) throws IngestBackpressureException {
        byte[] request = TracesData.newBuilder().addResourceSpans(span).build().toByteArray();
        assertThat(store.push(tenant, LiveStoreKit.batch(request)))
                .isEqualTo(PushResult.ALL_STORED);
    }

    @Override
    public void close() {
        store.abandon();
    }
}
