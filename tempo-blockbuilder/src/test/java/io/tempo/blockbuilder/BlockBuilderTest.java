package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SpanLogKit.span;
import static io.tempo.blockbuilder.SpanLogKit.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.blockbuilder.StoredSpans.BlockKey;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.ingest.kafka.SectionSize;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.TraceGroups;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.EncodedTraces;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.GoldenTraces;
import io.tempo.core.testing.MutableClock;
import io.tempo.core.testing.TempoRecords;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

/** Records of a real broker become blocks. */
class BlockBuilderTest {

    private static final TenantId ACME = new TenantId("acme");

    /** When a cycle began, long enough ago that all cycles of the tests are over. */
    private static final long T0 =
            TestBuilder.size()
                    .startOf(
                            TestBuilder.size().cycleOf(System.currentTimeMillis() - 2 * 3_600_000));

    @TempDir private Path directory;

    @Test
    void blocksHaveTheSpansOfTheirSections() throws Exception {
        Random random = new Random(7);
        try (SpanLogKit log = SpanLogKit.topic("sections", 3);
                BlockStore store = TestBuilder.store(directory)) {
            long time = T0;
            for (ExportTraceServiceRequest request : GoldenTraces.requests()) {
                time += random.nextInt(400);
                TraceGroups groups = OtlpScanner.scan(request.toByteArray()).byTrace();
                List<TracesData> parts = new ArrayList<>();
                for (int t = 0; t < groups.count(); t++) {
                    parts.add(TracesData.parseFrom(EncodedTraces.of(groups, t)));
                }
                // Some come a little late.
                long stamp = time - random.nextInt(2_000);
                log.write(random.nextInt(2), "tenant-" + random.nextInt(3), stamp, value(parts));
            }
            log.flush();
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                builder.awaitDone();
                builder.awaitReady();
                BlockBuilderStatus status = builder.builder.status();
                assertThat(status.connected()).isTrue();
                assertThat(status.groupManaged()).isFalse();
                assertThat(status.partitions()).hasSize(3);
                assertThat(builder.registry.get("tempo_block_builder_owned_partitions").gauges())
                        .hasSize(3);
            }
            Map<BlockKey, Map<ResourceSpans, Integer>> blocks = StoredSpans.of(store);
            assertThat(blocks).isEqualTo(StoredSpans.expected(log, TestBuilder.size()));
            assertThat(blocks).hasSizeGreaterThan(12);
            assertThat(StoredSpans.flags(store)).isEmpty();
            for (BlockKey key : blocks.keySet()) {
                BlockMeta meta = store.meta(key.tenant(), key.block());
                assertThat(meta.compactionLevel()).isZero();
                assertThat(meta.replicationFactor()).isEqualTo(1);
                assertThat(meta.format()).isEqualTo("vParquet5");
            }
        }
    }

    @Test
    void sectionsOfSeveralPartitionsAreWrittenAtOnceAndFailSeparately() throws Exception {
        assumeTrue(Runtime.getRuntime().availableProcessors() > 1);
        FaultyObjectStore objects = new FaultyObjectStore(new LocalObjectStore(directory));
        String failing = new Section(0, 0, T0).blockId(ACME).toString();
        AtomicInteger begun = new AtomicInteger();
        objects.failWhen(
                (operation, key) -> {
                    if (operation.equals("create") && key.endsWith(BlockStore.DATA)) {
                        begun.incrementAndGet();
                        Eventually.until("both blocks are being written", () -> begun.get() >= 2);
                        if (key.contains(failing)) {
                            throw new IOException("no space left");
                        }
                    }
                });
        try (SpanLogKit log = SpanLogKit.topic("parallel", 2);
                BlockStore store = TestBuilder.store(objects)) {
            log.write(0, "acme", T0, value(span(1, 1, T0)));
            log.write(1, "acme", T0, value(span(2, 2, T0)));
            log.flush();
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                builder.await(
                        () ->
                                builder.builder.status().partitions().stream()
                                        .map(BlockBuilderStatus.Partition::sections)
                                        .toList()
                                        .equals(List.of(0L, 1L)));
                objects.heal();
                builder.awaitDone();
            }
            assertThat(StoredSpans.of(store)).hasSize(2).isEqualTo(StoredSpans.expected(log, TestBuilder.size()));
        }
    }

    @Test
    void recordsOfATempoDistributorBecomeABlock() throws Exception {
        try (SpanLogKit log = SpanLogKit.topic("tempo", 1);
                BlockStore store = TestBuilder.store(directory)) {
            for (byte[] value : TempoRecords.values()) {
                log.write(0, "acme", T0, value);
            }
            log.flush();
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                builder.awaitDone();
            }
            List<ResourceSpans> sent = new ArrayList<>();
            GoldenTraces.requests()
                    .subList(0, 80)
                    .forEach(r -> sent.addAll(GoldenTraces.eachSpan(r.getResourceSpansList())));
            UUID id = new Section(0, 0, T0).blockId(ACME);
            assertThat(StoredSpans.of(store))
                    .isEqualTo(Map.of(new BlockKey(ACME, id), GoldenTraces.counted(sent)));
        }
    }

    @Test
    void aSectionEndsByATickOnlyAfterItsTime() throws Exception {
        MutableClock clock = new MutableClock(Instant.ofEpochMilli(T0 + 1_000));
        try (SpanLogKit log = SpanLogKit.topic("idle", 1);
                BlockStore store = TestBuilder.store(directory)) {
            log.write(0, "acme", T0 + 1_000, value(span(1, 1, T0)));
            log.flush();
            try (TestBuilder builder =
                    TestBuilder.start(log, store, TestBuilder.USUAL.withClock(clock))) {
                builder.await(() -> !builder.builder.status().partitions().isEmpty());
                builder.await(() -> builder.fetched(0) >= 1);
                clock.advance(Duration.between(clock.instant(), Instant.ofEpochMilli(T0 + 10_500)));
                // A record of the same cycle still belongs to it.
                log.write(0, "acme", T0 + 9_999, value(span(2, 2, T0)));
                log.flush();
                assertThat(store.tenants()).isEmpty();
                clock.advance(Duration.ofSeconds(1));
                builder.awaitDone();
                assertThat(builder.counter("tempo_block_builder_ticks_total")).isEqualTo(1);
                assertThat(StoredSpans.of(store))
                        .isEqualTo(StoredSpans.expected(log, TestBuilder.size()));
                // The tick itself has no spans, so nothing ends its section, and that is no lag.
                clock.advance(Duration.ofSeconds(30));
                builder.await(
                        () ->
                                builder.registry
                                                .get("tempo_ingest_group_partition_lag")
                                                .gauge()
                                                .value()
                                        == 0);
                assertThat(builder.counter("tempo_block_builder_ticks_total")).isEqualTo(1);
                assertThat(log.committed("idle", 0).orElseThrow().metadata())
                        .matches(
                                "topic=\\S+ section=0@%d tenants=acme at=[0-9]+ known=0"
                                        .formatted(T0 + 1_000));
            }
        }
    }

    @Test
    void aSpanThatWasSentTwiceIsStoredOnce() throws Exception {
        try (SpanLogKit log = SpanLogKit.topic("doubled", 1);
                BlockStore store = TestBuilder.store(directory)) {
            log.write(0, "acme", T0, value(span(1, 1, T0), span(1, 2, T0)));
            log.write(0, "acme", T0 + 1, value(span(1, 2, T0), span(1, 3, T0)));
            log.flush();
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                builder.awaitDone();
                assertThat(builder.counter("tempo_block_builder_spans_deduped_total")).isEqualTo(1);
                assertThat(builder.counter("tempo_block_builder_flushed_blocks", "tenant", "acme"))
                        .isEqualTo(1);
            }
            assertThat(StoredSpans.of(store).values())
                    .singleElement()
                    .satisfies(
                            spans -> {
                                assertThat(spans).hasSize(3);
                                assertThat(spans.values()).containsOnly(1);
                            });
        }
    }

    @Test
    void theRestOfATraceThatIsTooLargeIsLeftOut() throws Exception {
        try (SpanLogKit log = SpanLogKit.topic("large", 1);
                BlockStore store = TestBuilder.store(directory)) {
            log.write(0, "acme", T0, value(span(1, 1, T0, 600), span(1, 2, T0, 100)));
            log.write(0, "acme", T0, value(span(1, 3, T0, 600)));
            log.write(0, "acme", T0, value(span(1, 4, T0, 1), span(2, 5, T0, 900)));
            // The limit is that of a section.
            log.write(0, "acme", T0 + 10_000, value(span(1, 6, T0, 600)));
            log.flush();
            BlockPolicy policy = new BlockPolicy(1_100, 0, DedicatedColumns.DEFAULTS, 0);
            try (TestBuilder builder =
                    TestBuilder.start(log, store, TestBuilder.USUAL.withPolicy(policy))) {
                builder.awaitDone();
                assertThat(
                                builder.counter(
                                        "tempo_discarded_spans_total",
                                        "reason",
                                        "trace_too_large",
                                        "tenant",
                                        "acme"))
                        .isEqualTo(2);
            }
            Map<BlockKey, Map<ResourceSpans, Integer>> blocks = StoredSpans.of(store);
            assertThat(blocks.get(new BlockKey(ACME, new Section(0, 0, T0).blockId(ACME))).keySet())
                    .extracting(s -> s.getScopeSpans(0).getSpans(0).getSpanId().byteAt(7))
                    .as("the id of the marker span ends with E")
                    .containsExactlyInAnyOrder((byte) 1, (byte) 2, (byte) 5, (byte) 'E');
            assertThat(blocks.get(new BlockKey(ACME, new Section(0, 3, T0 + 10_000).blockId(ACME))))
                    .hasSize(1);
        }
    }

    @Test
    void recordsThatCannotBeReadAreCountedAndLeftOut() throws Exception {
        try (SpanLogKit log = SpanLogKit.topic("damaged", 1);
                BlockStore store = TestBuilder.store(directory)) {
            log.write(0, "acme", T0, value(span(1, 1, T0)));
            log.write(0, "acme", T0, new byte[] {0x12, 5, 1});
            log.write(0, "a/b", T0, value(span(1, 2, T0)));
            log.write(0, null, T0, value(span(1, 3, T0)));
            log.write(0, "acme", T0, value(span(1, 4, T0)));
            log.flush();
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                builder.awaitDone();
                String dropped = "tempo_block_builder_records_dropped_total";
                assertThat(builder.counter(dropped, "reason", "decoding_failed")).isEqualTo(1);
                assertThat(builder.counter(dropped, "reason", "invalid_tenant")).isEqualTo(2);
            }
            assertThat(StoredSpans.of(store).values())
                    .singleElement()
                    .satisfies(spans -> assertThat(spans).hasSize(2));
        }
    }

    @Test
    void anHourOfBacklogIsDrainedSectionBySection() throws Exception {
        int most = 40_000;
        try (SpanLogKit log = SpanLogKit.topic("backlog", 2);
                BlockStore store = TestBuilder.store(directory)) {
            Random random = new Random(1);
            for (int i = 0; i < 720; i++) {
                long time = T0 + i * 5_000L;
                log.write(i % 2, "acme", time, value(span(i, i, time, random.nextInt(4_000))));
            }
            log.flush();
            try (TestBuilder builder =
                    TestBuilder.start(
                            log,
                            store,
                            TestBuilder.USUAL.withYaml(
                                    "  consume_cycle_duration: 5m\n  max_consuming_bytes: "
                                            + most
                                            + "\n"))) {
                builder.awaitDone();
                assertThat(
                                builder.registry
                                        .get("tempo_block_builder_section_bytes")
                                        .summary()
                                        .max())
                        .isLessThanOrEqualTo(most);
            }
            assertThat(StoredSpans.of(store))
                    .hasSizeGreaterThan(24)
                    .isEqualTo(
                            StoredSpans.expected(
                                    log, new SectionSize(Duration.ofMinutes(5), most)));
        }
    }

    @Test
    void spansOfLongAgoAreFoundByTheirTimeAndTheirBlockIsNotOld() throws Exception {
        long old = T0 - Duration.ofDays(3).toMillis();
        long future = T0 + Duration.ofDays(1).toMillis();
        try (SpanLogKit log = SpanLogKit.topic("old", 2);
                BlockStore store = TestBuilder.store(directory)) {
            log.write(0, "acme", T0 + 4_000, value(span(1, 1, old)));
            log.write(1, "acme", T0 + 4_000, value(span(1, 1, future)));
            log.flush();
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                builder.awaitDone();
            }
            BlockMeta ofOld = store.meta(ACME, new Section(0, 0, T0 + 4_000).blockId(ACME));
            assertThat(ofOld.startTime()).isEqualTo(Instant.ofEpochMilli(old));
            assertThat(ofOld.endTime()).isEqualTo(Instant.ofEpochMilli(T0 + 4_000 - 120_000));
            BlockMeta ofFuture = store.meta(ACME, new Section(1, 0, T0 + 4_000).blockId(ACME));
            assertThat(ofFuture.endTime()).isEqualTo(Instant.ofEpochMilli(T0 + 4_000 + 120_000));
        }
    }

    @Test
    void membersOfAGroupShareThePartitions() throws Exception {
        try (SpanLogKit log = SpanLogKit.topic("group", 4);
                BlockStore store = TestBuilder.store(directory)) {
            for (int i = 0; i < 40; i++) {
                log.write(i % 4, "acme", T0 + i * 1_000, value(span(i, i, T0)));
            }
            log.flush();
            String none = "  assigned_partitions: {}\n  instance_id: ";
            try (TestBuilder a =
                            TestBuilder.start(
                                    log, store, TestBuilder.USUAL.withYaml(none + "a\n"));
                    TestBuilder b =
                            TestBuilder.start(
                                    log, store, TestBuilder.USUAL.withYaml(none + "b\n"))) {
                SpanLogKit.until(
                        "the partitions are shared out",
                        () ->
                                a.builder.status().partitions().size() == 2
                                        && b.builder.status().partitions().size() == 2);
                assertThat(a.builder.status().groupManaged()).isTrue();
                List<Integer> all = new ArrayList<>();
                a.builder.status().partitions().forEach(p -> all.add(p.partition()));
                b.builder.status().partitions().forEach(p -> all.add(p.partition()));
                assertThat(all).containsExactlyInAnyOrder(0, 1, 2, 3);
                a.awaitDone();
            }
            assertThat(StoredSpans.of(store))
                    .isEqualTo(StoredSpans.expected(log, TestBuilder.size()));
            assertThat(StoredSpans.flags(store)).isEmpty();
        }
    }
}
