package io.tempo.blockbuilder;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.ingest.kafka.SectionCommit;
import io.tempo.core.ingest.kafka.SpanLogAdmin;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Block-builders with one configured partition each divide the four partitions of a topic. */
class PartitionClaimsTest {

    private static final String TOPIC = "spans";
    private static final String KEY = "span-log.spans.block-builders.json";
    private static final Duration STEP = Duration.ofSeconds(10);

    /** More than five intervals, after which a claim that is not renewed has ended. */
    private static final Duration A_WHILE = Duration.ofMinutes(2);

    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private final SimulatedKafka kafka = SimulatedKafka.stepped(now);
    private final FaultyObjectStore objects = new FaultyObjectStore(new MemoryObjectStore());
    private SpanLogKit log;

    @BeforeEach
    void createTopic() throws Exception {
        log = SpanLogKit.topic(kafka, new NewTopic(TOPIC, 4, (short) 1), 4);
    }

    private PartitionClaims start(int number) {
        String yaml = "  instance_id: b-%d\n  partitions_per_instance: 1\n".formatted(number);
        BlockBuilderSettings settings = BlockBuilderSettings.of(TestBuilder.config(log, yaml));
        return new PartitionClaims(
                settings, objects, new SpanLogAdmin(settings.kafka(), kafka), now);
    }

    /** Returns the partitions of each at the end. */
    private List<List<Integer>> run(Duration time, PartitionClaims... running) throws Exception {
        List<List<Integer>> partitions = new ArrayList<>();
        for (long step = 0; step < time.dividedBy(STEP); step++) {
            now = now.plus(STEP);
            partitions.clear();
            for (PartitionClaims claims : running) {
                partitions.add(claims.partitions(4, now));
            }
        }
        return partitions;
    }

    private void commit(int partition, long offset, String metadata) throws Exception {
        var commit =
                Map.of(
                        new TopicPartition(TOPIC, partition),
                        new OffsetAndMetadata(offset, metadata));
        try (Admin admin = kafka.admin()) {
            admin.alterConsumerGroupOffsets(TOPIC, commit).all().get();
        }
    }

    @Test
    void nothingIsAdoptedWhileOthersMayStillStart() throws Exception {
        PartitionClaims alone = start(0);

        assertThat(run(STEP.multipliedBy(3), alone)).containsExactly(List.of(0));
        assertThat(run(A_WHILE, alone)).containsExactly(List.of(0, 1, 2, 3));
    }

    @Test
    void partitionsOfAStoppedInstanceAreAdoptedUntilItIsBack() throws Exception {
        PartitionClaims first = start(0);
        assertThat(run(A_WHILE, first, start(3))).containsExactly(List.of(0, 2), List.of(3, 1));

        assertThat(run(STEP.multipliedBy(2), first)).containsExactly(List.of(0, 2));
        assertThat(run(A_WHILE, first)).containsExactly(List.of(0, 1, 2, 3));

        assertThat(run(A_WHILE, first, start(3))).containsExactly(List.of(0, 2), List.of(3, 1));
    }

    @Test
    void runningInstanceNeverLosesItsClaim() throws Exception {
        PartitionClaims[] all = {start(0), start(1), start(2), start(3)};
        for (int step = 0; step < 20; step++) {
            assertThat(run(STEP, all))
                    .containsExactly(List.of(0), List.of(1), List.of(2), List.of(3));
        }
    }

    @Test
    void claimIsRenewedOnlyOnceAnInterval() throws Exception {
        PartitionClaims claims = start(0);
        run(STEP, claims);
        byte[] renewed = objects.get(KEY);

        claims.partitions(4, now.plusSeconds(1));

        assertThat(objects.get(KEY)).isEqualTo(renewed);
    }

    @Test
    void adoptedPartitionsAreKeptWhileTheBucketIsDown() throws Exception {
        PartitionClaims claims = start(0);
        run(A_WHILE, claims);

        objects.failWhen((_, _) -> {
            throw new IOException("the bucket is down");
        });

        assertThat(run(STEP, claims)).containsExactly(List.of(0, 1, 2, 3));
    }

    @ParameterizedTest
    @ValueSource(strings = {"[]", "{\"b-1", ""})
    void damagedClaimsAreReplaced(String text) throws Exception {
        objects.put(KEY, text.getBytes(UTF_8));

        assertThat(run(A_WHILE, start(0))).containsExactly(List.of(0, 1, 2, 3));
    }

    @Test
    void clockThatIsSetBackDelaysAnAdoptionOnlyByTheUsualTime() throws Exception {
        PartitionClaims claims = start(0);
        run(A_WHILE, claims, start(1));

        now = now.minus(Duration.ofDays(2));

        assertThat(run(A_WHILE, claims)).containsExactly(List.of(0, 1, 2, 3));
    }

    @Test
    void partitionIsLeftToTempoWhileItsCommitsMove() throws Exception {
        SectionCommit ours =
                new SectionCommit(Uuid.ONE_UUID, new Section(2, 0, 0), Optional.empty());
        commit(2, 1, ours.encode());
        PartitionClaims claims = start(0);
        for (int offset = 1; offset <= 3; offset++) {
            commit(3, offset, "");
            assertThat(run(Duration.ofMinutes(10), claims)).containsExactly(List.of(0, 1, 2));
        }

        assertThat(run(Duration.ofMinutes(6), claims)).containsExactly(List.of(0, 1, 2, 3));
    }
}
