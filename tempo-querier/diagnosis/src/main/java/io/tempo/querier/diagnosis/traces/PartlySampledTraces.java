package io.tempo.querier.diagnosis.traces;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.counts.CountKey.Kind;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.facts.CallCounts;
import io.tempo.querier.facts.StratumSizes;
import io.tempo.querier.facts.plan.FactPlan;
import io.tempo.querier.facts.scan.KeyBloomFilter;
import io.tempo.querier.facts.scan.SelectedTraces;
import io.tempo.querier.plan.JoinStrategy;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The traces of a range that has more than the planner's limit, or than that {@linkplain
 * DiagnosisSession#limitTo of the request}. A share of all traces is read, and every trace with
 * errors in a second plan. The counts combine both, so only their part without errors is estimated.
 * Not thread-safe.
 */
final class PartlySampledTraces extends FilteredTraces {
    /** The plan within the planner's limit alone. */
    private final FactPlan complete;

    private FilteredTraces withAllErrors;
    private CountTable combinedOperations;

    PartlySampledTraces(
            DiagnosisSession session,
            DiagnosisFilter filter,
            FactReader reader,
            CountSpec spec,
            FactPlan complete) {
        super(session, filter, reader, spec);
        this.complete = complete;
    }

    /**
     * Returns the plan of the sample; empty if it is not needed, would save nothing, or would not
     * be fair.
     *
     * @param needsSuccesses false if only errors will be counted, so the sample is never read
     */
    static Optional<FactPlan> plan(
            DiagnosisSession session,
            DiagnosisFilter filter,
            FactPlan complete,
            boolean needsSuccesses)
            throws InterruptedException {
        // A filter is tested in every row group with an error, which the planner's limit must
        // bound.
        if (complete.samplesBlocks() || (!filter.isEverything() && complete.window().share() < 1)) {
            return Optional.empty();
        }
        long most = session.maxTraces();
        FactPlan ofAll = session.decide((planner, _) -> planner.within(most, complete, 1));
        if (ofAll.window().share() == 1
                || (needsSuccesses && !filter.isEverything() && joinFits(session, complete))) {
            return Optional.empty();
        }
        if (!needsSuccesses) {
            return Optional.of(ofAll);
        }
        double selected = filter.isEverything() ? 1 : selectedShare(session, filter, ofAll);
        FactPlan limited = session.decide((planner, _) -> planner.within(most, complete, selected));
        return limited.window().share() < 1 && TraceIdRandomnessCheck.areIn(limited, session)
                ? Optional.of(limited)
                : Optional.empty();
    }

    /** Returns whether all split traces of a plan can be joined within the memory. */
    private static boolean joinFits(DiagnosisSession session, FactPlan plan)
            throws InterruptedException {
        return session.releasing(() -> session.readerOf(plan).listing().window().share() == 1);
    }

    /** Estimates from a sample, without a join, which fraction of all traces passes a filter. */
    private static double selectedShare(
            DiagnosisSession session, DiagnosisFilter filter, FactPlan sample)
            throws InterruptedException {
        SelectedTraces selected =
                new SelectedTraces(
                        sample.window(), filter.query(), KeyBloomFilter.NONE, new HashIndex(0), 1);
        double matches =
                new FactReader(session, sample)
                        .countUnsplit(selected, filter.countSpec(filter.seconds()));
        return Math.min(1, matches / Math.max(1, session.tracesIn(filter)));
    }

    @Override
    FilteredTraces withFilter(DiagnosisFilter other) {
        return new PartlySampledTraces(session(), other, reader(), spec(), complete);
    }

    @Override
    boolean isLimited() {
        return true;
    }

    @Override
    public FilteredTraces unlimited() throws InterruptedException {
        return readBy((_, _) -> complete, spec());
    }

    @Override
    FilteredTraces withAllErrors() throws InterruptedException {
        if (withAllErrors == null) {
            FilteredTraces failing = readBy((planner, _) -> planner.failures(complete), spec());
            // In an outage they may be too many for the frontend, and are most of the work anyway.
            boolean fits = failing.reader().listing().window().share() == 1;
            withAllErrors = fits ? failing : unlimited();
        }
        return withAllErrors;
    }

    @Override
    public FilteredTraces during(long start, long end, Kind... kinds) throws InterruptedException {
        DiagnosisFilter part = filter().during(start, end);
        return of(session(), part, part.seconds(), kinds);
    }

    @Override
    public String metricsHints(String hints) {
        return hints + ", extrapolate=true";
    }

    @Override
    SelectedTraces undecided() throws InterruptedException {
        SelectedTraces sample = super.undecided();
        session().noteSample(sample.window().share());
        return sample;
    }

    @Override
    public boolean isExact() {
        return false;
    }

    @Override
    public CountTable countTable() throws InterruptedException {
        return super.countTable().withErrorsOf(withAllErrors().countTable());
    }

    @Override
    public StratumSizes strata() throws InterruptedException {
        return super.strata().withErrorsOf(withAllErrors().strata());
    }

    @Override
    FilteredTraces countErrors() throws InterruptedException {
        return withAllErrors().ofErrors();
    }

    @Override
    public CountTable operations() throws InterruptedException {
        if (filter().isEverything()) {
            return super.operations();
        }
        if (combinedOperations == null) {
            combinedOperations = super.operations().withErrorsOf(withAllErrors().operations());
        }
        return combinedOperations;
    }

    /** Without a filter, the counts are those that blocks have stored; see {@link StoredCalls}. */
    @Override
    public CallCounts calls() throws InterruptedException {
        FactPlan plan = readPlan();
        session().noteSample(plan.window().share());
        Optional<CallCounts> stored = Optional.empty();
        if (filter().isEverything() && withAllErrors().readPlan().window().skipsSuccesses()) {
            FactReader sample =
                    session()
                            .readerOf(
                                    new FactPlan(
                                            plan.window(),
                                            plan.sources(),
                                            plan.coverage(),
                                            JoinStrategy.Simple.IN_FRONTEND));
            stored =
                    new StoredCalls(withAllErrors())
                            .count(
                                    new FilteredTraces(session(), filter(), sample, spec()),
                                    () -> joinFits(session(), complete));
        }
        return stored.isPresent() ? stored.get() : unlimited().calls();
    }

    /** A sample that the request has asked for needs no warning, since a field gives its share. */
    @Override
    List<String> coverageWarnings() throws InterruptedException {
        List<String> ofErrors = withAllErrors == null ? List.of() : withAllErrors.warnings();
        boolean isUnasked = readPlan().equals(complete) && session().sampledShare() < 1;
        return Stream.concat(
                        complete.coverage().warning().filter(_ -> isUnasked).stream(),
                        ofErrors.stream())
                .distinct()
                .toList();
    }

    /** The errors of the sample are not reported. */
    @Override
    boolean mergesRareErrors() {
        return false;
    }

    @Override
    boolean checksRepeats() {
        return isCounted();
    }
}
