package io.tempo.backend.worker;

import com.google.common.collect.Lists;

import io.tempo.backend.job.ExpiredTraces;
import io.tempo.backend.job.JobTraceFilter;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.merge.DropFilter;
import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.split.FragmentChains;
import io.tempo.core.split.FragmentSource;
import io.tempo.core.split.JoinedTable;
import io.tempo.core.split.SplitTraceBatches;
import io.tempo.core.split.SplitTraceFinder;
import io.tempo.core.storage.blocks.BlockStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Applies a filter to whole traces. Traces that a job's blocks share with each other or with other
 * blocks are evaluated in advance, with all their fragments. Not thread-safe.
 */
final class WholeTraceFilter implements DropFilter {
    private static final Logger LOG = LoggerFactory.getLogger(WholeTraceFilter.class);

    /**
     * How many neighbouring blocks are compared at once. Their IDs are in memory together, and a
     * wrong clock can make all blocks neighbours.
     */
    private static final int NEIGHBOURS_AT_A_TIME = 64;

    private final DropFilter filter;
    private final TraceIds split;
    private final TraceIds chosen;

    private WholeTraceFilter(DropFilter filter, TraceIds split, TraceIds chosen) {
        this.filter = filter;
        this.split = split;
        this.chosen = chosen;
    }

    /**
     * Judges the split traces of some blocks.
     *
     * @param filter the filter of {@code traces}
     * @param others blocks that may have other fragments of them
     * @param maxTraceBytes heap bytes that one trace may take
     * @throws IOException if a block cannot be read or a trace is too large for a redaction to
     *     judge
     */
    static DropFilter of(
            JobTraceFilter traces,
            DropFilter filter,
            BlockStore store,
            List<BlockMeta> inputs,
            List<BlockMeta> others,
            long maxTraceBytes)
            throws IOException {
        BooleanSupplier interrupted = Thread.currentThread()::isInterrupted;
        try {
            List<SplitTraceBatches.Share> shares =
                    findFragments(sources(store, inputs), sources(store, others), interrupted);
            Judge judge = new Judge(traces, filter, shares, maxTraceBytes, new TraceIds.Builder());
            new SplitTraceBatches(shares, maxTraceBytes, interrupted).forEach(judge);
            TraceIds split =
                    TraceIds.union(shares.stream().map(SplitTraceBatches.Share::traces).toList());
            return new WholeTraceFilter(filter, split, judge.chosen.build());
        } catch (CancellationException e) {
            throw new InterruptedIOException(e.getMessage());
        }
    }

    private static List<FragmentSource> sources(BlockStore store, List<BlockMeta> blocks) {
        return blocks.stream().map(block -> FragmentSource.of(store, block)).toList();
    }

    /** Compares all ids with the inputs' neighbours, and follows the split traces from there. */
    private static List<SplitTraceBatches.Share> findFragments(
            List<FragmentSource> inputs, List<FragmentSource> others, BooleanSupplier interrupted)
            throws IOException {
        Bounds times =
                inputs.stream().map(FragmentSource::times).reduce(Bounds::union).orElseThrow();
        List<FragmentSource> near = new ArrayList<>();
        List<FragmentSource> far = new ArrayList<>();
        others.forEach(
                other -> (FragmentSource.areNear(times, other.times()) ? near : far).add(other));
        FragmentChains<FragmentSource> chains = new FragmentChains<>(far, FragmentSource::times);
        for (List<FragmentSource> some :
                near.isEmpty() ? List.of(near) : Lists.partition(near, NEIGHBOURS_AT_A_TIME)) {
            List<FragmentSource> compared = Stream.concat(inputs.stream(), some.stream()).toList();
            SplitTraceFinder.Found found =
                    SplitTraceFinder.find(
                            compared,
                            inputs.size(),
                            Long.MAX_VALUE,
                            ReadThrottle.OPEN,
                            interrupted);
            if (!found.failures().isEmpty()) {
                Exception first = found.failures().getFirst();
                throw new IOException(
                        "looking for the fragments of its split traces failed: "
                                + first.getMessage(),
                        first);
            }
            for (int i = 0; i < compared.size(); i++) {
                chains.add(compared.get(i), found.bySource().get(i));
            }
        }
        for (var lookups = chains.next(); !lookups.isEmpty(); lookups = chains.next()) {
            for (var lookup : lookups.entrySet()) {
                FragmentSource source = lookup.getKey();
                chains.add(source, source.among(lookup.getValue()));
            }
        }
        return chains.fragments().entrySet().stream()
                .map(fragment ->
                        new SplitTraceBatches.Share(fragment.getKey(), fragment.getValue()))
                .toList();
    }

    @Override
    public BitSet dropped(TraceTable table) throws IOException {
        BitSet dropped = filter.dropped(table);
        for (int trace = 0; !split.isEmpty() && trace < table.traceCount(); trace++) {
            TraceId id = table.traceId(trace);
            if (split.contains(id)) {
                dropped.set(trace, chosen.contains(id));
            }
        }
        return dropped;
    }

    private record Judge(
            JobTraceFilter traces,
            DropFilter filter,
            List<SplitTraceBatches.Share> shares,
            long maxTraceBytes,
            TraceIds.Builder chosen)
            implements SplitTraceBatches.Visitor {
        @Override
        public boolean needsAttributes() {
            return traces.readsAllAttributes();
        }

        @Override
        public void visit(JoinedTable batch, long bytes) throws IOException {
            filter.dropped(batch).stream().mapToObj(batch::traceId).forEach(chosen::add);
        }

        @Override
        public void tooLarge(TraceId trace) throws IOException {
            if (!(traces instanceof ExpiredTraces expired)) {
                throw new IOException(
                        "the query needs all spans of trace %s, which take more than %d MiB; raise the backend-worker's heap (-Xmx), or redact this trace by its id, without a time range"
                                .formatted(trace.toHex(), maxTraceBytes >> 20));
            }
            Optional<Boolean> verdict =
                    expired.judgeByParts(query -> matchesAnyFragment(query, trace));
            if (verdict.isEmpty()) {
                LOG.warn(
                        "keeping trace {} as long as its blocks: a retention rule needs all its"
                            + " spans, which take more than {} MiB. Raise the backend-worker's heap"
                            + " (-Xmx)",
                        trace.toHex(),
                        maxTraceBytes >> 20);
            } else if (verdict.get()) {
                chosen.add(trace);
            }
        }

        private boolean matchesAnyFragment(MatchingTraces query, TraceId trace) throws IOException {
            TraceIds id = TraceIds.of(List.of(trace));
            for (SplitTraceBatches.Share share : shares) {
                if (share.traces().contains(trace)) {
                    for (TraceTable fragment :
                            share.source().fragments(id, ReadThrottle.OPEN).orElseThrow()) {
                        if (!query.in(fragment).isEmpty()) {
                            return true;
                        }
                    }
                }
            }
            return false;
        }
    }
}
