package io.tempo.querier.facts.plan;

import com.google.common.collect.Range;

import io.tempo.core.facts.ErrorsByBlock;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.model.HashRange;
import io.tempo.core.split.SourceId;
import io.tempo.querier.job.SourceSlice;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/**
 * The statistics about a query's sources that the {@link FactPlanner} has been given so far. Unlike
 * the blocks' metadata, most of them can be obtained only by running jobs. Immutable.
 *
 * @param matches tells whether a source may have traces that pass the request's filter
 * @param errors the precomputed error counts of some blocks, each identified by its position in the
 *     list of these blocks
 * @param recentRanges the hash ranges that live-stores have reported so far
 */
public record SourceStatistics(
        SourceTimes times,
        Optional<Predicate<SourceSlice>> matches,
        Optional<Map.Entry<List<SourceSlice>, ErrorsByBlock>> errors,
        Optional<Map<SourceId, List<HashRange>>> recentRanges) {

    /** Nothing but the metas is known. */
    public static final SourceStatistics NONE =
            new SourceStatistics(
                    SourceTimes.NONE, Optional.empty(), Optional.empty(), Optional.empty());

    /** Returns times that include those of the blocks among some sources. */
    SourceTimes timesOf(List<SourceSlice> sources) throws MissingStatisticsException {
        List<SourceSlice> unknown = sources.stream().filter(times::isUnread).toList();
        if (!unknown.isEmpty()) {
            throw new MissingStatisticsException(new MissingStatisticsException.Times(unknown));
        }
        return times;
    }

    ErrorsByBlock errorsOf(List<SourceSlice> blocks) throws MissingStatisticsException {
        return errors.filter(known -> known.getKey().equals(blocks))
                .orElseThrow(() ->
                        new MissingStatisticsException(
                                new MissingStatisticsException.Errors(blocks)))
                .getValue();
    }

    Predicate<SourceSlice> matchesOf(List<SourceSlice> sources, IndexPredicate filter)
            throws MissingStatisticsException {
        return matches.orElseThrow(() ->
                new MissingStatisticsException(
                        new MissingStatisticsException.Matches(sources, filter)));
    }

    Map<SourceId, List<HashRange>> rangesOfRecent() throws MissingStatisticsException {
        return recentRanges.orElseThrow(() ->
                new MissingStatisticsException(new MissingStatisticsException.RecentRanges()));
    }

    /**
     * Estimates the size of the part of some sources that lies in a range of Unix seconds. The
     * times of the blocks that reach beyond the range are needed only if they decide whether it
     * exceeds a limit.
     */
    double sizeIn(
            List<SourceSlice> sources,
            Range<Long> range,
            ToDoubleFunction<SourceSlice> size,
            long limit)
            throws MissingStatisticsException {
        List<SourceSlice> near =
                sources.stream()
                        .filter(one -> range.isConnected(SourceTimes.boundsOf(one)))
                        .toList();
        List<SourceSlice> partly =
                near.stream().filter(one -> !range.encloses(SourceTimes.boundsOf(one))).toList();
        double most = near.stream().mapToDouble(size).sum();
        boolean areTimesDecisive =
                most > limit && most - partly.stream().mapToDouble(size).sum() <= limit;
        SourceTimes known = areTimesDecisive ? timesOf(partly) : times;
        double sum = 0;
        for (SourceSlice one : near) {
            sum +=
                    size.applyAsDouble(one)
                            * known.of(one).shareIn(range.lowerEndpoint(), range.upperEndpoint());
        }
        return sum;
    }
}
