package io.tempo.app.export;

import com.google.common.base.Joiner;
import com.google.common.collect.Range;
import com.google.common.math.LongMath;

import io.tempo.app.blocks.CommandStorage;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.CommandWarnings;
import io.tempo.core.block.BlockLineage;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.merge.BlockMerger;
import io.tempo.core.block.merge.DamagedInputException;
import io.tempo.core.block.merge.DropFilter;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TableWithoutLogs;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.split.FragmentSource;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.Scope;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.TraceQlEvaluationException;
import io.tempo.querier.api.text.KnownAttributes;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Exports traces directly from object storage. It merges the blocks into a temporary block with
 * only the wanted traces, each complete, and then reads that block sequentially. Not thread-safe.
 */
final class StorageTraceSource {

    /** The longest pause between two fragments of a trace. */
    private static final long MAX_FRAGMENT_GAP_NANOS = FragmentSource.REACH.toNanos();

    private static final int ROWS = 1 << 10;
    private static final long CACHE_BYTES = 1 << 24;
    private static final int MAX_KEYS = 100_000;

    private final CommandStorage storage;
    private final TenantId tenant;
    private final CommandWarnings notices;

    /** The live blocks that have not failed, oldest first. */
    private final List<BlockMeta> blocks;

    /** The latest end of the traces that start in the time range, as far as they were read. */
    private long latestEndNanos;

    StorageTraceSource(CommandStorage storage, TenantId tenant, CommandWarnings notices)
            throws IOException {
        this.storage = storage;
        this.tenant = tenant;
        this.notices = notices;
        blocks = new ArrayList<>(storage.live(tenant, this::warn));
        blocks.sort(Comparator.comparing(BlockMeta::startTime));
    }

    /**
     * Creates the source for the named tenant, or for the store's only tenant.
     *
     * @param named null if the user has named none
     */
    static StorageTraceSource of(CommandStorage storage, TenantId named, CommandWarnings notices)
            throws IOException, CommandFailedException {
        List<TenantId> tenants = storage.tenants(named);
        if (tenants.size() != 1) {
            throw new CommandFailedException(
                    tenants.isEmpty()
                            ? storage.empty()
                            : "choose a tenant with --tenant: " + Joiner.on(", ").join(tenants));
        }
        return new StorageTraceSource(storage, tenants.getFirst(), notices);
    }

    /** Selects the traces with these IDs, from all stored time. */
    ExportSource withIds(Set<TraceId> ids) {
        return output -> {
            List<BlockMeta> having = new ArrayList<>();
            for (BlockMeta block : List.copyOf(blocks)) {
                try {
                    if (hasAny(storage.blocks().open(block), ids)) {
                        having.add(block);
                    }
                } catch (IOException e) {
                    skip(block.blockId(), e);
                }
            }
            read(
                    () -> having.stream().filter(blocks::contains).toList(),
                    table -> where(table, trace -> !ids.contains(table.traceId(trace))),
                    output);
        };
    }

    private static boolean hasAny(BlockReader block, Set<TraceId> ids) throws IOException {
        for (TraceId id : ids) {
            if (block.contains(id)) {
                return true;
            }
        }
        return false;
    }

    /** Selects the traces that match a query, and whose first span starts in a time range. */
    ExportSource matching(Query query, Range<Instant> range) {
        MatchingTraces matching = MatchingTraces.of(query);
        return output ->
                read(() -> blocksNear(range), table -> others(table, matching, range), output);
    }

    /**
     * Writes a uniform sample of the traces whose first span starts in a time range.
     *
     * @param traces the approximate size of the sample; it is smaller if traces are split among
     *     blocks
     * @return the sample's share of all traces, from 0 to 1
     */
    double readSample(int traces, Range<Instant> range, TraceOutput output)
            throws IOException, CommandFailedException {
        double share = Math.min(1, traces / Math.max(1.0, (double) countIn(range)));
        MatchingTraces all = MatchingTraces.of(TraceQl.parse("{ }"));
        DropFilter others =
                table -> {
                    BitSet dropped = others(table, all, range);
                    dropped.or(
                            where(
                                    table,
                                    trace -> TraceOrder.shareUpTo(table.traceId(trace)) > share));
                    return dropped;
                };
        read(() -> blocksNear(range), others, output);
        return share;
    }

    /**
     * Counts the traces of a range. A trace counts once for each block in which a fragment of it
     * starts in the range.
     */
    private long countIn(Range<Instant> range) {
        long from = nanos(range.lowerEndpoint());
        long to = nanos(range.upperEndpoint());
        long traces = 0;
        for (BlockReader block :
                open(blocks.stream().filter(meta -> meta.overlaps(from, to)).toList())) {
            try {
                for (int group = 0; group < block.rowGroupCount(); group++) {
                    long[] starts = block.table(group).numbers(TraceTable.NumberField.TRACE_START);
                    traces +=
                            Arrays.stream(starts, 0, block.rows(group))
                                    .filter(start -> start >= from && start < to)
                                    .count();
                }
            } catch (UncheckedIOException e) {
                skip(block.meta().blockId(), e);
            }
        }
        return traces;
    }

    /** The names of the attributes in a time range. */
    KnownAttributes attributes(Range<Instant> range) {
        Map<Scope, Set<String>> keys = new EnumMap<>(Scope.class);
        for (BlockReader block : open(blocksNear(range))) {
            try {
                for (int group = 0; group < block.rowGroupCount(); group++) {
                    TraceTable table = block.table(group);
                    for (Scope scope : Scope.values()) {
                        Set<String> found = keys.computeIfAbsent(scope, _ -> new HashSet<>());
                        scope.stored()
                                .filter(_ -> found.size() < MAX_KEYS)
                                .map(stored -> table.attributeKeys(stored, _ -> true, MAX_KEYS))
                                .ifPresent(found::addAll);
                    }
                }
            } catch (UncheckedIOException e) {
                skip(block.meta().blockId(), e);
            }
        }
        return new KnownAttributes(keys);
    }

    /**
     * Returns the blocks that may have fragments of a time range's traces. A trace can be
     * arbitrarily long, so the selection grows with {@link #latestEndNanos}, in doubling steps to
     * keep merges few.
     */
    private List<BlockMeta> blocksNear(Range<Instant> range) {
        long end = nanos(range.upperEndpoint());
        long beyond = 2 * MAX_FRAGMENT_GAP_NANOS;
        while (beyond < Long.MAX_VALUE && beyond - MAX_FRAGMENT_GAP_NANOS < latestEndNanos - end) {
            beyond = LongMath.saturatedMultiply(beyond, 2);
        }
        long from = nanos(range.lowerEndpoint()) - MAX_FRAGMENT_GAP_NANOS;
        long to = LongMath.saturatedAdd(end, beyond);
        return blocks.stream().filter(block -> block.overlaps(from, to)).toList();
    }

    private static long nanos(Instant time) {
        return Math.max(0, Instant.EPOCH.until(time, ChronoUnit.NANOS));
    }

    private BitSet others(TraceTable table, MatchingTraces matching, Range<Instant> range)
            throws IOException {
        try {
            TraceTable spans = TableWithoutLogs.of(table);
            long[] starts = spans.numbers(TraceTable.NumberField.TRACE_START);
            long[] durations = spans.numbers(TraceTable.NumberField.TRACE_DURATION);
            BitSet kept =
                    where(table, trace -> range.contains(Instant.ofEpochSecond(0, starts[trace])));
            kept.stream()
                    .mapToLong(trace -> LongMath.saturatedAdd(starts[trace], durations[trace]))
                    .forEach(end -> latestEndNanos = Math.max(latestEndNanos, end));
            if (!kept.isEmpty()) {
                kept.and(matching.in(table));
            }
            kept.flip(0, table.traceCount());
            return kept;
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static BitSet where(TraceTable table, IntPredicate test) {
        BitSet found = new BitSet();
        IntStream.range(0, table.traceCount()).filter(test).forEach(found::set);
        return found;
    }

    /**
     * Merges the inputs and writes the result. Repeats the merge if it changes the inputs, by
     * finding a damaged block or a long trace.
     */
    private void read(Supplier<List<BlockMeta>> inputs, DropFilter others, TraceOutput output)
            throws IOException, CommandFailedException {
        while (true) {
            List<BlockReader> readers = open(inputs.get());
            if (readers.isEmpty()) {
                return;
            }
            try (TemporaryFolder folder = TemporaryFolder.create("tempo-export");
                    BlockStore temporary =
                            new BlockStore(
                                    new LocalObjectStore(folder.path()),
                                    CACHE_BYTES,
                                    CACHE_BYTES,
                                    new ColumnCache(CACHE_BYTES))) {
                BlockMeta merged = merge(readers, others, temporary);
                if (inputs.get().size() == readers.size()) {
                    if (merged != null) {
                        read(temporary.open(merged), output);
                    }
                    return;
                }
            } catch (DamagedInputException e) {
                skip(e.block(), e);
            } catch (TraceQlEvaluationException e) {
                throw new CommandFailedException("invalid query: " + e.getMessage(), e);
            }
        }
    }

    private List<BlockReader> open(List<BlockMeta> some) {
        List<BlockReader> readers = new ArrayList<>();
        for (BlockMeta block : some) {
            try {
                readers.add(storage.blocks().open(block));
            } catch (IOException e) {
                skip(block.blockId(), e);
            }
        }
        return readers;
    }

    /** Merges blocks into a temporary one; returns null if no trace is left. */
    private BlockMeta merge(List<BlockReader> readers, DropFilter others, BlockStore to)
            throws IOException {
        List<BlockMeta> metas = readers.stream().map(BlockReader::meta).toList();
        BlockSpec spec =
                BlockSpec.of(UUID.randomUUID(), tenant.value(), BlockVersion.VPARQUET5)
                        // Keep the inputs' dedicated columns, since identical columns can be
                        // copied.
                        .withDedicatedColumns(metas.getLast().dedicatedColumns())
                        .withLineage(BlockLineage.of(metas));
        return new BlockMerger(spec, others, to::create, _ -> Runtime.getRuntime().maxMemory() / 4)
                .mergeKnownColumns(readers)
                .meta();
    }

    private void skip(UUID block, Exception failure) {
        blocks.removeIf(meta -> meta.blockId().equals(block));
        warn(block, FileFailure.describe(failure));
    }

    private void warn(UUID block, String reason) {
        notices.partial("block " + block + " is skipped because it cannot be read: " + reason);
    }

    private static void read(BlockReader block, TraceOutput output) throws IOException {
        for (int group = 0; group < block.rowGroupCount(); group++) {
            int rows = block.rows(group);
            for (int from = 0; from < rows; from += ROWS) {
                SpanColumns columns = block.readRows(group, from, Math.min(rows, from + ROWS));
                output.write(columns, TraceLayout.of(columns));
            }
        }
    }
}
