package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockVersion;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.split.FragmentSource;
import io.tempo.core.split.SplitTraceFinder;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.testing.TestSpans;
import io.tempo.querier.remote.MemoryPart;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;

/**
 * The cached comparisons of blocks give what comparing all ids gives, whichever were made before.
 */
final class SplitFinderProperties {

    @Property(tries = 5, shrinking = ShrinkingMode.OFF)
    void findsTheTracesThatTargetsShareAndComparesBlocksOnce(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        IndexKit kit = new IndexKit();
        ColumnCache cache = new ColumnCache(1 << 26);
        BlockStore store = new BlockStore(kit.objects, 1 << 26, 1 << 24, cache);
        List<FragmentSource> all = new ArrayList<>();
        Map<FragmentSource, TraceIds> ids = new HashMap<>();
        for (int i = 0; i < 7; i++) {
            TestSpans spans = new TestSpans();
            random.longs(random.nextInt(1, 900), 1, 4000)
                    .distinct()
                    .forEach(trace -> spans.begin(trace, 1, 0).time(CutTraces.START, 1).end());
            SpanColumns columns = spans.columns();
            FragmentSource inMemory = FragmentSource.of(new MemoryPart(new UUID(2, i), columns));
            all.add(
                    i == 0
                            ? inMemory
                            : FragmentSource.of(
                                    store,
                                    kit.write(
                                            columns,
                                            TestBlocks.withRowGroupBytes(
                                                    kit.spec(BlockVersion.VPARQUET5), 20_000))));
            ids.put(all.getLast(), inMemory.ids(0));
        }
        FragmentSource live = all.getFirst();
        for (int round = 0; round < 30; round++) {
            Collections.shuffle(all, random);
            List<FragmentSource> places = all.subList(0, random.nextInt(2, 6));
            List<FragmentSource> targets = places.subList(0, random.nextInt(1, places.size() + 1));
            List<TraceIds> expected =
                    places.stream()
                            .map(place ->
                                    ids.get(place)
                                            .filter(id ->
                                                    places.stream()
                                                            .anyMatch(other ->
                                                                    !other.equals(place)
                                                                            && ids.get(other)
                                                                                    .contains(id)
                                                                            && (targets.contains(
                                                                                            place)
                                                                                    || targets
                                                                                            .contains(
                                                                                                    other)))))
                            .toList();
            assertThat(find(places, targets.size())).isEqualTo(expected);

            long reads = cache.hits(ColumnCache.Kind.TRACE_FINGERPRINTS);
            assertThat(find(places, targets.size())).isEqualTo(expected);
            if (!places.contains(live)) {
                assertThat(cache.hits(ColumnCache.Kind.TRACE_FINGERPRINTS)).isEqualTo(reads);
            }
        }
    }

    @Example
    void longTracesCountByTheirPartsAndNotByPairsOfParts() throws IOException {
        TestSpans spans = new TestSpans();
        for (int trace = 1; trace <= 500; trace++) {
            spans.begin(trace, 1, 0).time(CutTraces.START, 1).end();
        }
        IndexKit kit = new IndexKit();
        BlockStore store = new BlockStore(kit.objects, 1 << 26, 1 << 24, new ColumnCache(1 << 26));
        List<FragmentSource> places = new ArrayList<>();
        for (int block = 0; block < 40; block++) {
            places.add(FragmentSource.of(store, kit.write(spans.columns())));
        }

        assertThat(
                        SplitTraceFinder.find(places, 40, 20_000, ReadThrottle.OPEN, () -> false)
                                .bySource())
                .extracting(TraceIds::size)
                .containsOnly(500);
        assertThat(
                        SplitTraceFinder.find(places, 40, 19_999, ReadThrottle.OPEN, () -> false)
                                .isCut())
                .isTrue();
        assertThat(find(places.subList(38, 40), 1)).extracting(TraceIds::size).containsOnly(500);
    }

    private static List<TraceIds> find(List<FragmentSource> places, int targets)
            throws IOException {
        return SplitTraceFinder.find(
                        places, targets, Long.MAX_VALUE, ReadThrottle.OPEN, () -> false)
                .bySource();
    }
}
