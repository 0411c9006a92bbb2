package io.tempo.querier.frontend;

import com.google.common.collect.Range;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.facts.SummedFacts;
import io.tempo.core.index.facts.TraceTimes;
import io.tempo.querier.facts.SumStoredCounts;
import io.tempo.querier.job.JobFeature;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.SumsQuery;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.ToDoubleFunction;

/**
 * When the sources of a query have their traces, for sampling them. That comes from the indexes of
 * the blocks that were {@linkplain #read read}. The traces of any other source count as spread
 * evenly between its bounds. Times are unix seconds, and ranges include both ends. For the query's
 * thread.
 */
public final class SourceTimes {
    private static final long SECOND = 1_000_000_000;

    /** This share of the traces at either end of a block may be strays. */
    private static final double STRAYS = 0.01;

    private final DiagnosisQueries queries;
    private final Map<UUID, TraceTimes> known = new HashMap<>();

    SourceTimes(DiagnosisQueries queries) {
        this.queries = queries;
    }

    /**
     * Reads the times of the blocks among some sources. Only a block that is in no day file takes a
     * job, and none if {@link DiagnosisQueries#errorsOf} has run it.
     */
    public void read(List<SourceSlice> sources) throws InterruptedException {
        List<SourceSlice> unknown =
                sources.stream()
                        .filter(one -> one.source().block().isPresent() && knownOf(one).isEmpty())
                        .toList();
        if (unknown.isEmpty() || !queries.queriersSupport(JobFeature.BLOCK_TIMES)) {
            return;
        }
        List<SourceSlice> rest =
                queries.readSums(
                        new SumsQuery.Times(),
                        unknown,
                        (some, blocks) ->
                                some.times()
                                        .forEach(
                                                (number, times) ->
                                                        known.putIfAbsent(
                                                                blocks.get(number).blockId(),
                                                                times)));
        queries.ask(
                new SumStoredCounts(SummedFacts.REQUEST_PLAN),
                rest,
                (block, answer) -> add(block, answer.countTable()));
    }

    /** Takes the times of a block from its sums. */
    void add(SourceSlice block, CountTable sums) {
        known.put(
                block.source().block().orElseThrow().blockId(),
                TraceTimes.of(sums).orElseGet(() -> evenly(block)));
    }

    private Optional<TraceTimes> knownOf(SourceSlice source) {
        return source.source().block().map(BlockMeta::blockId).map(known::get);
    }

    /** Returns the bounds of a source's times. */
    public static Range<Long> boundsOf(SourceSlice source) {
        long first = source.times().min() / SECOND;
        return Range.closed(first, Math.max(first, source.times().max() / SECOND));
    }

    private static TraceTimes evenly(SourceSlice source) {
        Range<Long> bounds = boundsOf(source);
        return TraceTimes.between(bounds.lowerEndpoint(), bounds.upperEndpoint());
    }

    /** Returns the times of a source's traces, as far as they are known. */
    public TraceTimes of(SourceSlice source) {
        return knownOf(source).orElseGet(() -> evenly(source));
    }

    /** Returns the time of all but the strays among a source's traces. */
    public Range<Long> bulkOf(SourceSlice source) {
        return knownOf(source)
                .map(times -> Range.closed(times.quantile(STRAYS), times.quantile(1 - STRAYS)))
                .orElseGet(() -> boundsOf(source));
    }

    /** Returns a second to sort a source by. Of its bounds, late spans do not move the end. */
    public long positionOf(SourceSlice source) {
        return knownOf(source)
                .map(times -> times.quantile(0.5))
                .orElseGet(() -> boundsOf(source).upperEndpoint());
    }

    /**
     * Estimates the size of the part of some sources that lies in a range. The times of the blocks
     * that reach beyond the range are read if they decide whether it exceeds a limit.
     */
    public double sizeIn(
            List<SourceSlice> sources,
            Range<Long> range,
            ToDoubleFunction<SourceSlice> size,
            long limit)
            throws InterruptedException {
        List<SourceSlice> near =
                sources.stream().filter(one -> range.isConnected(boundsOf(one))).toList();
        List<SourceSlice> partly =
                near.stream().filter(one -> !range.encloses(boundsOf(one))).toList();
        double most = near.stream().mapToDouble(size).sum();
        if (most > limit && most - partly.stream().mapToDouble(size).sum() <= limit) {
            read(partly);
        }
        double sum = 0;
        for (SourceSlice one : near) {
            sum +=
                    size.applyAsDouble(one)
                            * of(one).shareIn(range.lowerEndpoint(), range.upperEndpoint());
        }
        return sum;
    }
}
