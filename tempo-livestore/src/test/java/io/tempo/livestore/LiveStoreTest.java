package io.tempo.livestore;

import static io.tempo.livestore.LiveStoreKit.TENANT;
import static io.tempo.livestore.LiveStoreKit.assertEachOnce;
import static io.tempo.livestore.LiveStoreKit.keys;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexStore;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.load.LoadShape;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.TruncationMarks;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentView;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Traces;
import io.tempo.livestore.wal.WalFile;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

class LiveStoreTest {

    @TempDir Path directory;
    private LiveStoreKit kit;

    @BeforeEach
    void createKit() {
        kit = new LiveStoreKit(directory);
    }

    @AfterEach
    void closeKit() {
        kit.close();
    }

    private byte[] trace(long trace, long firstSpan, int spans) {
        return Requests.trace(trace, firstSpan, spans, kit.clock.instant());
    }

    @Test
    void whatIsPushedIsFoundAtOnce() throws Exception {
        kit.start();
        byte[] request = new LoadShape(1).request(0, 1_777_636_800_000_000_000L);
        assertThat(kit.push(request).refusedSpans()).isZero();
        assertEachOnce(kit.recent(), keys(request));
        assertThat(kit.parts()).isEqualTo("L");
        assertThat(kit.store.tenants()).containsExactly(TENANT);

        SpanColumns columns = Traces.columns(request);
        TraceId id = columns.traceId(7);
        try (RecentView view = kit.store.open(TENANT)) {
            LivePart part = (LivePart) view.parts().getFirst();
            SpanColumns found = part.find(id);
            assertThat(found.traceCount).isEqualTo(1);
            assertThat(found.traceId(0)).isEqualTo(id);
            assertThat(found.spanCount).isEqualTo(Traces.spansOf(columns, 7).length);
            assertThat(part.find(new TraceId(1, 2))).isNull();
            assertThat(part.traceCount()).isEqualTo(columns.traceCount);
            assertThat(part.spanCount()).isEqualTo(columns.spanCount);
        }
    }

    @Test
    void aViewStaysAsItWasWhileMoreComes() throws Exception {
        kit.start();
        kit.push(trace(1, 1, 3));
        try (RecentView view = kit.store.open(TENANT)) {
            kit.push(trace(2, 10, 5));
            assertThat(((LivePart) view.parts().getFirst()).spanCount()).isEqualTo(3);
            assertThat(((LivePart) view.parts().getFirst()).table().spanCount()).isEqualTo(3);
        }
        assertThat(kit.recent()).hasSize(8);
    }

    @Test
    void whatArrivedSinceAViewIsToldInMemoryAndInBlocks() throws Exception {
        kit.start();
        kit.push(trace(1, 1, 3));
        long first = moment();
        kit.clock.advance(Duration.ofSeconds(1));
        kit.push(trace(2, 10, 3));
        assertThat(arrivedSince(first)).containsExactly("L", "2");
        kit.clock.advance(Duration.ofSeconds(1));
        long second = moment();
        assertThat(arrivedSince(second)).containsExactly("L");
        kit.pass(Duration.ofSeconds(30));
        assertThat(arrivedSince(first)).containsExactly("B", "2");
        kit.clock.advance(Duration.ofSeconds(1));
        assertThat(arrivedSince(moment())).isEmpty();
    }

    private long moment() {
        try (RecentView view = kit.store.open(TENANT)) {
            return view.moment();
        }
    }

    /** The kinds of parts to look at, and which of the traces 1 and 2 are new. */
    private List<String> arrivedSince(long moment) {
        try (RecentView view = kit.store.open(TENANT)) {
            RecentView.Arrivals arrivals = view.since(moment);
            List<String> found = new ArrayList<>();
            arrivals.parts().forEach(part -> found.add(part instanceof LivePart ? "L" : "B"));
            for (int trace = 1; trace <= 2; trace++) {
                if (arrivals.traces().test(Traces.columns(trace(trace, 1, 1)).traceId(0))) {
                    found.add(String.valueOf(trace));
                }
            }
            return found;
        }
    }

    @Test
    void tenantsAreApart() throws Exception {
        kit.start();
        TenantId other = new TenantId("other");
        kit.push(trace(1, 1, 3));
        kit.store.push(other, LiveStoreKit.batch(trace(1, 1, 4)));
        assertThat(kit.recent()).hasSize(3);
        try (RecentView view = kit.store.open(other)) {
            assertThat(((LivePart) view.parts().getFirst()).spanCount()).isEqualTo(4);
        }
        try (RecentView view = kit.store.open(new TenantId("nobody"))) {
            assertThat(view.parts()).isEmpty();
            assertThat(view.blockIds()).isEmpty();
        }
    }

    @Test
    void aHeadBecomesABlockIsCopiedAndLetGo() throws Exception {
        kit.start();
        byte[] request = new LoadShape(1).request(0, 1_777_636_800_000_000_000L);
        Set<LiveStoreKit.SpanKey> expected = keys(request);
        kit.push(request);
        kit.pass(Duration.ofSeconds(29));
        assertThat(kit.parts()).isEqualTo("L");
        kit.pass(Duration.ofSeconds(1));
        assertThat(kit.parts()).isEqualTo("B");
        assertEachOnce(kit.recent(), expected);
        assertEachOnce(kit.everywhere(), expected);
        assertThat(walFiles()).isEmpty();

        BlockMeta meta = kit.list.blocks(TENANT).live().getFirst();
        assertThat(kit.backend.list(TENANT).live()).containsExactly(meta.blockId());
        assertThat(kit.backend.meta(TENANT, meta.blockId())).isEqualTo(meta);
        assertThat(localBlock(meta).resolve("flushed")).exists();
        try (RecentView view = kit.store.open(TENANT)) {
            assertThat(view.blockIds()).containsExactly(meta.blockId());
            assertThat(((BlockPart) view.parts().getFirst()).copied()).isTrue();
        }

        kit.pass(Duration.ofMinutes(20).plusSeconds(1));
        assertThat(kit.parts()).isEmpty();
        assertEachOnce(kit.everywhere(), expected);
        assertThat(localBlock(meta).resolve("data.parquet")).exists();
        kit.pass(Duration.ofMinutes(2));
        assertThat(localBlock(meta)).doesNotExist();
        assertThat(kit.store.tenants()).as("nothing is left of the tenant").isEmpty();
    }

    @Test
    void filesStayWhileAViewNeedsThem() throws Exception {
        kit.start();
        byte[] request = trace(1, 1, 10);
        kit.push(request);
        kit.pass(Duration.ofSeconds(30));
        try (RecentView view = kit.store.open(TENANT)) {
            kit.pass(Duration.ofMinutes(21));
            kit.pass(Duration.ofMinutes(21));
            assertThat(kit.parts()).isEmpty();
            Map<LiveStoreKit.SpanKey, Integer> spans = new HashMap<>();
            LiveStoreKit.addAll(view.parts().getFirst(), spans);
            assertEachOnce(spans, keys(request));
            assertThat(localBlocks()).hasSize(1);
            view.close();
            view.close();
        }
        kit.pass(Duration.ofSeconds(5));
        assertThat(localBlocks()).isEmpty();
    }

    @Test
    void aHeadIsCutWhenItsBlockWouldBeLarge() throws Exception {
        kit.settings = kit.settings(100_000, 64 << 20, 64 << 20);
        kit.start();
        LoadShape shape = new LoadShape(3);
        Set<LiveStoreKit.SpanKey> expected = new HashSet<>();
        for (int i = 0; i < 10; i++) {
            byte[] request = shape.request(i, 1_777_636_800_000_000_000L);
            kit.push(request);
            expected.addAll(keys(request));
            assertEachOnce(kit.everywhere(), expected);
        }
        kit.pass(Duration.ZERO);
        assertThat(kit.counter("tempo_live_store_blocks_cut_total", "reason", "max_block_bytes"))
                .isGreaterThan(3);
        assertEachOnce(kit.everywhere(), expected);
    }

    @Test
    void aCutSegmentTakesTheSpansOfItsTracesUntilTheyAreIdle() throws Exception {
        kit.start();
        byte[] old = trace(1, 1, 5);
        kit.push(old);
        kit.clock.advance(Duration.ofSeconds(28));
        byte[] young = trace(2, 100, 5);
        kit.push(young);
        kit.pass(Duration.ofSeconds(2));
        assertThat(kit.parts()).isEqualTo("L");

        byte[] more = Bytes.concat(trace(2, 200, 5), trace(3, 300, 5));
        kit.push(more);
        assertThat(kit.parts()).isEqualTo("LL");
        assertEachOnce(kit.recent(), keys(old, young, more));
        assertThat(kit.counter("tempo_live_store_traces_carried_total")).isEqualTo(1);

        kit.pass(Duration.ofSeconds(5));
        assertThat(kit.parts()).isEqualTo("LB");
        assertEachOnce(kit.recent(), keys(old, young, more));
        try (RecentView view = kit.store.open(TENANT)) {
            BlockPart block = (BlockPart) view.parts().getLast();
            assertThat(block.meta().totalObjects()).isEqualTo(2);
            assertThat(block.reader().findTrace(new TraceId(0x7777, 2)).spanCount).isEqualTo(10);
        }
        assertThat(walFiles()).hasSize(1);
    }

    @Test
    void tracesStayWholeWhereBlocksFillFasterThanPodsExport() throws Exception {
        long maxBlockBytes = 100_000;
        kit.settings = kit.settings(maxBlockBytes, 64 << 20, 64 << 20);
        kit.start();
        Set<LiveStoreKit.SpanKey> sent = new HashSet<>();
        int traces = 1_200;
        for (int tick = 1; tick <= traces; tick++) {
            // Each trace has a second part four seconds later.
            byte[] request = trace(tick, tick * 1000, 80);
            if (tick > 40) {
                request = Bytes.concat(request, trace(tick - 40, tick * 1000 + 500, 20));
            }
            kit.push(request);
            sent.addAll(keys(request));
            kit.pass(Duration.ofMillis(100));
        }
        kit.pass(Duration.ofMinutes(1));

        List<BlockMeta> blocks = kit.list.blocks(TENANT).live();
        assertThat(blocks).hasSizeGreaterThan(20).allMatch(block -> block.size() < maxBlockBytes);
        assertThat(blocks.stream().mapToLong(BlockMeta::totalObjects).sum())
                .isLessThan(traces + traces / 10);
        assertEachOnce(kit.everywhere(), sent);
    }

    @Test
    void aDrainingSegmentIsStoredWhenTheStoreStops() throws Exception {
        AtomicBoolean failing = new AtomicBoolean();
        kit.walFiles =
                path -> {
                    failIf(failing);
                    return WalFile.create(path);
                };
        kit.localFault = (operation, key) -> failIf(failing);
        kit.start();
        byte[] old = trace(1, 1, 5);
        kit.push(old);
        kit.clock.advance(Duration.ofSeconds(28));
        byte[] young = trace(2, 100, 5);
        kit.push(young);
        // The head is cut for its age, and has yet to be completed when the store stops.
        failing.set(true);
        kit.pass(Duration.ofSeconds(2));
        failing.set(false);

        assertThat(kit.store.stop(LiveStoreKit.LONG)).isTrue();

        assertThat(kit.list.blocks(TENANT).live())
                .extracting(BlockMeta::totalObjects)
                .containsExactly(2L);
        assertThat(walFiles()).isEmpty();
    }

    private static void failIf(AtomicBoolean failing) throws IOException {
        if (failing.get()) {
            throw new IOException("the disk fails");
        }
    }

    /** As for a query that is held up between its view and the list of blocks. */
    @Test
    void whatIsStoredAfterAViewWasOpenedIsSeenOnce() throws Exception {
        kit.start();
        byte[] old = trace(1, 1, 5);
        kit.push(old);
        kit.clock.advance(Duration.ofSeconds(28));
        byte[] young = trace(2, 100, 5);
        kit.push(young);
        try (RecentView view = kit.store.open(TENANT)) {
            kit.pass(Duration.ofSeconds(2));
            kit.pass(Duration.ofSeconds(30));
            assertThat(kit.parts()).isEqualTo("B");
            kit.pass(Duration.ofMinutes(21));
            assertThat(kit.parts()).isEmpty();
            assertEachOnce(kit.everywhere(view), keys(old, young));
        }
        assertEachOnce(kit.everywhere(), keys(old, young));
    }

    @Test
    void aTraceThatWakesUpBeforeTheCutKeepsItsSegmentOpen() throws Exception {
        kit.start();
        kit.push(trace(1, 1, 1));
        kit.clock.advance(Duration.ofSeconds(29));
        kit.pass(Duration.ofSeconds(5));
        byte[] first = trace(2, 10, 5);
        assertThat(kit.parts()).isEqualTo("B");
        kit.push(first);
        kit.clock.advance(Duration.ofSeconds(29));
        byte[] more = trace(2, 20, 5);
        kit.push(more);
        kit.pass(Duration.ofSeconds(1));
        assertThat(kit.parts()).isEqualTo("LB");
        kit.pass(Duration.ofSeconds(5));
        assertThat(kit.parts()).isEqualTo("BB");
        assertEachOnce(kit.recent(), keys(first, more, Requests.trace(1, 1, 1, Instant.EPOCH)));
    }

    @Test
    void aTraceThatNeverEndsKeepsNoSegmentOpen() throws Exception {
        kit.start();
        Set<LiveStoreKit.SpanKey> sent = new HashSet<>();
        for (int second = 0; second < 130; second += 4) {
            byte[] request = trace(1, second + 1, 1);
            kit.push(request);
            sent.addAll(keys(request));
            kit.pass(Duration.ofSeconds(4));
        }
        assertThat(kit.counter("tempo_live_store_traces_carried_total")).isZero();
        assertThat(kit.parts()).isEqualTo("LBBBB");
        assertEachOnce(kit.everywhere(), sent);
    }

    @Test
    void aTraceThatFillsASegmentClosesIt() throws Exception {
        kit.settings = kit.settings(50_000, 64 << 20, 64 << 20);
        kit.start();
        kit.push(trace(1, 1, 1));
        kit.clock.advance(Duration.ofSeconds(2));
        kit.push(trace(1, 2, 3_000));
        kit.pass(Duration.ZERO);
        assertThat(kit.counter("tempo_live_store_traces_carried_total")).isZero();
        assertThat(kit.parts()).isEqualTo("B");
    }

    @Test
    void aLargeBlockIsStoredWithItsIndex() throws Exception {
        kit.settings = kit.settings(50 << 20, 0, 256 << 20);
        kit.start();
        LoadShape load = new LoadShape(1);
        for (int request = 0; request < 60; request++) {
            kit.push(load.request(request, kit.clock.millis() * 1_000_000));
        }
        kit.pass(Duration.ofMinutes(1));

        BlockMeta block = kit.list.blocks(TENANT).live().getFirst();
        assertThat(new IndexStore(kit.backend, 0, List.of(new FactsPart())).verifiedEarlyIndex(block)).as("%s", block).isPresent();
    }

    @Test
    @FullSuite
    void anIndexThatWasSkippedForLackOfMemoryIsMadeLater() throws Exception {
        kit.settings = kit.settings(50 << 20, 0, 256 << 20);
        kit.start();
        LoadShape load = new LoadShape(1);
        for (int request = 0; request < 60; request++) {
            kit.push(load.request(request, kit.clock.millis() * 1_000_000));
        }
        kit.store.memory().add(230 << 20);
        kit.pass(Duration.ofMinutes(1));
        assertThat(kit.parts()).isEqualTo("B");
        assertThat(localIndexes()).isZero();

        kit.store.memory().add(-230 << 20);
        kit.pass(Duration.ofSeconds(1));
        assertThat(localIndexes()).isOne();
    }

    @Test
    void aRequestThatCanNeverFitIsRefusedForGood() throws Exception {
        kit.settings = kit.settings(50 << 20, 0, 1 << 20);
        kit.start();

        assertThat(kit.push(trace(1, 1, 11_000)).refusals())
                .singleElement()
                .satisfies(refusal -> assertThat(refusal.message()).contains("11,000 spans", "smaller batches"));
        assertThat(kit.push(trace(2, 1, 10)).refusals()).isEmpty();
    }

    private long localIndexes() throws IOException {
        try (Stream<Path> files = Files.walk(kit.directory)) {
            return files.filter(file -> file.endsWith("spans.idx")).count();
        }
    }

    @Test
    void spansOverTheLimitsAreRefusedAndCounted() throws Exception {
        kit.policy =
                new FixedPolicy(new TenantPolicy.Limits(2000, 2, 0), DedicatedColumns.DEFAULTS);
        kit.start();
        assertThat(kit.push(trace(1, 1, 10)).refusals()).isEmpty();
        PushResult tooLarge = kit.push(trace(1, 100, 30));
        assertThat(tooLarge.refusals()).hasSize(1);
        assertThat(tooLarge.refusals().getFirst().reason()).isEqualTo("trace_too_large");
        assertThat(tooLarge.refusals().getFirst().spans()).isEqualTo(30);
        assertThat(tooLarge.refusals().getFirst().message())
                .contains("00000000000077770000000000000001")
                .contains("max_bytes_per_trace");
        assertThat(kit.push(trace(1, 200, 1)).refusedSpans())
                .as("what was refused counts")
                .isEqualTo(1);

        assertThat(kit.push(trace(2, 300, 2)).refusals()).isEmpty();
        assertThat(kit.recent()).as("with the marker of the large trace").hasSize(12 + 1);
        assertThat(
                        kit.counter(
                                "tempo_discarded_spans_total",
                                "reason",
                                "trace_too_large",
                                "tenant",
                                "t"))
                .isEqualTo(31);

        kit.pass(Duration.ofSeconds(6));
        kit.pass(Duration.ofSeconds(6));
        assertThat(kit.push(trace(1, 500, 4)).refusals()).as("forgotten by now").isEmpty();
    }

    @Test
    void aBacklogWaitsForTheLimitOfLiveTracesAndLosesNothing() throws Exception {
        kit.policy = new FixedPolicy(new TenantPolicy.Limits(0, 2, 0), DedicatedColumns.DEFAULTS);
        kit.start();
        byte[] first = trace(1, 1, 1);
        byte[] large = Bytes.concat(trace(2, 10, 1), trace(3, 20, 1), trace(4, 30, 1));
        byte[] continued = trace(1, 40, 1);
        byte[] waiting = Bytes.concat(trace(1, 50, 1), trace(5, 60, 1));
        kit.push(first);
        assertThat(kit.push(large).refusals()).as("larger than the limit by itself").isEmpty();
        kit.clock.advance(Duration.ofSeconds(2));
        assertThat(kit.push(continued).refusals()).as("no new trace").isEmpty();

        assertThatThrownBy(() -> kit.push(waiting))
                .hasMessageContaining("max_traces_per_user")
                .isInstanceOfSatisfying(
                        IngestBackpressureException.class,
                        e -> {
                            assertThat(e.tenantLimit()).contains("live_traces_exceeded");
                            assertThat(e.retryAfter()).hasSeconds(3);
                        });
        assertThat(kit.store.push(new TenantId("other"), LiveStoreKit.batch(waiting)).refusals()).isEmpty();
        assertEachOnce(kit.recent(), keys(first, large, continued));

        kit.clock.advance(Duration.ofSeconds(3));
        assertThat(kit.push(waiting).refusals()).as("without a sweep").isEmpty();
        assertEachOnce(kit.recent(), keys(first, large, continued, waiting));
    }

    private static byte[] logRecords(byte[] spans) throws IOException {
        TracesData.Builder records = TracesData.parseFrom(spans).toBuilder();
        records.getResourceSpansBuilder(0).getScopeSpansBuilder(0).getSpansBuilderList()
                .forEach(span -> span.setName(LogRecordSpans.SPAN_NAME));
        return records.build().toByteArray();
    }

    @Test
    void logRecordsCostNoSpans() throws Exception {
        kit.policy = new FixedPolicy(new TenantPolicy.Limits(2000, 2, 0), DedicatedColumns.DEFAULTS);
        kit.start();
        for (int trace = 1; trace <= 5; trace++) {
            assertThat(kit.push(logRecords(trace(trace, 1, 1))).refusals()).isEmpty();
        }
        assertThat(kit.push(logRecords(trace(1, 100, 30))).refusedSpans()).isEqualTo(30);

        assertThat(kit.push(trace(1, 200, 20)).refusals()).isEmpty();
        assertThat(kit.push(trace(9, 200, 20)).refusals()).isEmpty();
        assertThat(kit.push(logRecords(trace(10, 1, 1))).refusals()).isEmpty();
        assertThat(kit.recent()).as("without a marker").hasSize(6 + 40);
    }

    @Test
    void ofATraceThatIsTooLargeOnlyOneMarkerIsLogged() throws Exception {
        kit.policy = new FixedPolicy(new TenantPolicy.Limits(1, 0, 0), DedicatedColumns.DEFAULTS);
        kit.start();
        assertThat(kit.push(trace(1, 1, 3)).refusedSpans()).isEqualTo(3);
        long logged = Files.size(walFiles().getFirst());
        assertThat(kit.push(trace(1, 4, 3)).refusedSpans()).isEqualTo(3);
        assertThat(walFiles().getFirst()).hasSize(logged);
        kit.restart();
        assertThat(kit.recent().keySet())
                .singleElement()
                .matches(key -> TruncationMarks.isMarkerSpan(key.span()));
    }

    @Test
    void oldSpansMakeABlockThatIsFoundByTheirTimeAndIsNotOld() throws Exception {
        kit.start();
        Instant old = Instant.parse("2022-07-04T11:11:09Z");
        kit.push(Requests.trace(1, 1, 3, old));
        kit.pass(Duration.ofSeconds(30));
        BlockMeta meta = kit.list.blocks(TENANT).live().getFirst();
        assertThat(meta.startTime()).isEqualTo(old);
        assertThat(meta.endTime())
                .isEqualTo(kit.clock.instant().minusSeconds(30).minus(Duration.ofMinutes(2)));
    }

    @Test
    void spansOfTheFutureDoNotMakeABlockThatNeverGetsOld() throws Exception {
        kit.start();
        kit.push(Requests.trace(1, 1, 3, kit.clock.instant().plus(Duration.ofDays(400))));
        kit.pass(Duration.ofSeconds(30));
        BlockMeta meta = kit.list.blocks(TENANT).live().getFirst();
        assertThat(meta.endTime()).isBefore(kit.clock.instant().plus(Duration.ofMinutes(3)));
    }

    @Test
    @FullSuite
    void refusesWhatHasNoRoomInMemoryAndTakesItLater() throws Exception {
        kit.settings = kit.settings(50 << 20, 4_000_000, 64 << 20);
        // Blocks might be written as fast as spans come: none is before the first refusal.
        CountDownLatch full = new CountDownLatch(1);
        kit.localFault =
                (operation, key) -> {
                    if (operation.equals("create")) {
                        await(full);
                    }
                };
        kit.start();
        LoadShape shape = new LoadShape(3);
        Set<LiveStoreKit.SpanKey> taken = new HashSet<>();
        int refused = 0;
        for (int i = 0; i < 200; i++) {
            byte[] request = shape.request(i, 1_777_636_800_000_000_000L);
            try {
                kit.push(request);
                taken.addAll(keys(request));
            } catch (IngestBackpressureException e) {
                assertThat(e.retryAfter()).isPositive();
                assertThat(e).hasMessageContaining("live traces");
                refused++;
                full.countDown();
                assertThat(kit.store.awaitIdle(LiveStoreKit.LONG)).isTrue();
                kit.push(request);
                taken.addAll(keys(request));
            }
            assertThat(kit.registry.get("tempo_live_store_memory_bytes").gauge().value())
                    .isLessThan(8_000_000);
        }
        assertThat(refused).isPositive();
        assertEachOnce(kit.everywhere(), taken);
    }

    @Test
    @FullSuite
    void takesSpansWhileObjectStorageHangs() throws Exception {
        kit.settings = kit.settings(1 << 20, 4_000_000, 64 << 20);
        kit.start();
        CountDownLatch answers = new CountDownLatch(1);
        kit.objects.failWhen((_, _) -> await(answers));
        LoadShape shape = new LoadShape(3);
        Set<LiveStoreKit.SpanKey> taken = new HashSet<>();
        try {
            for (int i = 0; i < 200; i++) {
                byte[] request = shape.request(i, 1_777_636_800_000_000_000L);
                Eventually.passes("the request is taken", () -> kit.push(request));
                taken.addAll(keys(request));
            }
            assertEachOnce(kit.recent(), taken);
        } finally {
            answers.countDown();
        }
        assertThat(kit.store.stop(LiveStoreKit.LONG)).isTrue();
    }

    private static void await(CountDownLatch latch) throws IOException {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    @Test
    @FullSuite
    void theMemoryOfAllTenantsIsLimitedAndTheLargestHeadMakesRoom() throws Exception {
        kit.settings = kit.settings(50 << 20, 0, 6_000_000);
        kit.start();
        LoadShape shape = new LoadShape(3);
        int pushed = 0;
        for (int i = 0; i < 60; i++) {
            TenantId tenant = new TenantId("tenant-" + i % 3);
            try {
                kit.store.push(
                        tenant, LiveStoreKit.batch(shape.request(i, 1_777_636_800_000_000_000L)));
                pushed++;
            } catch (IngestBackpressureException e) {
                assertThat(kit.store.awaitIdle(LiveStoreKit.LONG)).isTrue();
            }
        }
        assertThat(pushed).isGreaterThan(30);
    }

    @Test
    void refusesWhatHasNoRoomOnTheDiskAndTakesItLater() throws Exception {
        long[] usable = {Long.MAX_VALUE};
        kit.usableDiskBytes = () -> usable[0];
        kit.start();
        byte[] first = trace(1, 1, 5);
        kit.push(first);
        usable[0] = 1000;
        assertThatThrownBy(() -> kit.push(trace(2, 10, 5)))
                .isInstanceOf(IngestBackpressureException.class)
                .hasMessageContaining("disk");
        assertEachOnce(kit.recent(), keys(first));
        usable[0] = Long.MAX_VALUE;
        byte[] second = trace(3, 20, 5);
        kit.push(second);
        kit.restart();
        assertEachOnce(kit.recent(), keys(first, second));
    }

    @Test
    void saysWhyTheFreeSpaceIsUnknown() throws Exception {
        kit.usableDiskBytes =
                () -> {
                    throw new AccessDeniedException("/data/wal");
                };
        kit.start();
        assertThatThrownBy(() -> kit.push(trace(2, 10, 5)))
                .isInstanceOf(IngestBackpressureException.class)
                .hasMessageContaining("/data/wal: permission denied")
                .hasMessageNotContaining("bytes left");
    }

    @Test
    void takesNothingBeforeStartAndAfterStop() throws Exception {
        kit.start();
        kit.push(trace(1, 1, 5));
        assertThat(kit.store.stop(LiveStoreKit.LONG)).isTrue();
        assertThatThrownBy(() -> kit.push(trace(2, 10, 5)))
                .isInstanceOf(IngestBackpressureException.class);
        assertThat(kit.backend.list(TENANT).live()).as("stop flushes").hasSize(1);
        assertThat(walFiles()).isEmpty();
    }

    @Test
    void saysWhenNotEverythingCouldBeCopiedBeforeTheEnd() throws Exception {
        kit.start();
        byte[] request = trace(1, 1, 5);
        kit.push(request);
        kit.objects.failWhen(
                (operation, key) -> {
                    throw new IOException("the bucket is away");
                });
        assertThat(kit.store.stop(LiveStoreKit.LONG)).isFalse();
        kit.objects.heal();
        kit.start();
        assertThat(kit.store.stop(LiveStoreKit.LONG)).isTrue();
        assertThat(kit.backend.list(TENANT).live()).hasSize(1);
    }

    @Test
    void aDirectoryServesOneLiveStore() throws Exception {
        kit.start();
        LiveStoreKit second = new LiveStoreKit(directory);
        assertThatThrownBy(second::start)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("in use")
                .hasMessageContaining("wal");
        assertThat(second.store.stop(Duration.ZERO)).as("it has nothing to finish").isTrue();
    }

    private List<Path> walFiles() throws IOException {
        try (var files = Files.list(directory.resolve("wal"))) {
            return files.filter(f -> f.toString().endsWith(".wal")).toList();
        }
    }

    private Path localBlock(BlockMeta meta) {
        return directory.resolve("wal/blocks/t").resolve(meta.blockId().toString());
    }

    private List<Path> localBlocks() throws IOException {
        Path tenant = directory.resolve("wal/blocks/t");
        if (!Files.exists(tenant)) {
            return List.of();
        }
        try (var files = Files.walk(tenant)) {
            return files.filter(f -> f.endsWith(BlockStore.DATA)).toList();
        }
    }
}
