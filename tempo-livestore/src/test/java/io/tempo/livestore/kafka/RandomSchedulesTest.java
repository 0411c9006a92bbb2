package io.tempo.livestore.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.DuplicateRecordDetector;
import io.tempo.core.ingest.kafka.LogPartition;
import io.tempo.core.ingest.kafka.SpanLogAdmin;
import io.tempo.core.ingest.kafka.SpanLogReader;
import io.tempo.core.ingest.kafka.UnreadableRecords;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentView;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.kafka.SimulatedKafka;
import io.tempo.livestore.FixedPolicy;
import io.tempo.livestore.LiveStoreKit;
import io.tempo.livestore.LiveStoreKit.SpanKey;
import io.tempo.livestore.LiveStoreSettings;
import io.tempo.livestore.Requests;
import io.tempo.livestore.SectionStores;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Live-stores of one group in random schedules: between any two calls of one to Kafka the others
 * may read, crash, stop and come back, and partitions lose their leaders. In the end every
 * partition is with one of them, with each of its spans once, although clients retry requests.
 *
 * <p>A schedule follows from its seed. One that failed runs again with {@code -Dschedule.seed=N};
 * {@code -Dschedules=N} runs more of them.
 */
class RandomSchedulesTest {

    private static final int SCHEDULES = Integer.getInteger("schedules", 30);
    private static final int PARTITIONS = 4;
    private static final Duration RETRIED_WITHIN = Duration.ofSeconds(290);

    /** Failed calls are retried within ten seconds. */
    private static final Duration ENOUGH_CALM = Duration.ofMinutes(1);

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final Logger LOGGER = Logger.getLogger("io.tempo");

    @TempDir private Path directory;

    /** Thousands of crashes and rebalances would be logged. */
    @BeforeAll
    static void beSilent() {
        if (Long.getLong("schedule.seed") == null) {
            LOGGER.setLevel(Level.OFF);
        }
    }

    @AfterAll
    static void beHeard() {
        LOGGER.setLevel(null);
    }

    @Test
    void everySpanIsWithOneLiveStoreOnce() throws Exception {
        Long only = Long.getLong("schedule.seed");
        long first = only == null ? Seeds.ofRun() : only;
        for (long seed = first; seed < first + (only == null ? SCHEDULES : 1); seed++) {
            Schedule schedule = new Schedule(seed, directory.resolve(Long.toString(seed)));
            try {
                schedule.run();
            } catch (Exception | AssertionError e) {
                throw new AssertionError("run it again with -Dschedule.seed=" + seed, e);
            } finally {
                schedule.members.forEach(Member::end);
            }
        }
    }

    /** Ends a live-store as {@code kill -9} would. */
    private static final class Crash extends Error {
        private static final long serialVersionUID = 1L;
    }

    /** A process, which is started again after each crash and each stop. */
    private static final class Member {
        private final SimulatedKafka kafka;
        private final String name;
        private final Path folder;
        private final Map<Integer, OwnedPartition> partitions = new ConcurrentHashMap<>();
        private KafkaLiveStoreSettings settings;
        private SectionStores stores;
        private LogWatch watch;
        private LogConsumer consumer;
        private SpanLogReader reader;
        private boolean working;

        Member(SimulatedKafka kafka, String name, Path folder) {
            this.kafka = kafka;
            this.name = name;
            this.folder = folder;
        }

        private void start() throws IOException, InterruptedException {
            Config config =
                    ConfigLoader.fromYaml(
                            """
                            ingest: {kafka: {address: %s, topic: log}}
                            block_builder: {consume_cycle_duration: 10s}
                            live_store: {ring: {instance_id: %s}, wal: {path: %s}}
                            """
                                    .formatted(kafka.address(), name, folder.resolve(name)));
            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            settings = KafkaLiveStoreSettings.of(config, "127.0.0.1:1");
            stores =
                    new SectionStores(
                            LiveStoreSettings.of(
                                    config.liveStore(),
                                    config.storage().trace().block(),
                                    256 << 20),
                            FixedPolicy.NO_LIMITS,
                            kafka.clock(),
                            registry);
            stores.start();
            SpanLogAdmin admin = new SpanLogAdmin(settings.kafka(), kafka);
            watch = new LogWatch(settings, admin, kafka.clock());
            int count = admin.ensureTopic().partitions();
            consumer =
                    new LogConsumer(
                            settings,
                            stores,
                            watch,
                            new UnreadableRecords(registry.counter("a"), registry.counter("b")),
                            registry.counter("repeated"),
                            registry.counter("deleted"),
                            registry.counter("truncated"),
                            Runnable::run,
                            kafka.clock(),
                            partitions);
            reader =
                    new SpanLogReader(
                            settings.kafka(),
                            kafka,
                            kafka.consumer(settings.consumer(count)),
                            admin,
                            registry.counter("c"),
                            kafka.clock());
            reader.commitTakenEvery(Duration.ofSeconds(5));
            reader.join(consumer);
        }

        /** Reads a little, as its threads would. */
        void work() {
            if (working) {
                return;
            }
            working = true;
            try {
                if (reader == null) {
                    start();
                }
                for (int i = 0; i < 5; i++) {
                    consumer.step(reader);
                }
                List<LogPartition> logs =
                        partitions.values().stream().map(OwnedPartition::log).toList();
                watch.askMore(logs);
                watch.askEnds(logs);
                reader.lookForOwners(settings.group());
            } catch (Crash | KafkaException e) {
                kafka.kill(name);
                end();
            } catch (IOException | InterruptedException e) {
                throw new AssertionError(e);
            } finally {
                working = false;
            }
        }

        /** Stops in order, for good or to come back. */
        void stop(boolean forGood) {
            if (!working && reader != null) {
                working = true;
                try {
                    reader.close(
                            forGood
                                    ? SpanLogReader.Leave.AT_ONCE
                                    : SpanLogReader.Leave.IF_NOT_BACK);
                } catch (Crash | KafkaException e) {
                    kafka.kill(name);
                } finally {
                    end();
                    working = false;
                }
            }
        }

        /** Its data is lost with it. */
        void end() {
            reader = null;
            partitions.values().forEach(OwnedPartition::close);
            partitions.clear();
            if (stores != null) {
                stores.close();
                stores = null;
            }
        }

        Optional<Map<SpanKey, Integer>> spans(int partition) throws IOException {
            OwnedPartition owned = partitions.get(partition);
            if (owned == null) {
                return Optional.empty();
            }
            Map<SpanKey, Integer> spans = new HashMap<>();
            try (RecentView view =
                    owned.store().open(KafkaKit.TENANT, block -> false).orElseThrow()) {
                for (RecentPart part : view.parts()) {
                    LiveStoreKit.addAll(part, spans);
                }
            }
            return Optional.of(spans);
        }
    }

    /** A request that may be retried. */
    private record Sent(int partition, long trace, byte[] request, Instant at) {}

    private static final class Schedule {
        private final Random random;
        private final SimulatedKafka kafka = SimulatedKafka.stepped(START);
        private final List<Member> members = new ArrayList<>();
        private final List<Set<SpanKey>> written = new ArrayList<>();
        private final List<Sent> sent = new ArrayList<>();
        private long nextSpan = 1;
        private boolean calm;

        Schedule(long seed, Path folder) {
            random = new Random(seed);
            for (int m = 0; m < 1 + random.nextInt(3); m++) {
                members.add(new Member(kafka, "live-store-" + m, folder));
            }
        }

        void run() throws Exception {
            kafka.admin()
                    .createTopics(List.of(new NewTopic("log", PARTITIONS, (short) 1)))
                    .all()
                    .get();
            for (int p = 0; p < PARTITIONS; p++) {
                written.add(new HashSet<>());
            }
            kafka.beforeEachCall((client, method) -> disturb(client));
            try (Producer<byte[], byte[]> producer =
                    kafka.producer(
                            Map.of(
                                    "bootstrap.servers",
                                    kafka.address(),
                                    "key.serializer",
                                    ByteArraySerializer.class,
                                    "value.serializer",
                                    ByteArraySerializer.class))) {
                for (int step = 0; step < 15; step++) {
                    write(producer);
                    any().work();
                    if (random.nextInt(5) == 0) {
                        any().stop(random.nextBoolean());
                    }
                }
                calm = true;
                kafka.electLeaders("log");
                producer.flush();
            }
            Instant deadline = kafka.clock().instant().plus(ENOUGH_CALM);
            while (!isAllThere() && kafka.clock().instant().isBefore(deadline)) {
                members.forEach(Member::work);
            }
            for (int p = 0; p < PARTITIONS; p++) {
                assertThat(owners(p)).as("owners of partition %d", p).hasSize(1);
                Map<SpanKey, Integer> spans = owners(p).getFirst();
                assertThat(spans.keySet()).isEqualTo(written.get(p));
                assertThat(spans.values()).as("no span twice").allMatch(n -> n == 1);
            }
        }

        private Member any() {
            return members.get(random.nextInt(members.size()));
        }

        private void write(Producer<byte[], byte[]> producer) {
            for (int i = random.nextInt(6); i > 0; i--) {
                Instant at = kafka.clock().instant().minusMillis(random.nextInt(3_000));
                sent.removeIf(old -> old.at.isBefore(at.minus(RETRIED_WITHIN)));
                if (sent.isEmpty() || random.nextInt(3) > 0) {
                    long trace = random.nextInt(5);
                    sent.add(
                            new Sent(
                                    random.nextInt(PARTITIONS),
                                    trace,
                                    Requests.trace(trace, nextSpan, 2, at),
                                    at));
                    nextSpan += 2;
                } else {
                    Collections.swap(sent, random.nextInt(sent.size()), sent.size() - 1);
                }
                int partition = sent.getLast().partition;
                byte[] request = sent.getLast().request;
                byte[] key = KafkaKit.TENANT.value().getBytes(StandardCharsets.UTF_8);
                byte[] value = KafkaKit.value(sent.getLast().trace, request);
                Future<RecordMetadata> _ =
                        producer.send(
                                new ProducerRecord<>(
                                        "log",
                                        partition,
                                        at.toEpochMilli(),
                                        key,
                                        value,
                                        List.of(DuplicateRecordDetector.header(key, value))),
                                (record, failure) -> {
                                    if (failure == null) { // without a leader for too long
                                        written.get(partition).addAll(LiveStoreKit.keys(request));
                                    }
                                });
            }
        }

        private void disturb(String client) {
            if (calm || !client.startsWith("tempo-live-store")) {
                return;
            }
            switch (random.nextInt(150)) {
                case 0 -> throw new Crash();
                case 1, 2, 3 -> any().work();
                case 4 -> any().stop(random.nextBoolean());
                case 5 -> kafka.loseLeaders("log", random.nextInt(PARTITIONS));
                case 6, 7, 8 -> kafka.electLeaders("log");
                case 9 -> kafka.advance(Duration.ofSeconds(random.nextInt(40)));
                default -> {}
            }
        }

        private boolean isAllThere() throws IOException {
            for (int p = 0; p < PARTITIONS; p++) {
                List<Map<SpanKey, Integer>> owners = owners(p);
                if (owners.size() != 1 || !owners.getFirst().keySet().equals(written.get(p))) {
                    return false;
                }
            }
            return true;
        }

        private List<Map<SpanKey, Integer>> owners(int partition) throws IOException {
            List<Map<SpanKey, Integer>> owners = new ArrayList<>();
            for (Member member : members) {
                member.spans(partition).ifPresent(owners::add);
            }
            return owners;
        }
    }
}
