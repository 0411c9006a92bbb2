package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockVersion;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.split.JoinedTable;
import io.tempo.core.testing.GoldenBlocks;
import io.tempo.core.testing.RandomTraces;
import io.tempo.core.testing.TableContents;
import io.tempo.core.testing.Traces;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/** A trace has the same values whether it is read alone or with its row group. */
class TraceAloneProperties {

    private static void check(TraceTable table, int step) {
        Map<TraceId, List<String>> all = TableContents.of(table);
        for (int trace = 0; trace < table.traceCount(); trace += step) {
            TraceId id = table.traceId(trace);
            assertThat(TableContents.of(table.select(trace))).isEqualTo(Map.of(id, all.get(id)));
        }
        int[] scattered =
                IntStream.range(0, table.traceCount()).filter(trace -> trace % 3 != 1).toArray();
        assertThat(all).containsAllEntriesOf(TableContents.of(table.select(scattered)));
        // Each of the scattered traces is repeated in full.
        assertThat(TableContents.of(new JoinedTable(List.of(table, table.select(scattered)))))
                .isEqualTo(all);
    }

    @Property(tries = 60)
    void inBlocksOfRandomSpans(@ForAll long seed, @ForAll boolean newer) throws Exception {
        RandomTraces random = new RandomTraces(new Random(seed));
        var spans = Traces.columns(random.request().toByteArray(), random.request().toByteArray());
        var block =
                TableSource.written(spans, newer ? BlockVersion.VPARQUET5 : BlockVersion.VPARQUET4);
        for (int rowGroup = 0; rowGroup < block.rowGroupCount(); rowGroup++) {
            check(block.table(rowGroup), 1);
        }
    }

    @Example
    void inBlocksOfTheReference() throws Exception {
        for (String format : List.of("vParquet4", "vParquet5")) {
            GoldenBlocks.tables(format).forEach(table -> check(table, 5));
        }
    }

    @Example
    void inBlocksWhoseTreesAreCompletedOnReading() throws Exception {
        check(TableSource.STORED_VPARQUET4.table(), 1);
        check(TableSource.STORED_VPARQUET5.table(), 1);
    }
}
