package io.tempo.livestore;

import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.model.TraceId;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.stream.IntStream;

/**
 * Writes the block of a log whose spans do not fit into memory, as after the heap was lowered. The
 * file is read once for each range of trace IDs, and a range that is too large is halved. The block
 * keeps the log's ID, by which uploads and redactions recognize it. For one use by one thread.
 */
final class OversizedLogConverter {

    private final LiveContext context;
    private final Replay replay;
    private final Replay.LogFile file;

    /** The ends of the ID ranges that remain to be read, ascending. The last range has no end. */
    private final Deque<TraceId> ends = new ArrayDeque<>();

    /** The first ID of the next range; null once all are read. */
    private TraceId from = new TraceId(0, 0);

    /** The range that is being written; null between two, so that its memory is free. */
    private Segment range;

    private long spans;

    OversizedLogConverter(LiveContext context, Replay replay, Replay.LogFile file) {
        this.context = context;
        this.replay = replay;
        this.file = file;
    }

    /** Writes the block, gives it to the tenant, and returns the number of its spans. */
    long complete(LocalBlocks blocks, LiveTenants tenants) throws IOException {
        // Any range has the arrival times and the requests of the whole file.
        range = nextRange();
        SegmentLog log = range.log;
        BlockSpec spec =
                LocalBlocks.spec(
                        context.settings(),
                        context.policy(),
                        file.tenant(),
                        range,
                        tenants.get(file.tenant()).dedicatedColumns());
        log.completing(file.tenant());
        LocalBlock block =
                blocks.write(
                        file.tenant(),
                        spec,
                        log,
                        this::addRanges,
                        false,
                        context.clock().instant());
        LiveTenant tenant = tenants.add(file.tenant(), block);
        log.finished(tenant, file.carriedFrom());
        return spans;
    }

    private void addRanges(BlockWriter block) throws IOException {
        if (range.hasPossibleDuplicates) {
            block.notePossibleDuplicates();
        }
        while (range != null) {
            spans += range.columns().spanCount;
            block.add(SortedTraces.of(range.columns()));
            block.endRowGroup();
            range = null;
            range = from == null ? null : nextRange();
        }
    }

    private Segment nextRange() throws IOException {
        long maxBytes = context.settings().maxHeadMemoryBytes();
        while (true) {
            TraceId first = from;
            TraceId end = ends.peekFirst();
            Segment read =
                    replay.read(
                            file,
                            id ->
                                    id.compareTo(first) >= 0
                                            && (end == null || id.compareTo(end) < 0),
                            maxBytes);
            int traces = read.columns().traceCount;
            if (read.memoryBytes() <= maxBytes) {
                from = ends.pollFirst();
                return read;
            } else if (traces > 1) {
                ends.addFirst(
                        IntStream.range(0, traces)
                                .mapToObj(read.columns()::traceId)
                                .sorted()
                                .toList()
                                .get(traces / 2));
            } else {
                maxBytes *= 2; // a trace cannot be divided
            }
        }
    }
}
