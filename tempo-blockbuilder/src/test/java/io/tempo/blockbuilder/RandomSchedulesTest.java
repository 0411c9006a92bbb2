package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SpanLogKit.span;
import static io.tempo.blockbuilder.SpanLogKit.value;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Block-builders of one group in random schedules: between any two calls of one to Kafka the others
 * may work, crash and come back, the store may fail, partitions lose their leaders. In the end
 * every span is in the blocks exactly once, although clients retry requests.
 *
 * <p>A schedule follows from its seed. One that failed runs again with {@code -Dschedule.seed=N};
 * {@code -Dschedules=N} runs more of them.
 */
class RandomSchedulesTest {

    private static final int SCHEDULES = Integer.getInteger("schedules", 60);
    private static final int PARTITIONS = 3;
    private static final Duration RETRIED_WITHIN = Duration.ofSeconds(290);
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    private static final Logger LOGGER = Logger.getLogger("io.tempo");

    /** Thousands of failures would be logged with their stack traces. */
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
    void everySpanIsInBlocksExactlyOnce() throws Exception {
        Long only = Long.getLong("schedule.seed");
        if (only == null) {
            runSchedules(Seeds.ofRun(), Seeds.ofRun() + SCHEDULES / 5);
        } else {
            runSchedules(only, only + 1);
        }
    }

    @Test
    @FullSuite
    void alsoInMoreSchedules() {
        if (Long.getLong("schedule.seed") == null) {
            runSchedules(Seeds.ofRun() + SCHEDULES / 5, Seeds.ofRun() + SCHEDULES);
        }
    }

    private static void runSchedules(long firstSeed, long endSeed) {
        for (long seed = firstSeed; seed < endSeed; seed++) {
            try {
                new Schedule(seed).run();
            } catch (Exception | AssertionError e) {
                throw new AssertionError("run it again with -Dschedule.seed=" + seed, e);
            }
        }
    }

    /** Ends a block-builder as {@code kill -9} would. */
    private static final class Crash extends Error {
        private static final long serialVersionUID = 1L;
    }

    /** A process, which is started again after each crash. */
    private static final class Member {
        final String name;
        BlockBuilder builder;
        BuilderSession session;
        boolean working;

        Member(String name) {
            this.name = name;
        }
    }

    /** A request that may be retried. */
    private record Sent(int partition, String tenant, long time, byte[] value) {}

    private static final class Schedule {
        private final Random random;
        private final SimulatedKafka kafka = SimulatedKafka.stepped(START);
        private final FaultyObjectStore objects = new FaultyObjectStore(new MemoryObjectStore());
        private final List<Member> members = new ArrayList<>();
        private final List<Sent> sent = new ArrayList<>();
        private SpanLogKit log;
        private BlockStore store;
        private int spans = 1;
        private boolean calm;

        /** 0 if the store does not fail. */
        private volatile int failing;

        Schedule(long seed) {
            this.random = new Random(seed);
        }

        void run() throws Exception {
            log = SpanLogKit.topic(kafka, new NewTopic("log", PARTITIONS, (short) 1), PARTITIONS);
            store = TestBuilder.store(objects);
            for (int m = 0; m < 1 + random.nextInt(3); m++) {
                members.add(new Member("b-" + m));
            }
            objects.failWhen(this::failNowAndThen);
            kafka.beforeEachCall((client, method) -> disturb(client));
            for (int step = 0; step < 12; step++) {
                write();
                work(members.get(random.nextInt(members.size())));
            }
            calm = true;
            objects.heal();
            kafka.electLeaders("log");
            finish();
        }

        private void write() throws Exception {
            for (int i = random.nextInt(6); i > 0; i--) {
                long time = kafka.clock().millis() - random.nextInt(3_000);
                sent.removeIf(old -> old.time < time - RETRIED_WITHIN.toMillis());
                if (sent.isEmpty() || random.nextInt(3) > 0) {
                    String tenant = random.nextInt(4) == 0 ? "other" : "acme";
                    sent.add(
                            new Sent(
                                    random.nextInt(PARTITIONS),
                                    tenant,
                                    time,
                                    value(span(random.nextInt(5), spans++, time))));
                } else {
                    Collections.swap(sent, random.nextInt(sent.size()), sent.size() - 1);
                }
                Sent next = sent.getLast();
                log.writeWithFingerprint(next.partition, next.tenant, time, next.value);
            }
        }

        /** Which objects fail depends on their names alone: several threads write, in any order. */
        private void failNowAndThen(String operation, String key) throws IOException {
            if (failing != 0 && Math.floorMod(key.hashCode(), 3) != failing) {
                throw new IOException("the store fails");
            }
        }

        private void disturb(String client) {
            if (calm || !client.startsWith("tempo-block-builder")) {
                return;
            }
            switch (random.nextInt(120)) {
                case 0, 1 -> throw new Crash();
                case 2, 3, 4 -> work(members.get(random.nextInt(members.size())));
                case 5 -> kafka.loseLeaders("log", random.nextInt(PARTITIONS));
                case 6, 7 -> kafka.electLeaders("log");
                case 8 -> kafka.advance(Duration.ofSeconds(random.nextInt(60)));
                case 9, 10 -> failing = random.nextInt(3);
                default -> {}
            }
        }

        /** One cycle of a member, during which others may run theirs. */
        private void work(Member member) {
            if (member.working) {
                return;
            }
            member.working = true;
            try {
                if (member.session == null) {
                    member.session = start(member);
                    member.session.join();
                }
                member.session.cycle();
            } catch (Crash | KafkaException e) {
                kafka.kill(member.name);
                member.session = null;
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            } finally {
                member.working = false;
            }
        }

        private BuilderSession start(Member member) throws InterruptedException {
            BlockBuilder builder =
                    new BlockBuilder(
                            TestBuilder.config(
                                    log,
                                    "  partitions_per_instance: 0\n  instance_id: "
                                            + member.name
                                            + "\n"),
                            store,
                            TestBuilder.NO_LIMITS,
                            kafka.clock(),
                            new SimpleMeterRegistry(),
                            kafka);
            member.builder = builder;
            builder.admin().ensureTopic();
            return builder.connect();
        }

        /** Whether all records with spans are in blocks, as far as the group says. */
        private boolean isDone() throws Exception {
            log.readAll();
            for (int p = 0; p < PARTITIONS; p++) {
                long committed = log.committed("log", p).map(OffsetAndMetadata::offset).orElse(0L);
                List<SpanLogKit.Written> records = log.written.get(p);
                if (records.stream()
                        .anyMatch(r -> r.offset() >= committed && r.value().length > 0)) {
                    return false;
                }
            }
            return StoredSpans.flags(store).isEmpty();
        }

        private void finish() throws Exception {
            for (int cycle = 0; cycle < 60 && !isDone(); cycle++) {
                members.forEach(this::work);
            }
            assertThat(isDone())
                    .as("all is committed: %s", members.stream().map(m -> m.builder.status()))
                    .isTrue();
            Set<ByteString> seen = new HashSet<>();
            assertThat(StoredSpans.of(store))
                    .isEqualTo(
                            StoredSpans.expected(
                                    log,
                                    TestBuilder.size(),
                                    record -> seen.add(ByteString.copyFrom(record.value()))));
            assertThat(StoredSpans.flags(store)).isEmpty();
        }
    }
}
