package io.tempo.livestore.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.DuplicateRecordDetector;
import io.tempo.core.ingest.kafka.SectionSize;
import io.tempo.core.ingest.kafka.TestPartitions;
import io.tempo.core.ingest.kafka.UnreadableRecords;
import io.tempo.livestore.FixedPolicy;
import io.tempo.livestore.LiveStoreSettings;
import io.tempo.livestore.SectionStores;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;

class OwnedPartitionTest {

    private static final byte[] KEY = "acme".getBytes(StandardCharsets.UTF_8);

    @TempDir Path directory;

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private SectionStores stores;

    @BeforeEach
    void start() throws IOException {
        Config config = ConfigLoader.fromYaml("live_store: {wal: {path: %s}}".formatted(directory));
        stores =
                new SectionStores(
                        LiveStoreSettings.of(
                                config.liveStore(), config.storage().trace().block(), 64 << 20),
                        FixedPolicy.NO_LIMITS,
                        Clock.systemUTC(),
                        registry);
        stores.start();
    }

    @AfterEach
    void stop() {
        stores.close();
    }

    private OwnedPartition partition(int number, int records, int bytesOfEach) {
        UnreadableRecords unreadable =
                new UnreadableRecords(registry.counter("damaged"), registry.counter("tenant"));
        List<ConsumerRecord<byte[], byte[]>> all = new ArrayList<>();
        for (int i = 0; i < records; i++) {
            all.add(new ConsumerRecord<>("t", number, i, KEY, new byte[bytesOfEach]));
        }
        OwnedPartition partition =
                new OwnedPartition(
                        TestPartitions.with(new TopicPartition("t", number), all),
                        stores.create(),
                        new HeldSections(Duration.ofHours(1), Duration.ofHours(1)),
                        unreadable, registry.counter("repeated"), Clock.systemUTC());
partition.lookedBack(new DuplicateRecordDetector());
        partition.start(new ReplayStart(0, true, ReplayStart.NOWHERE));
        SectionSize size = new SectionSize(Duration.ofSeconds(1), 1 << 30);
        partition.follow(new SectionFollower(size, number, 0, true, ReplayStart.NOWHERE));
        return partition;
    }

    @Test
    void manyRecordsOfOnePartitionKeepNoOtherWaiting() {
        OwnedPartition busy = partition(0, 40, 200_000);
        OwnedPartition other = partition(1, 1, 10);
        busy.take(tasks::add);
        other.take(tasks::add);
        tasks.remove().run();
        assertThat(busy.log().progress().position()).isPositive().isLessThan(40);
        tasks.remove().run();
        assertThat(other.log().progress().position()).isEqualTo(1);
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
        assertThat(busy.log().progress().position()).isEqualTo(40);
        assertThat(busy.log().queuedBytes()).isZero();
        busy.close();
        other.close();
    }

    @Test
    void canBeClosedWhereNoThreadTakesItsRecordsAnyMore() {
        OwnedPartition partition = partition(0, 1, 10);
        partition.take(
                task -> {
                    throw new RejectedExecutionException("closed");
                });
        partition.close();
        assertThat(partition.log().progress().position()).isZero();
    }
}
