package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Ints;

import io.tempo.core.otlp.Fingerprint;
import io.tempo.core.testing.kafka.SimulatedKafka;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;

/** Which records are repeats, in logs that distributors with wrong clocks write. */
class DuplicateRecordDetectorProperties {

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final TopicPartition PARTITION = new TopicPartition("log", 0);
    private static final long FIVE_MINUTES = Duration.ofMinutes(5).toMillis();

    private static Map<String, Object> settings(SimulatedKafka kafka) {
        return Map.of(
                "bootstrap.servers", kafka.address(),
                "key.serializer", ByteArraySerializer.class,
                "value.serializer", ByteArraySerializer.class,
                "key.deserializer", ByteArrayDeserializer.class,
                "value.deserializer", ByteArrayDeserializer.class);
    }

    /**
     * Writes few different values, so that many recur; some have no header, as from version 0.8.
     */
    private static List<ConsumerRecord<byte[], byte[]>> write(
            SimulatedKafka kafka, Random random, boolean wrongClocks) throws Exception {
        kafka.admin().createTopics(List.of(new NewTopic("log", 1, (short) 1))).all().get();
        int count = 10 + random.nextInt(80);
        long millis = START.toEpochMilli();
        try (Producer<byte[], byte[]> producer = kafka.producer(settings(kafka))) {
            for (int i = 0; i < count; i++) {
                millis += random.nextInt(random.nextInt(10) == 0 ? 400_000 : 20_000);
                long skew =
                        wrongClocks && random.nextInt(8) == 0
                                ? random.nextLong(-900_000, 900_000)
                                : 0;
                byte[] key = (random.nextInt(4) == 0 ? "a" : "b").getBytes(UTF_8);
                byte[] value = {(byte) random.nextInt(12)};
                List<Header> headers =
                        random.nextInt(10) == 0
                                ? List.of()
                                : List.of(DuplicateRecordDetector.header(key, value));
                producer.send(new ProducerRecord<>("log", 0, millis + skew, key, value, headers))
                        .get();
            }
        }
        List<ConsumerRecord<byte[], byte[]>> log = new ArrayList<>();
        try (Consumer<byte[], byte[]> consumer = kafka.consumer(settings(kafka))) {
            consumer.assign(List.of(PARTITION));
            consumer.seek(PARTITION, 0);
            while (log.size() < count) {
                consumer.poll(Duration.ofSeconds(1)).forEach(log::add);
            }
        }
        return log;
    }

    private static List<Boolean> kept(
            DuplicateRecordDetector repeats, List<ConsumerRecord<byte[], byte[]>> records) {
        List<Boolean> kept = new ArrayList<>();
        records.forEach(record -> kept.add(repeats.add(record)));
        return kept;
    }

    private static boolean hasHeader(ConsumerRecord<byte[], byte[]> record) {
        return record.headers().iterator().hasNext();
    }

    private static Stream<ConsumerRecord<byte[], byte[]>> earlierCopies(
            List<ConsumerRecord<byte[], byte[]>> log, int offset) {
        ConsumerRecord<byte[], byte[]> own = log.get(offset);
        return log.subList(0, offset).stream()
                .filter(other -> hasHeader(own) && hasHeader(other))
                .filter(other ->
                        Arrays.equals(other.key(), own.key())
                                && Arrays.equals(other.value(), own.value()));
    }

    @Property(tries = 40)
    void allReadersDecideAlikeAndSkipOnlyCopies(@ForAll long seed) throws Exception {
        SimulatedKafka kafka = SimulatedKafka.stepped(START);
        List<ConsumerRecord<byte[], byte[]>> log = write(kafka, new Random(seed), true);
        List<Boolean> fromTheStart = kept(new DuplicateRecordDetector(), log);

        try (Consumer<byte[], byte[]> consumer = kafka.consumer(settings(kafka))) {
            LogOffsetLookup times =
                    new LogOffsetLookup(consumer, () -> kafka.consumer(settings(kafka)));
            for (int start = 0; start < log.size(); start++) {
                assertThat(
                                fromTheStart.get(start)
                                        || earlierCopies(log, start).findAny().isPresent())
                        .isTrue();
                try (DeduplicationWarmUp lookBack =
                        new DeduplicationWarmUp(
                                times, PARTITION, log.get(start), 0, kafka.clock())) {
                    DuplicateRecordDetector earlier =
                            Stream.generate(lookBack::step)
                                    .flatMap(Optional::stream)
                                    .findFirst()
                                    .orElseThrow();
                    assertThat(kept(earlier.copy(), log.subList(start, log.size())))
                            .as("from offset %d", start)
                            .isEqualTo(fromTheStart.subList(start, log.size()));
                }
            }
        }
    }

    @Property(tries = 40)
    void aCopyIsSkippedWithinFiveMinutesAndKeptAfterSix(@ForAll long seed) throws Exception {
        List<ConsumerRecord<byte[], byte[]>> log =
                write(SimulatedKafka.stepped(START), new Random(seed), false);
        List<Boolean> kept = kept(new DuplicateRecordDetector(), log);

        for (int offset = 0; offset < log.size(); offset++) {
            long millis = log.get(offset).timestamp();
            long age =
                    earlierCopies(log, offset)
                            .mapToLong(copy -> millis - copy.timestamp())
                            .min()
                            .orElse(Long.MAX_VALUE);
            if (age <= FIVE_MINUTES || age >= FIVE_MINUTES + 60_000) {
                assertThat(kept.get(offset)).as("after %d ms", age).isEqualTo(age > FIVE_MINUTES);
            }
        }
    }

    @Example
    void aClockThatStandsStillDoesNotFillTheMemory() {
        DuplicateRecordDetector repeats = new DuplicateRecordDetector();
        for (int offset = 0; offset < 600_000; offset++) {
            assertThat(repeats.add(record(offset, offset))).isTrue();
        }

        assertThat(repeats.add(record(600_000, 100_000))).isFalse();
        assertThat(repeats.add(record(600_001, 0))).isTrue();
    }

    private static ConsumerRecord<byte[], byte[]> record(long offset, int content) {
        byte[] value = Ints.toByteArray(content);
        ConsumerRecord<byte[], byte[]> record =
                new ConsumerRecord<>("log", 0, offset, new byte[1], value);
        record.headers().add(DuplicateRecordDetector.header(record.key(), value));
        return record;
    }

    @Example
    void theFingerprintIsTheSameInEveryVersion() {
        byte[] text = "The quick brown fox jumps over the lazy dog".getBytes(UTF_8);

        assertThat(Fingerprint.of(text, 0, text.length).toBytes())
                .asHexString()
                .isEqualToIgnoringCase("6c1b07bc7bbc4be347939ac4a93c437a");
    }
}
