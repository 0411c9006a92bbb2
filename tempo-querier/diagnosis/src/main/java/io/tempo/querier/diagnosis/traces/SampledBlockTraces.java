package io.tempo.querier.diagnosis.traces;

import com.google.common.collect.Sets;

import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountKey.Kind;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.counts.SampleExtrapolation;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.facts.ReportNumbers;
import io.tempo.querier.facts.SumStoredCounts;
import io.tempo.querier.facts.plan.BlockSample;
import io.tempo.querier.facts.plan.ReadBudget;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The traces of a long range, of which only a sample of the blocks is read. Without a filter, the
 * errors get a larger sample, and are scaled to the counts that indexes have for all blocks. Not
 * thread-safe.
 */
final class SampledBlockTraces extends FilteredTraces {
    private final BlockSample sample;

    /** The sample that the warning describes: that of the errors, once they have their own. */
    private BlockSample largest;

    private Set<CountKey> missingErrors = Set.of();

    SampledBlockTraces(
            DiagnosisSession session, DiagnosisFilter filter, FactReader reader, CountSpec spec) {
        super(session, filter, reader, spec);
        sample = reader.plan().sample().orElseThrow();
        largest = sample;
    }

    @Override
    public FilteredTraces during(long start, long end, Kind... kinds) throws InterruptedException {
        DiagnosisFilter part = filter().during(start, end);
        return of(session(), part, sample.limit(), part.seconds(), kinds);
    }

    @Override
    public FilteredTraces forExamples(DiagnosisFilter time) throws InterruptedException {
        return of(session(), time, ReadBudget.SMALL_SAMPLE, time.seconds());
    }

    @Override
    boolean readsShareOfAllTraces() {
        return false;
    }

    @Override
    public boolean isExact() {
        return false;
    }

    @Override
    FilteredTraces countErrors() throws InterruptedException {
        if (!filter().isEverything()) {
            return super.countErrors();
        }
        // Without details, errors are only compared with the sampled traces.
        FilteredTraces errors = hasErrorDetails() ? withPlanForErrors() : this;
        if (errors instanceof SampledBlockTraces sampled) {
            largest = sampled.sample;
            missingErrors = sampled.calibrateErrors();
        }
        return errors;
    }

    /**
     * Scales the errors to the precomputed counts of all blocks, and returns the errors that no
     * sampled block has.
     */
    private Set<CountKey> calibrateErrors() throws InterruptedException {
        CountSpec ofErrors = spec().of(Kind.ERROR);
        CountTable inSample = new CountTable(ofErrors);
        session()
                .facts()
                .ask(
                        new SumStoredCounts(ofErrors),
                        sample.counted(),
                        (source, result) ->
                                inSample.add(
                                        result.countTable(),
                                        new SampleExtrapolation(
                                                readPlan().weightOf(source.id()), Map.of())));
        CountTable inAll = sums(ofErrors);
        counts().errors().calibrate(inSample, inAll);
        return Set.copyOf(Sets.difference(inAll.tallies().keySet(), inSample.tallies().keySet()));
    }

    @Override
    public boolean missesAny(Predicate<CountKey> errors) throws InterruptedException {
        ofErrors();
        return missingErrors.stream().anyMatch(errors);
    }

    @Override
    public CountTable sums(CountSpec of) throws InterruptedException {
        return session().storedSums().summedCounts(of);
    }

    @Override
    List<String> coverageWarnings() {
        String read =
                largest.warning(
                        filter().isEverything()
                                ? ", and from precomputed counts, which do not join split traces"
                                : "");
        if (missingErrors.isEmpty() || !hasErrorDetails()) {
            return List.of(read);
        }
        return List.of(
                read,
                "No sampled block has %s, which the list leaves out. Choose a shorter time to see all."
                        .formatted(ReportNumbers.count(missingErrors.size(), "rare error")));
    }

    @Override
    boolean checksRepeats() {
        return false;
    }
}
