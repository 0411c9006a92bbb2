package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SpanLogKit.span;
import static io.tempo.blockbuilder.SpanLogKit.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.tempo.blockbuilder.StoredSpans.BlockKey;
import io.tempo.core.ingest.kafka.PartitionCheckpoint;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.ingest.kafka.SectionSize;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FaultyObjectStore;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Whatever happens to a block-builder, every span is in the blocks exactly once. */
@Isolated("stops the broker that other classes share")
class CrashTest {

    private static final TenantId ACME = new TenantId("acme");
    private static final TenantId OTHER = new TenantId("other");
    private static final String KILLED = "killed before ";

    /** When a cycle began, long enough ago that all cycles of the tests are over. */
    private static final long T0 =
            TestBuilder.size()
                    .startOf(
                            TestBuilder.size().cycleOf(System.currentTimeMillis() - 2 * 3_600_000));

    @TempDir private Path directory;

    /** Two sections of two tenants in each partition. */
    private static SpanLogKit topic(String name, int partitions) throws Exception {
        SpanLogKit log = SpanLogKit.topic(name, partitions);
        for (int p = 0; p < partitions; p++) {
            for (int i = 0; i < 12; i++) {
                long time = T0 + i / 6 * TestBuilder.CYCLE.toMillis() + i;
                String tenant = i % 3 == 0 ? "other" : "acme";
                log.write(p, tenant, time, value(span(i % 4, 100 * p + i, time)));
            }
        }
        log.flush();
        return log;
    }

    private static void assertExactlyOnce(SpanLogKit log, BlockStore store) throws Exception {
        assertThat(StoredSpans.of(store)).isEqualTo(StoredSpans.expected(log, TestBuilder.size()));
        // They are deleted after the commit.
        SpanLogKit.until("no flag is left", () -> StoredSpans.flags(store).isEmpty());
    }

    /** In partition n the store takes n operations for the first section's blocks, no more. */
    @Test
    void aCrashAtAnyStepOfWritingLosesAndDoublesNothing() throws Exception {
        int partitions = 26;
        Map<String, Integer> partitionOf = new HashMap<>();
        for (int p = 0; p < partitions; p++) {
            partitionOf.put(new Section(p, 0, T0).blockId(ACME).toString(), p);
            partitionOf.put(new Section(p, 0, T0).blockId(OTHER).toString(), p);
        }
        Map<Integer, AtomicInteger> operations = new ConcurrentHashMap<>();
        FaultyObjectStore objects = new FaultyObjectStore(new LocalObjectStore(directory));
        try (SpanLogKit log = topic("crash-writing", partitions);
                BlockStore store = TestBuilder.store(objects)) {
            objects.failWhen(
                    (operation, key) -> {
                        String[] parts = key.split("/");
                        Integer p = parts.length > 1 ? partitionOf.get(parts[1]) : null;
                        if (p != null
                                && operations
                                                .computeIfAbsent(p, n -> new AtomicInteger())
                                                .getAndIncrement()
                                        >= p) {
                            throw new IOException(KILLED + operation + " of " + key);
                        }
                    });
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                SpanLogKit.until(
                        "each partition has failed or is done",
                        () ->
                                builder.builder.status().partitions().size() == partitions
                                        && builder.builder.status().partitions().stream()
                                                .allMatch(
                                                        p ->
                                                                p.problem().contains(KILLED)
                                                                        || p.sections() > 1));
                SpanLogKit.until(
                        "the failure is told",
                        () ->
                                builder.builder
                                        .unreadyReason()
                                        .filter(r -> r.startsWith("partition "))
                                        .filter(r -> r.contains(KILLED))
                                        .isPresent());
                builder.builder.close(Duration.ZERO);
            }
            objects.heal();
            int flagged = StoredSpans.flags(store).size();
            assertThat(flagged).as("blocks that were under way").isGreaterThan(20);
            assertThat(log.committed(log.topic, 0)).isEmpty();
            assertThat(log.committed(log.topic, partitions - 1).orElseThrow().offset())
                    .isEqualTo(12);
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                builder.awaitDone();
            }
            assertExactlyOnce(log, store);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCrashAtTheCommitLosesAndDoublesNothing(boolean committed) throws Exception {
        FaultyObjectStore objects = new FaultyObjectStore(new LocalObjectStore(directory));
        try (SpanLogKit log = topic("crash-commit-" + committed, 1);
                BlockStore store = TestBuilder.store(objects)) {
            AtomicBoolean killed = new AtomicBoolean();
            KafkaClients mortal =
                    clients(
                            commit -> {
                                if (committed) {
                                    commit.run();
                                }
                                objects.failWhen(
                                        (operation, key) -> {
                                            throw new IOException("killed");
                                        });
                                killed.set(true);
                                throw new KafkaException("killed");
                            });
            try (TestBuilder builder =
                    TestBuilder.start(log, store, TestBuilder.USUAL.withClients(mortal))) {
                SpanLogKit.until("it was killed at the commit", killed::get);
                builder.builder.close(Duration.ZERO);
            }
            objects.heal();
            assertThat(StoredSpans.flags(store)).hasSize(2);
            assertThat(log.committed(log.topic, 0).isPresent()).isEqualTo(committed);
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                builder.awaitDone();
            }
            assertExactlyOnce(log, store);
        }
    }

    @Test
    void twoBlockBuildersOnTheSamePartitionsDoubleNothing() throws Exception {
        try (SpanLogKit log = topic("two", 6);
                BlockStore store = TestBuilder.store(directory);
                TestBuilder a = TestBuilder.start(log, store, TestBuilder.USUAL);
                TestBuilder b = TestBuilder.start(log, store, TestBuilder.USUAL)) {
            SpanLogKit.until("both are done", () -> isDone(a, 6) && isDone(b, 6));
            assertExactlyOnce(log, store);
        }
    }

    /** Whether a block-builder knows that all records of {@link #topic} are in blocks. */
    private static boolean isDone(TestBuilder builder, int partitions) {
        List<BlockBuilderStatus.Partition> status = builder.builder.status().partitions();
        return status.size() == partitions && status.stream().allMatch(p -> p.nextOffset() >= 12);
    }

    /** One hangs before it makes a block visible until another has made and compacted it. */
    @Test
    void aBlockThatWasCompactedInTheMeantimeIsNotMadeLiveAgain() throws Exception {
        FaultyObjectStore slow = new FaultyObjectStore(new LocalObjectStore(directory));
        CountDownLatch hangs = new CountDownLatch(1);
        CountDownLatch goesOn = new CountDownLatch(1);
        UUID first = new Section(0, 0, T0).blockId(ACME);
        slow.failWhen(
                (operation, key) -> {
                    if (operation.equals("put") && key.endsWith(first + "/meta.json")) {
                        hangs.countDown();
                        await(goesOn);
                    }
                });
        try (SpanLogKit log = topic("zombie", 1);
                BlockStore zombies = TestBuilder.store(slow);
                BlockStore store = TestBuilder.store(directory);
                TestBuilder zombie = TestBuilder.start(log, zombies, TestBuilder.USUAL)) {
            hangs.await();
            // Its block of the other tenant it writes to the end, meanwhile.
            UUID finished = new Section(0, 0, T0).blockId(OTHER);
            SpanLogKit.until(
                    "the other block is there", () -> store.has(OTHER, finished, BlockStore.META));
            try (TestBuilder other = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                other.awaitDone();
                assertExactlyOnce(log, store);
            }
            store.markCompacted(ACME, first);
            goesOn.countDown();
            SpanLogKit.until(
                    "the zombie has gone on",
                    () -> zombie.builder.status().partitions().getFirst().lag() <= 1);
            Map<BlockKey, Map<ResourceSpans, Integer>> expected =
                    StoredSpans.expected(log, TestBuilder.size());
            expected.remove(new BlockKey(ACME, first));
            assertThat(StoredSpans.of(store)).isEqualTo(expected);
            assertThat(store.list(ACME).compacted()).containsOnlyKeys(first);
            SpanLogKit.until("no flag is left", () -> StoredSpans.flags(store).isEmpty());
        }
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void aCompactedBlockIsLeftAloneWhenItsRecordsAreReadAgain() throws Exception {
        try (SpanLogKit log = topic("again", 1);
                BlockStore store = TestBuilder.store(directory)) {
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                builder.awaitDone();
            }
            store.markCompacted(ACME, new Section(0, 0, T0).blockId(ACME));
            Map<BlockKey, Map<ResourceSpans, Integer>> before = StoredSpans.of(store);
            // With it, the block-builder would skip the records.
            store.objects().delete(PartitionCheckpoint.key(log.topic, 0));
            try (Admin admin = SpanLogKit.broker().admin()) {
                admin.alterConsumerGroupOffsets(
                                log.topic,
                                Map.of(new TopicPartition(log.topic, 0), new OffsetAndMetadata(0)))
                        .all()
                        .get();
            }
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                builder.awaitDone();
            }
            assertThat(StoredSpans.of(store)).isEqualTo(before);
            assertThat(StoredSpans.flags(store)).isEmpty();
        }
    }

    @Test
    void blocksThatWereNotCommittedFollowAChangedSizeOfSections() throws Exception {
        try (SpanLogKit log = topic("resized", 1);
                BlockStore store = TestBuilder.store(directory)) {
            AtomicBoolean killed = new AtomicBoolean();
            KafkaClients mortal =
                    clients(
                            commit -> {
                                killed.set(true);
                                throw new KafkaException("killed");
                            });
            try (TestBuilder builder =
                    TestBuilder.start(log, store, TestBuilder.USUAL.withClients(mortal))) {
                SpanLogKit.until("it was killed at the commit", killed::get);
                builder.builder.close(Duration.ZERO);
            }
            try (TestBuilder builder =
                    TestBuilder.start(
                            log,
                            store,
                            TestBuilder.USUAL.withYaml("  consume_cycle_duration: 1h\n"))) {
                // Up to an hour may go on from then, but a record of later times ends it.
                log.write(0, "acme", System.currentTimeMillis(), new byte[0]);
                log.flush();
                // The hour may have ended between the records: then there are two sections.
                SpanLogKit.until(
                        "the records are committed",
                        () ->
                                log.committed(log.topic, 0)
                                                .map(OffsetAndMetadata::offset)
                                                .orElse(0L)
                                        >= 12);
            }
            SectionSize hour = new SectionSize(Duration.ofHours(1), SectionSize.MOST_BYTES);
            assertThat(StoredSpans.of(store)).isEqualTo(StoredSpans.expected(log, hour));
        }
    }

    @Test
    void anotherBlockBuilderWritesTheSameBytes() throws Exception {
        try (SpanLogKit log = topic("bytes", 2);
                BlockStore one = TestBuilder.store(directory.resolve("one"));
                BlockStore two = TestBuilder.store(directory.resolve("two"))) {
            for (BlockStore store : new BlockStore[] {one, two}) {
                try (Admin admin = SpanLogKit.broker().admin()) {
                    admin.alterConsumerGroupOffsets(
                                    log.topic,
                                    Map.of(
                                            new TopicPartition(log.topic, 0),
                                            new OffsetAndMetadata(0),
                                            new TopicPartition(log.topic, 1),
                                            new OffsetAndMetadata(0)))
                            .all()
                            .get();
                }
                try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                    SpanLogKit.until("it is done", () -> isDone(builder, 2));
                }
            }
            assertThat(files(directory.resolve("one")))
                    .hasSizeGreaterThan(20)
                    .isEqualTo(files(directory.resolve("two")));
        }
    }

    private static Map<String, String> files(Path root) throws IOException {
        Map<String, String> files = new HashMap<>();
        try (var paths = Files.walk(root)) {
            for (Path path : paths.filter(Files::isRegularFile).toList()) {
                // A checkpoint also depends on whether the idle end of the log was seen yet.
                if (path.toString().contains("/.tmp/") || path.getParent().equals(root)) {
                    continue;
                }
                files.put(
                        root.relativize(path).toString(),
                        HexFormat.of().formatHex(Files.readAllBytes(path)));
            }
        }
        return files;
    }

    @Test
    void itGoesOnWhenTheBrokerHasBeenAway() throws Exception {
        try (SpanLogKit log = topic("away", 2);
                BlockStore store = TestBuilder.store(directory);
                TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
            builder.awaitDone();
            SpanLogKit.broker().kill();
            SpanLogKit.broker().start();
            long now = System.currentTimeMillis() - 60_000;
            log.readTicks(0);
            log.write(0, "acme", now, value(span(77, 77, now)));
            log.flush();
            SpanLogKit.until(
                    "the new record is committed",
                    () ->
                            log.committed(log.topic, 0).map(OffsetAndMetadata::offset).orElse(0L)
                                    >= 14);
            assertExactlyOnce(log, store);
        }
    }

    // ---- clients that fail ----

    /** What happens in place of a commit. */
    private interface Commit {
        void instead(Runnable commit);
    }

    private static KafkaClients clients(Commit commit) {
        return new KafkaClients() {
            @Override
            public Consumer<byte[], byte[]> consumer(Map<String, Object> settings) {
                return failing(SpanLogKit.broker().consumer(settings), commit);
            }

            @Override
            public Producer<byte[], byte[]> producer(Map<String, Object> settings) {
                return SpanLogKit.broker().producer(settings);
            }

            @Override
            public Admin admin(Map<String, Object> settings) {
                return SpanLogKit.broker().admin(settings);
            }
        };
    }

    @SuppressWarnings("unchecked")
    private static Consumer<byte[], byte[]> failing(
            Consumer<byte[], byte[]> consumer, Commit commit) {
        return (Consumer<byte[], byte[]>)
                Proxy.newProxyInstance(
                        CrashTest.class.getClassLoader(),
                        new Class<?>[] {Consumer.class},
                        (proxy, method, arguments) -> {
                            try {
                                if (!method.getName().equals("commitSync")) {
                                    return method.invoke(consumer, arguments);
                                }
                                Map<TopicPartition, OffsetAndMetadata> offsets =
                                        (Map<TopicPartition, OffsetAndMetadata>) arguments[0];
                                commit.instead(() -> consumer.commitSync(offsets));
                                return null;
                            } catch (InvocationTargetException e) {
                                throw e.getCause();
                            }
                        });
    }
}
