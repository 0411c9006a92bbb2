package io.tempo.querier.diagnosis.changes;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;

import io.tempo.core.counts.CountKey.Kind;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.statistics.RankSumStatistic;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.StratumSizes;
import io.tempo.querier.facts.plan.ReadBudget;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The samples of the current traces and of their baseline. Each side is selected by a filter, and a
 * trace that passes both filters counts only as current. So if the baseline's filter also matches
 * the current traces, these are compared with the rest of its matches.
 */
record ComparedSamples(
        DiagnosisSession session,
        SampledRequests now,
        SampledRequests before,
        CallCountComparison counts,
        ComparedErrors errors) {
    /** The kinds of counts that both the current traces and the baseline need. */
    static final List<Kind> KINDS = List.of(Kind.TRACE, Kind.REQUEST, Kind.ERROR);

    /** Draws a sample of the current traces and one of the baseline traces. */
    static ComparedSamples of(FilteredTraces current, FilteredTraces baseline)
            throws InterruptedException {

        Set<Long> changed = changedErrors(current, baseline);
        SampledRequests now = SampledRequests.of(current, changed);
        SampledRequests before = SampledRequests.of(baseline, changed).without(now);
        return new ComparedSamples(
                current.session(),
                now,
                before,
                new CallCountComparison(now, before),
                new ComparedErrors(current, baseline));
    }

    /**
     * Returns the {@linkplain StratumSizes#stratumOf sampling ids} of the errors whose counts
     * differ most, and significantly, between the current traces and the baseline. Both samples
     * must include these errors, since an error that only one sample happened to draw would look
     * like a change.
     */
    private static Set<Long> changedErrors(FilteredTraces current, FilteredTraces baseline)
            throws InterruptedException {
        Map<Long, Double> now = current.strata().byStratum();
        Map<Long, Double> before = baseline.strata().byStratum();
        double exposure =
                Math.max(1, current.strata().traces()) / Math.max(1, baseline.strata().traces());
        Map<Long, Double> scores =
                Maps.toMap(
                        Sets.filter(
                                Sets.union(now.keySet(), before.keySet()), StratumSizes::hasErrors),
                        one ->
                                Math.abs(
                                        RankSumStatistic.growth(
                                                now.getOrDefault(one, 0.0),
                                                before.getOrDefault(one, 0.0),
                                                exposure)));
        return scores.keySet().stream()
                .filter(one -> scores.get(one) >= RankSumStatistic.significant(1))
                .sorted(
                        Comparator.comparingDouble((Long one) -> -scores.get(one))
                                .thenComparing(one -> one))
                .limit(ReadBudget.CHANGED_ERRORS)
                .collect(Collectors.toSet());
    }

    /**
     * Returns whether the current traces are picked out of their time by a filter other than a
     * version. They may then always have differed from the rest, whereas what sets a version apart
     * came with its release, however long ago that was.
     */
    boolean isSelection() {
        String query = current().query();
        String other = baseline().query();
        return !query.equals(other)
                && VersionConditions.in(query).equals(VersionConditions.in(other));
    }

    DiagnosisFilter current() {
        return now.filteredTraces().filter();
    }

    DiagnosisFilter baseline() {
        return before.filteredTraces().filter();
    }
}
