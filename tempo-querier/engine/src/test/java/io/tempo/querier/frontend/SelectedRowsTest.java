package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.facts.RowGroupFacts;
import io.tempo.core.facts.SelectedSpanFacts;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.facts.TableFacts;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/** The cache of the columns and span facts of a few scattered rows, and of computed columns. */
final class SelectedRowsTest {
    private static final int TRACES = 2_000;
    private static final UUID BLOCK = new UUID(1, 1);
    private static final int[] CUSTOMER = every(50, 7);

    private final BucketReads reads = new BucketReads();
    private final ColumnCache cache = new ColumnCache(1 << 24);
    private final BlockStore store =
            new BlockStore(reads.over(new MemoryObjectStore()), 1 << 24, 1 << 24, cache);
    private BlockReader block;

    /** A job's gate, which runs an action before each read and each wait. */
    private record Job(Runnable before) implements ReadThrottle {
        static final Job PLAIN = new Job(() -> {});

        @Override
        public void beforeRead(long bytes) {
            before.run();
        }

        @Override
        public void afterRead() {}
    }

    @BeforeEach
    void writeBlock() throws IOException {
        block = write("a");
    }

    /** Trace {@code n} is in row {@code n}, and has up to three spans. */
    private BlockReader write(String tenant) throws IOException {
        TestSpans spans = new TestSpans();
        Random random = new Random(1);
        for (int trace = 0; trace < TRACES; trace++) {
            for (int span = 0; span <= trace % 3; span++) {
                spans.begin(trace + 1, 1 + 3L * trace + span, span == 0 ? 0 : 1 + 3L * trace)
                        .name(tenant + trace)
                        .time(1_000_000_000L * (1 + span), 1000L * trace)
                        // Smaller files would be cached whole.
                        .attribute(
                                "padding",
                                random.longs(20).mapToObj(Long::toString).toList().toString())
                        .end();
            }
        }
        try (BlockWriter writer =
                store.create(BlockSpec.of(BLOCK, tenant, BlockVersion.VPARQUET5))) {
            writer.add(SortedTraces.of(spans.columns()));
            BlockMeta meta = writer.finish();
            writer.publish();
            return store.open(meta);
        }
    }

    private static int[] every(int stride, int first) {
        return IntStream.iterate(first, row -> row < TRACES, row -> row + stride).toArray();
    }

    /** Reads some rows as a scan does, checks their values, and returns the bytes that it read. */
    private static long scan(BlockReader block, int[] rows, ReadThrottle gate) {
        TraceTable table = block.table(0, gate).select(rows);
        table.readAhead(
                List.of(
                        TableColumn.Derived.STRUCTURE,
                        StringField.SPAN_NAME,
                        NumberField.SPAN_DURATION));
        TraceTable.StringColumn names = table.strings(StringField.SPAN_NAME);
        long[] durations = table.numbers(NumberField.SPAN_DURATION);
        int span = 0;
        for (int row : rows) {
            for (int i = 0; i <= row % 3; i++, span++) {
                assertThat(names.strings().text(names.ids()[span]))
                        .isEqualTo(block.meta().tenantId() + row);
                assertThat(durations[span]).isEqualTo(1000L * row);
            }
        }
        assertThat(table.spanCount()).isEqualTo(span);
        // What a reader does with its arrays must not reach the cache.
        Arrays.fill(durations, -1);
        return table.bytesRead();
    }

    @Test
    void sparseRowsAreReadOnce() {
        assertThat(scan(block, CUSTOMER, Job.PLAIN)).isPositive();
        assertThat(scan(block, CUSTOMER, Job.PLAIN)).isZero();
    }

    @Test
    void otherRowsAndOtherTenantsGetTheirOwnValues() throws IOException {
        scan(block, CUSTOMER, Job.PLAIN);
        int[] sameEnds = CUSTOMER.clone();
        sameEnds[5]++;

        assertThat(scan(block, sameEnds, Job.PLAIN)).isPositive();
        assertThat(scan(write("b"), CUSTOMER, Job.PLAIN)).isPositive();
    }

    @Test
    void aColumnIsComputedOnceForEachKeyAndSetOfRows() {
        TraceTable.StringColumn first = computed(block.table(0, Job.PLAIN), "a");

        assertThat(computed(block.table(0, Job.PLAIN), "a")).isSameAs(first);
        assertThat(computed(block.table(0, Job.PLAIN), "b")).isNotSameAs(first);
        assertThat(computed(block.table(0, Job.PLAIN).select(CUSTOMER), "a")).isNotSameAs(first);
        assertThat(computed(block.table(0, Job.PLAIN).part(1, TRACES), "a")).isNotSameAs(first);
        assertThat(computed(block.table(0, ReadThrottle.OPEN), "a")).isNotSameAs(first);

        store.retainCached((_, _) -> false);
        assertThat(cache.bytes()).isZero();
    }

    private static TraceTable.StringColumn computed(TraceTable table, String key) {
        return table.cachedColumn(key, () -> table.strings(StringField.SPAN_NAME));
    }

    @Test
    void scansAndCompactionsAddNothing() {
        scan(block, every(2, 0), Job.PLAIN);
        scan(block, CUSTOMER, ReadThrottle.OPEN);

        assertThat(cache.misses(ColumnCache.Kind.SELECTED_ROWS)).isZero();
        assertThat(scan(block, every(2, 0), Job.PLAIN)).isPositive();
    }

    @Test
    void memoryPressureEvictsRowsAndASmallCacheRefusesThem() {
        scan(block, CUSTOMER, Job.PLAIN);
        cache.resize(0);
        assertThat(cache.bytes()).isZero();

        cache.resize(10_000);
        scan(block, CUSTOMER, Job.PLAIN);
        scan(block, CUSTOMER, Job.PLAIN);
        assertThat(cache.hits(ColumnCache.Kind.SELECTED_ROWS)).isZero();
    }

    /** A redaction is done only once each process has done one of these with the old block. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rowsGoWithTheirBlockAndALateJobDoesNotBringThemBack(boolean isDeleted) throws IOException {
        scan(block, CUSTOMER, Job.PLAIN);
        if (isDeleted) {
            store.delete(new TenantId("a"), BLOCK);
        } else {
            store.retainCached((_, _) -> false);
        }
        assertThat(cache.bytes()).isZero();

        block.file().keep(ColumnCache.Kind.SELECTED_ROWS, "late", "secret", 10);
        block.file().keep(ColumnCache.Kind.COMPUTED, "late", "secret", 10);
        assertThat(cache.bytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConcurrentJobWaitsForTheFirstAndReadsOnlyIfThatIsCancelled(boolean isCancelled)
            throws Exception {
        CountDownLatch firstReads = new CountDownLatch(1);
        CountDownLatch secondWaits = new CountDownLatch(1);
        Job first =
                new Job(() -> {
                    firstReads.countDown();
                    Uninterruptibles.awaitUninterruptibly(secondWaits);
                    if (isCancelled) {
                        throw new CancellationException();
                    }
                });
        try (ExecutorService threads = Executors.newSingleThreadExecutor()) {
            Future<Long> ofFirst = threads.submit(() -> scan(block, CUSTOMER, first));
            firstReads.await();
            long ofSecond = scan(block, CUSTOMER, new Job(secondWaits::countDown));

            if (isCancelled) {
                assertThatThrownBy(ofFirst::get).hasCauseInstanceOf(CancellationException.class);
                assertThat(ofSecond).isPositive();
            } else {
                assertThat(ofFirst.get()).isPositive();
                assertThat(ofSecond).isZero();
            }
        }
    }

    /** Facts that count the chunks which are read. */
    private static final class CountedFacts implements RowGroupFacts {
        final TableFacts facts;
        int chunks;

        CountedFacts(TableFacts facts) {
            this.facts = facts;
        }

        @Override
        public TraceFacts traces() {
            return facts.traces();
        }

        @Override
        public int[] chunkStarts() {
            return facts.chunkStarts();
        }

        @Override
        public void read(
                BitSet wanted, Set<SpanFacts.Page> pages, ReadThrottle gate, ChunkVisitor visitor)
                throws IOException {
            chunks += wanted.cardinality();
            facts.read(wanted, pages, gate, visitor);
        }

        @Override
        public long memoryBytes() {
            return facts.memoryBytes();
        }
    }

    /** Checks the span facts that come through the cache, and returns the chunks that were read. */
    private int readFacts(CountedFacts facts, Object key, IntStream rows, Set<SpanFacts.Page> pages)
            throws IOException {
        BitSet wanted = new BitSet();
        rows.forEach(wanted::set);
        List<List<Long>> expected = new ArrayList<>();
        List<List<Long>> actual = new ArrayList<>();
        facts.facts.readSpans(wanted, pages, Job.PLAIN, into(expected, pages));
        facts.chunks = 0;
        new SelectedSpanFacts(facts, block.file().share(Job.PLAIN), key)
                .read(wanted, pages, into(actual, pages));
        assertThat(actual).isEqualTo(expected);
        return facts.chunks;
    }

    private static RowGroupFacts.SpanVisitor into(
            List<List<Long>> spans, Set<SpanFacts.Page> pages) {
        return (trace, chunk, from, to) -> {
            for (int span = from; span < to; span++) {
                for (SpanFacts.Page page : pages) {
                    long value =
                            switch (page) {
                                case COUNTS -> 1000L * chunk.duration(span) + chunk.second(span);
                                case IDS -> chunk.id(span);
                                case TREES -> Math.max(-1, chunk.parent(span) - from);
                            };
                    spans.add(List.of((long) trace, value));
                }
            }
        };
    }

    @Test
    void spanFactsAreReadOnlyForNewTracesAndPages() throws IOException {
        CountedFacts facts = new CountedFacts(TableFacts.of(block.table(0)));
        Set<SpanFacts.Page> counts = Set.of(SpanFacts.Page.COUNTS);
        Set<SpanFacts.Page> all = EnumSet.allOf(SpanFacts.Page.class);

        assertThat(readFacts(facts, 0, Arrays.stream(CUSTOMER), counts)).isPositive();
        assertThat(readFacts(facts, 0, Arrays.stream(CUSTOMER).skip(3), counts)).isZero();
        assertThat(readFacts(facts, 0, IntStream.of(0, CUSTOMER[9], CUSTOMER[39]), counts)).isOne();
        assertThat(readFacts(facts, 0, Arrays.stream(CUSTOMER), all)).isPositive();
        assertThat(readFacts(facts, 0, Arrays.stream(CUSTOMER), all)).isZero();
        assertThat(readFacts(facts, 1, Arrays.stream(CUSTOMER), all)).isPositive();
    }

    @Test
    void spanFactsAreRightAndBoundedAfterAnyReads() throws IOException {
        CountedFacts facts = new CountedFacts(TableFacts.of(block.table(0)));
        cache.resize(0);
        cache.resize(1 << 24);
        Random random = new Random(Seeds.ofRun());
        for (int read = 0; read < 200; read++) {
            Set<SpanFacts.Page> pages = EnumSet.allOf(SpanFacts.Page.class);
            pages.removeIf(_ -> random.nextBoolean());
            readFacts(facts, 0, random.ints(random.nextInt(200), 0, TRACES), pages);
        }
        assertThat(cache.bytes()).isBetween(1L, facts.memoryBytes() / 2);
    }
}
