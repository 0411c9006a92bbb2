package io.tempo.core.index.rollup;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.core.traceql.metrics.ExemplarSlots;
import io.tempo.core.traceql.metrics.MetricsPlan;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.PartialSeries;
import io.tempo.core.traceql.metrics.TimeAxis;

import java.io.IOException;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.UUID;

/** Blocks with their indexes, and a comparison of rollups with scans. */
final class RolledUpBlocks {

    static final long SECOND = 1_000_000_000L;
    static final long HOUR = 3600 * SECOND;

    /** Midnight of 2026-01-02 in UTC. */
    static final long MIDNIGHT = 1_767_312_000L * SECOND;

    static final String ONE_PER_TRACE =
            "nestedSetLeft = 1 || (nestedSetLeft = 2 && trace:rootName = \"\" &&"
                    + " trace:rootService = \"\")";

    private static final TenantId TENANT = new TenantId("tenant");

    private final BlockStore store =
            new BlockStore(new MemoryObjectStore(), 8 << 20, 1 << 20, new ColumnCache(16 << 20));
    private final IndexStore indexes = new IndexStore(store, 16 << 20, List.of());
    private final List<BlockMeta> blocks = new ArrayList<>();

    /** Writes a block and its index; gives that. */
    IndexFile add(SpanColumns columns, long rowGroupBytes, long memoryBytes) throws IOException {
        UUID id = new UUID(0, blocks.size() + 1L);
        BlockSpec spec = BlockSpec.of(id, TENANT.value(), BlockVersion.VPARQUET5);
        try (BlockWriter block = store.create(TestBlocks.withRowGroupBytes(spec, rowGroupBytes))) {
            block.add(new SortedTraces(columns, TraceLayout.of(columns)));
            blocks.add(block.finish());
        }
        return indexes.open(indexes.writeBlockIndex(blocks.getLast(), memoryBytes, () -> false));
    }

    IndexFile dayFile() throws IOException {
        IndexEntry entry =
                indexes.writeDayFile(TENANT, LocalDate.EPOCH, blocks, 16 << 20, () -> false);
        return indexes.open(entry);
    }

    /** A day file as large blocks have it, within a share of their size. */
    IndexFile group(double share) throws IOException {
        return indexes.open(
                indexes.writeDayFile(
                        TENANT,
                        LocalDate.EPOCH,
                        blocks,
                        OptionalDouble.of(share),
                        64 << 20,
                        () -> false));
    }

    static MetricsPlan plan(String query, TimeAxis axis) {
        MetricsRequest request = new MetricsRequest(axis, axis.intervals() == 1, 100, 1 << 28);
        return MetricsPlan.of(TraceQl.parseAndValidate(query), request);
    }

    /** As {@link #compare(IndexFile, BitSet, String, TimeAxis)}, for all blocks of the file. */
    int compare(IndexFile file, String query, TimeAxis axis) throws IOException {
        BitSet all = new BitSet();
        all.set(0, file.members().size());
        return compare(file, all, query, axis);
    }

    /**
     * Checks that the rollups of some members, with scans of those that they cannot answer for,
     * give the answer of scans alone, to the last bit and with the same exemplars.
     *
     * @return the number of blocks that rollups answered for
     */
    int compare(IndexFile file, BitSet members, String query, TimeAxis axis) throws IOException {
        MetricsPlan plan = plan(query, axis);
        Optional<RollupQuery> rollups = RollupQuery.of(plan);
        if (rollups.isEmpty()) {
            return 0;
        }
        PartialSeries mixed = plan.empty();
        BitSet answered = new BitSet();
        for (RollupQuery.Batch batch : rollups.get().plan(file, members)) {
            RollupQuery.Answer answer = batch.read();
            mixed.add(answer.series());
            answered.or(answer.members());
        }
        PartialSeries scanned = plan.empty();
        for (BlockMeta block : blocks) {
            int member = file.memberOf(block);
            if (member >= 0 && members.get(member)) {
                scan(block, plan, scanned);
                if (!answered.get(member)) {
                    scan(block, plan, mixed);
                }
            }
        }
        // Where slots are shorter than its periods, a rollup has fewer spans to choose from.
        boolean sameChoice =
                plan.aggregations().stream().allMatch(one -> one.exemplars().isAligned())
                        && !hasLongPeriods(file)
                        // A sum may have none for the part of a quarter in which the axis ends.
                        && (!SummedRollups.areIn(file)
                                || (hasAllExemplars(file)
                                        && axis.endNanos() % ExemplarSlots.QUARTER_NANOS == 0));
        assertThat(text(plan, mixed, sameChoice))
                .as("%s on %s", query, axis)
                .isEqualTo(text(plan, scanned, sameChoice));
        return answered.cardinality();
    }

    /** Whether a rollup has kept fewer exemplars than one for each group and quarter of an hour. */
    static boolean hasLongPeriods(IndexFile file) throws IOException {
        for (int member = 0; member < file.members().size(); member++) {
            for (RollupSection section : RollupSection.ALL) {
                int page = RollupReader.ofMembers(file).page(member, section);
                if (section instanceof RollupSection.OfExemplars
                        && page >= 0
                        && file.pageBytes(RollupPart.SECTIONS, page) > 0
                        && new PageInput(file.page(RollupPart.SECTIONS, page)).readVarint() > 900) {
                    return true;
                }
            }
        }
        return false;
    }

    /** A sum makes do with the exemplars that its members have. */
    private static boolean hasAllExemplars(IndexFile file) throws IOException {
        RollupReader rollups = RollupReader.ofMembers(file);
        for (int member = 0; member < rollups.count(); member++) {
            for (int tier = 0; tier < RollupView.OPERATIONS.tiers(); tier++) {
                var section = new RollupSection.OfExemplars(RollupView.OPERATIONS, tier);
                if (rollups.bytes(member, section) == 0) {
                    return false;
                }
            }
        }
        return true;
    }

    private void scan(BlockMeta block, MetricsPlan plan, PartialSeries series) throws IOException {
        BlockReader reader = store.open(block);
        for (int rowGroup = 0; rowGroup < reader.rowGroupCount(); rowGroup++) {
            series.add(plan.evaluate(reader.table(rowGroup), new SearchStats(), () -> false));
        }
    }

    private static List<List<Object>> text(
            MetricsPlan plan, PartialSeries series, boolean withExemplars) {
        return plan.finish(series).stream()
                .map(one ->
                        List.of(
                                one.labels(),
                                Arrays.toString(one.values()),
                                withExemplars ? one.exemplars() : List.of()))
                .toList();
    }
}
