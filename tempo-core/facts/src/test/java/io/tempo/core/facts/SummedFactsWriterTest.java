package io.tempo.core.facts;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.file.IndexCache;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexFile.Member;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.Seeds;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.UUID;

/** Which members the pages of route series have. */
class SummedFactsWriterTest {
    private static final long LARGE_HEAP = 128 << 20;

    private final Random random = new Random(Seeds.ofRun());
    private final MemoryObjectStore store = new MemoryObjectStore();
    private final List<IndexFile> blocks = new ArrayList<>();

    @Test
    void seriesThatAreTooLargeInShortStepsAreStoredInLongOnes() throws IOException {
        addBlock(1 << 20, 60);
        addBlock(1 << 20, 60);

        IndexFile day = dayFile(LARGE_HEAP);

        assertThat(pages(day, 10)).isEmpty();
        assertThat(pages(day, 60)).isEmpty();
        assertThat(pages(day, 600)).containsExactly("{0, 1}");
    }

    @Test
    void aLaterMemberMakesRoomForThePageThatItShares() throws IOException {
        addBlock(1 << 20, 60);
        addBlock(1 << 30, 1);

        assertThat(pages(dayFile(LARGE_HEAP), 10)).containsExactly("{0, 1}");
    }

    @Test
    void aMemberThatIsFarTooLargeIsLeftOutWithItsPageButNotWithLaterMembers() throws IOException {
        addBlock(1 << 20, 1);
        addBlock(1 << 20, 60);
        addBlock(1 << 20, 1);

        IndexFile day = dayFile(LARGE_HEAP);

        assertThat(pages(day, 10)).containsExactly("{2}");
        assertThat(SummedFacts.toBytes(SummedFacts.routes(10).read(day, 0)))
                .isEqualTo(SummedFacts.toBytes(FactsPart.routes(blocks.get(2))));
    }

    @Test
    void aMemberThatFillsAPageGetsNoRoomFromLaterOnes() throws IOException {
        addBlock(1 << 20, 60);
        addBlock(1 << 30, 60);

        assertThat(pages(dayFile(4 << 20), 10)).containsExactly("{1}");
    }

    /** Adds the next hour, in which each route has a request in each step: about 1.2 kB. */
    private void addBlock(long dataBytes, int routes) throws IOException {
        RouteSeries.Builder series = new RouteSeries.Builder(RouteSeries.STEP_SECONDS);
        for (int route = 0; route < routes; route++) {
            series.append(RouteSeriesKey.of("cart", "/" + route, RouteSeriesKey.Kind.REQUESTS));
            for (int second = 0; second < 3600; second += RouteSeries.STEP_SECONDS) {
                series.add(route, 3600L * blocks.size() + second, 0, 1, 0, random.nextInt(1 << 24));
            }
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        IndexWriter out = new IndexWriter(bytes, () -> false);
        out.page("row-sums.2", new CountTable(CountSpec.ofAllTimes()).toBytes());
        out.page("route-series.1", SummedFacts.toBytes(series.build()));
        out.finish(List.of(new Member(new UUID(0, blocks.size()), dataBytes, 1, 0, 1)));
        blocks.add(open("block-" + blocks.size(), bytes));
    }

    private IndexFile dayFile(long memoryBytes) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        IndexWriter out = new IndexWriter(bytes, () -> false);
        SummedFactsWriter.write(blocks, out, memoryBytes, Long.MAX_VALUE);
        List<Member> members = new ArrayList<>();
        for (IndexFile block : blocks) {
            Member own = block.members().getFirst();
            members.add(new Member(own.block(), own.dataBytes(), 1, members.size(), 1));
        }
        out.finish(members);
        return open("day", bytes);
    }

    private IndexFile open(String key, ByteArrayOutputStream bytes) throws IOException {
        store.put(key, bytes.toByteArray());
        return IndexFile.open(key, store.open(key), new IndexCache(1 << 20));
    }

    private static List<String> pages(IndexFile day, int step) throws IOException {
        return SummedFacts.routes(step).membersByPage(day).stream().map(BitSet::toString).toList();
    }
}
