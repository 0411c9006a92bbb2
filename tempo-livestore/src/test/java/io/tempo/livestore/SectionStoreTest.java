package io.tempo.livestore;

import static io.tempo.livestore.LiveStoreKit.TENANT;
import static io.tempo.livestore.LiveStoreKit.assertEachOnce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.load.LoadShape;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentView;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MutableClock;
import io.tempo.livestore.LiveStoreKit.SpanKey;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

class SectionStoreTest {

    @TempDir Path directory;

    /** Heads are cut and carried over all the time, while sections begin and end. */
    @Test
    void everySpanIsSeenExactlyOnceAtEveryMoment() throws Exception {
        LiveStoreSettings settings =
                new LiveStoreSettings(
                        directory.resolve("wal"),
                        Duration.ofMinutes(2),
                        Duration.ZERO,
                        Duration.ofMillis(1),
                        Duration.ofSeconds(5),
                        Duration.ofSeconds(30),
                        Duration.ofMillis(3),
                        1 << 20,
                        0,
                        1 << 30, // however slow the disk is, there is room for all heads
                        2,
                        2,
                        Duration.ofMinutes(20),
                        Duration.ofMillis(1),
                        BlockVersion.VPARQUET5,
                        0.01,
                        100 * 1024,
                        100_000_000);
        SectionStores stores =
                new SectionStores(
                        settings,
                        FixedPolicy.NO_LIMITS,
                        Clock.systemUTC(),
                        new SimpleMeterRegistry());
        stores.start();
        try (stores) {
            SectionStore store = stores.create();
            Set<SpanKey> expected = new HashSet<>();
            Map<UUID, Set<SpanKey>> sections = new HashMap<>();
            Section section = null;
            for (int i = 0; i < 400; i++) {
                if (i % 7 == 0) {
                    section = new Section(0, i, i);
                    store.begin(section);
                }
                byte[] request = Requests.trace(i % 31, 100L * i + 1, 1 + i % 5, Instant.now());
                Set<SpanKey> pushed = LiveStoreKit.keys(request);
                expected.addAll(pushed);
                sections.computeIfAbsent(section.blockId(TENANT), b -> new HashSet<>())
                        .addAll(pushed);
                store.push(TENANT, LiveStoreKit.batch(request), System.currentTimeMillis());
                if (i % 5 == 0) {
                    assertEachOnce(spans(store, block -> false), expected);
                }
            }
            for (Map.Entry<UUID, Set<SpanKey>> each : sections.entrySet()) {
                Set<SpanKey> others = new HashSet<>(expected);
                others.removeAll(each.getValue());
                assertEachOnce(spans(store, each.getKey()::equals), others);
            }
        }
    }

    private static Map<SpanKey, Integer> spans(SectionStore store, Predicate<UUID> stored)
            throws Exception {
        Map<SpanKey, Integer> spans = new HashMap<>();
        try (RecentView view = store.open(TENANT, stored).orElseThrow()) {
            for (RecentPart part : view.parts()) {
                // As a query does: a block may have replaced the part since the view was opened.
                LiveStoreKit.addAll(part.readable(), spans);
            }
        }
        return spans;
    }

    @Test
    void storesOfManyPartitionsAtOnceLoseNothing() throws Exception {
        SectionStores stores =
                new SectionStores(
                        new LiveStoreKit(directory).settings(1 << 20, 64 << 20, 64 << 20),
                        FixedPolicy.NO_LIMITS,
                        Clock.systemUTC(),
                        new SimpleMeterRegistry());
        stores.open();
        try (stores;
                ExecutorService threads = Executors.newFixedThreadPool(4)) {
            for (int round = 0; round < 50; round++) {
                List<Future<?>> all = new ArrayList<>();
                for (int p = 0; p < 4; p++) {
                    int partition = p;
                    all.add(threads.submit(() -> fillAndCheck(stores, partition)));
                }
                stores.sweep();
                for (Future<?> each : all) {
                    each.get();
                }
            }
        }
    }

    private static Void fillAndCheck(SectionStores stores, int partition) throws Exception {
        SectionStore store = stores.create();
        Set<SpanKey> expected = new HashSet<>();
        for (int i = 0; i < 12; i++) {
            if (i % 4 == 0) {
                store.begin(new Section(partition, i, i));
            }
            byte[] request = Requests.trace(i, 100L * i + 1, 1 + i % 5, Instant.now());
            expected.addAll(LiveStoreKit.keys(request));
            store.push(TENANT, LiveStoreKit.batch(request), System.currentTimeMillis());
        }
        store.flush();
        assertThat(stores.awaitIdle(LiveStoreKit.LONG)).isTrue();
        assertEachOnce(spans(store, block -> false), expected);
        store.close();
        return null;
    }

    @Test
    void theIndexOfALocalBlockHasRowsButNoRollup() throws Exception {
        try (SectionStores stores =
                new SectionStores(
                        new LiveStoreKit(directory).settings(50 << 20, 0, 256 << 20),
                        FixedPolicy.NO_LIMITS,
                        Clock.systemUTC(),
                        new SimpleMeterRegistry())) {
            stores.open();
            SectionStore store = stores.create();
            store.begin(new Section(0, 0, 0));
            LoadShape load = new LoadShape(1);
            long now = System.currentTimeMillis();
            for (int request = 0; request < 60; request++) {
                store.push(TENANT, LiveStoreKit.batch(load.request(request, now * 1_000_000)), now);
            }
            store.flush();
            assertThat(stores.awaitIdle(LiveStoreKit.LONG)).isTrue();

            try (RecentView view = store.open(TENANT, _ -> false).orElseThrow()) {
                BlockPart block = (BlockPart) view.parts().getFirst();
                IndexStore indexes = IndexStore.of(block);
                IndexFile index = indexes.open(indexes.earlyIndex(block.meta()).orElseThrow());
                assertThat(FactsPart.isIn(index)).isTrue();
            }
        }
    }

    @Test
    void aStoreThatWasClosedGivesNoAnswer() throws Exception {
        SectionStores stores = stores(64 << 20);
        stores.open();
        try (stores) {
            SectionStore store = stores.create();
            store.begin(new Section(0, 0, 0));
            push(store, 1, 3);
            try (RecentView before = store.open(TENANT, block -> false).orElseThrow()) {
                store.close();
                assertThat(store.open(TENANT, block -> false)).isEmpty();
                assertThat(before.parts()).as("what was opened before stays").hasSize(1);
            }
        }
    }

    @Test
    void roomIsMadeWhereTheMemoryIsWhoeverNeedsIt() throws Exception {
        long memory = 1 << 20;
        SectionStores stores = stores(memory);
        stores.open();
        try (stores) {
            SectionStore one = stores.create();
            SectionStore other = stores.create();
            one.begin(new Section(0, 0, 0));
            other.begin(new Section(1, 0, 0));
            push(one, 1, 3);
            // No head is large enough to be cut, so nothing frees memory before the refusal.
            for (int i = 0; stores.memoryBytes() < memory; i++) {
                one.push(
                        new TenantId("small-" + i),
                        LiveStoreKit.batch(Requests.trace(1, 100, 3, Instant.now())),
                        System.currentTimeMillis());
            }
            assertThatThrownBy(() -> push(other, 2, 3))
                    .isInstanceOf(IngestBackpressureException.class);
            // No sweep comes in between.
            assertThat(stores.awaitIdle(LiveStoreKit.LONG)).isTrue();
            push(other, 2, 3);
            assertThat(spans(one, block -> false)).hasSize(3);
            assertThat(spans(other, block -> false)).hasSize(3);
        }
    }

    @Test
    void whereTheDiskIsFullNothingIsTakenOrLostUntilThereIsRoom() throws Exception {
        AtomicBoolean full = new AtomicBoolean(true);
        SectionStores stores =
                new SectionStores(
                        new LiveStoreKit(directory).settings(1 << 20, 64 << 20, 1),
                        FixedPolicy.NO_LIMITS,
                        Clock.systemUTC(),
                        new SimpleMeterRegistry(),
                        root -> {
                            FaultyObjectStore faulty =
                                    new FaultyObjectStore(new LocalObjectStore(root));
                            faulty.failWhen(
                                    (operation, key) -> {
                                        if (full.get()) {
                                            throw new IOException("no space left on device");
                                        }
                                    });
                            return faulty;
                        });
        stores.open();
        try (stores) {
            SectionStore store = stores.create();
            store.begin(new Section(0, 0, 0));
            push(store, 1, 3);
            for (int i = 0; i < 3; i++) {
                assertThatThrownBy(() -> push(store, 2, 3))
                        .isInstanceOf(IngestBackpressureException.class);
                assertThat(stores.awaitIdle(LiveStoreKit.LONG)).isTrue();
                assertThat(spans(store, block -> false)).hasSize(3);
            }
            full.set(false);
            store.flush();
            assertThat(stores.awaitIdle(LiveStoreKit.LONG)).isTrue();
            push(store, 2, 3);
            assertThat(spans(store, block -> false)).hasSize(6);
        }
    }

    /** The span log has them, and so will the blocks. */
    @Test
    void noTraceIsOneTooMany() throws Exception {
        SectionStores stores = stores(64 << 20, new TenantPolicy.Limits(0, 2, 0));
        stores.open();
        try (stores) {
            SectionStore store = stores.create();
            store.begin(new Section(0, 0, 0));
            for (int trace = 1; trace <= 5; trace++) {
                push(store, trace, 3);
            }
            assertThat(spans(store, block -> false)).hasSize(15);
        }
    }

    /** As in the block of the section: each section counts by itself, and all of it. */
    @Test
    void aTraceIsTooLargeByWhatItHasInOneSection() throws Exception {
        int markers = 1;
        int bytes = LiveStoreKit.batch(Requests.trace(1, 1, 1, Instant.now())).spanLength(0);
        SectionStores stores = stores(64 << 20, new TenantPolicy.Limits(10L * bytes, 0, 0));
        stores.open();
        try (stores) {
            SectionStore store = stores.create();
            long millis = System.currentTimeMillis();
            for (int section = 0; section < 3; section++) {
                store.begin(new Section(0, section, 0));
                push(store, 1, 100 * section + 1, 8, millis);
            }
            assertThat(spans(store, block -> false)).as("in three sections").hasSize(24);
            for (int pause = 0; pause < 3; pause++) {
                millis += Duration.ofMinutes(1).toMillis();
                push(store, 2, 1000 + pause, 1, millis);
            }
            push(store, 1, 1100, 8, millis);
            assertThat(spans(store, block -> false)).as("more of it after a while").hasSize(27 + markers);
            store.begin(new Section(0, 3, 0));
            push(store, 1, 1200, 8, millis);
            assertThat(spans(store, block -> false)).as("in the next section").hasSize(35 + markers);
        }
    }

    /** What was let go while its block was being written. */
    @Test
    void aBlockThatNobodyWantsAnyMoreLeavesNoFiles() throws Exception {
        MutableClock clock = new MutableClock(Instant.now());
        CountDownLatch writing = new CountDownLatch(1);
        CountDownLatch letGo = new CountDownLatch(1);
        SectionStores stores =
                new SectionStores(
                        new LiveStoreKit(directory).settings(1 << 20, 64 << 20, 64 << 20),
                        FixedPolicy.NO_LIMITS,
                        clock,
                        new SimpleMeterRegistry(),
                        root -> {
                            FaultyObjectStore slow =
                                    new FaultyObjectStore(new LocalObjectStore(root));
                            slow.failWhen(
                                    (operation, key) -> {
                                        writing.countDown();
                                        awaitUninterruptibly(letGo);
                                    });
                            return slow;
                        });
        stores.open();
        try (stores) {
            SectionStore store = stores.create();
            store.begin(new Section(0, 0, 0));
            push(store, 1, 3);
            store.flush();
            writing.await();
            store.letGo(section -> true);
            for (int i = 0; i < 3; i++) {
                clock.advance(Duration.ofMinutes(1));
                stores.sweep();
            }
            letGo.countDown();
            assertThat(stores.awaitIdle(LiveStoreKit.LONG)).isTrue();
            clock.advance(Duration.ofMinutes(5));
            stores.sweep();
            try (ObjectStore files = new LocalObjectStore(directory.resolve("wal/span-log"))) {
                assertThat(files.list("")).isEmpty();
            }
        }
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private SectionStores stores(long memory) {
        return stores(memory, TenantPolicy.Limits.NONE);
    }

    private SectionStores stores(long memory, TenantPolicy.Limits limits) {
        return new SectionStores(
                new LiveStoreKit(directory).settings(1 << 20, 64 << 20, memory),
                new FixedPolicy(limits, DedicatedColumns.DEFAULTS),
                Clock.systemUTC(),
                new SimpleMeterRegistry());
    }

    private static void push(SectionStore store, long trace, int spans) throws Exception {
        push(store, trace, 100 * trace, spans, System.currentTimeMillis());
    }

    private static void push(
            SectionStore store, long trace, long firstSpan, int spans, long arrivalMillis)
            throws Exception {
        byte[] request = Requests.trace(trace, firstSpan, spans, Instant.now());
        store.push(TENANT, LiveStoreKit.batch(request), arrivalMillis);
    }
}
