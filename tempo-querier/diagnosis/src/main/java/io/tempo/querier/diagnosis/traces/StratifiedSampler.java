package io.tempo.querier.diagnosis.traces;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.facts.PackedColumns;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.split.SourceId;
import io.tempo.querier.diagnosis.WeightedTrace;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.SampleCallTrees;
import io.tempo.querier.facts.SamplingRates;
import io.tempo.querier.facts.SelectSplitTraces;
import io.tempo.querier.facts.StratumSizes;
import io.tempo.querier.facts.join.JoinedTrace;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.scan.CallTreeBuilder;
import io.tempo.querier.facts.scan.CountedTrace;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.SelectedTraces;
import io.tempo.querier.job.SourceSlice;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * Draws a stratified sample of some {@link FilteredTraces}, with their call trees. Each trace
 * belongs to one stratum: that of its first error, or else that of its root operation. Small strata
 * are sampled at a higher rate, so that rare errors appear. If 30 of a stratum's 600 traces are
 * drawn, each gets the weight 20. Not thread-safe.
 */
public final class StratifiedSampler {
    /**
     * The fewest draws to expect from a group of traces for their weight to be computed from the
     * actual draws: if 30 of 600 traces were drawn, each stands for 20. With fewer, the number
     * drawn varies too much by chance, and each trace gets the weight 1 / sampling rate instead.
     */
    private static final int RELIABLE_TRACES = 8;

    /** The memory for a span of the sample: its row, and its call in a tree. */
    private static final int SPAN_BYTES = 300;

    private final FilteredTraces filteredTraces;
    private final SelectedTraces selectedTraces;
    private final JoinedSplitTraces joined;
    private final Map<Long, Double> counts;
    private final SamplingRates rates;
    private final SelectSplitTraces.Sampled sampled;

    /** Draws the traces with errors if they are read apart from the others; otherwise null. */
    private StratifiedSampler ofErrors;

    /** A sampled trace, with its spans from each block and the keys of these blocks. */
    private record Drawn(
            TraceId id, List<CallTreeBuilder.Fragment> fragments, Set<SourceId> sources) {}

    /**
     * Computes the sampling rates for some traces.
     *
     * @param favoured the {@linkplain StratumSizes#stratumOf ids} of errors that get {@link
     *     ReadBudget#TRACES_PER_ERROR} traces, however many other errors there are
     */
    public StratifiedSampler(FilteredTraces filteredTraces, Set<Long> favoured)
            throws InterruptedException {
        this(
                filteredTraces,
                filteredTraces.strata(),
                favoured,
                stratum -> !filteredTraces.isLimited() || !StratumSizes.hasErrors(stratum));
        if (filteredTraces.isLimited()) {
            ofErrors =
                    new StratifiedSampler(
                            filteredTraces.withAllErrors(),
                            filteredTraces.strata(),
                            favoured,
                            StratumSizes::hasErrors);
        }
    }

    private StratifiedSampler(
            FilteredTraces filteredTraces,
            StratumSizes strata,
            Set<Long> favoured,
            LongPredicate isDrawn)
            throws InterruptedException {
        this.filteredTraces = filteredTraces;
        this.counts = strata.byStratum();
        this.selectedTraces = filteredTraces.selectedTraces();
        this.rates = ratesFor(strata, favoured, isDrawn);
        FactReader reader = filteredTraces.reader();
        JoinedSplitTraces known = reader.joined();
        this.sampled =
                new SelectSplitTraces.Sampled(
                        rates, filteredTraces.spec(), known.listing().orphans().haveRandomIds());
        this.joined = known.with(reader, selectedTraces, sampled, Integer.MAX_VALUE);
    }

    private SamplingRates ratesFor(StratumSizes all, Set<Long> favoured, LongPredicate isDrawn) {
        double traces = Math.max(1, all.traces());
        long spans =
                Math.min(
                        ReadBudget.MAX_SAMPLED_SPANS,
                        filteredTraces.session().sampleBudget() / SPAN_BYTES);
        double fitting =
                Math.max(
                        ReadBudget.MIN_SAMPLED_TRACES,
                        (double) spans * traces / Math.max(1, all.spans()));
        double scale =
                Math.min(
                                1,
                                fitting
                                        / Math.min(
                                                traces,
                                                ReadBudget.UNIFORM_TRACES
                                                        + 2 * ReadBudget.FURTHER_TRACES))
                        / selectedTraces.window().share();
        double base = Math.min(ReadBudget.UNIFORM_TRACES, traces) * scale / traces;
        Map<Long, Double> byStratum =
                new HashMap<>(
                        Map.of(SamplingRates.OTHER_ROOTS, base, SamplingRates.OTHER_ERRORS, base));
        for (boolean withErrors : List.of(true, false)) {
            List<Long> strata =
                    counts.keySet().stream()
                            .filter(one -> StratumSizes.hasErrors(one) == withErrors)
                            .sorted(
                                    Comparator.comparingDouble((Long one) -> -counts.get(one))
                                            .thenComparing(one -> one))
                            .toList();
            // Among thousands of errors, a few more traces for some would confirm nothing.
            // Those whose counts have changed are favoured below.
            if (withErrors && strata.size() > ReadBudget.FURTHER_TRACES) {
                continue;
            }
            int most = withErrors ? ReadBudget.TRACES_PER_ERROR : ReadBudget.TRACES_PER_ROOT;
            int each =
                    Math.clamp(
                            ReadBudget.FURTHER_TRACES / Math.max(1, strata.size()),
                            ReadBudget.MIN_STRATUM_TRACES,
                            most);
            strata.stream()
                    .limit(ReadBudget.FURTHER_TRACES / ReadBudget.MIN_STRATUM_TRACES)
                    .forEach(one ->
                            byStratum.put(one, Math.max(base, each * scale / counts.get(one))));
        }
        favoured.stream()
                .filter(counts::containsKey)
                .forEach(one ->
                        byStratum.put(
                                one,
                                Math.max(
                                        base,
                                        ReadBudget.TRACES_PER_ERROR * scale / counts.get(one))));
        byStratum.replaceAll((stratum, rate) -> isDrawn.test(stratum) ? Math.min(1, rate) : 0);
        return new SamplingRates(byStratum);
    }

    /** Draws the sample, and returns its traces in a pseudo-random order. */
    public List<WeightedTrace> draw() throws InterruptedException {
        Map<Long, Drawn> drawn = new HashMap<>();
        long[] bytes = {0};
        HashIndex split = drawSplit();
        filteredTraces
                .reader()
                .ask(
                        new SampleCallTrees(
                                new SelectedTraces(
                                        selectedTraces.window(),
                                        selectedTraces.filter(),
                                        selectedTraces.split(),
                                        new HashIndex(0),
                                        1),
                                rates,
                                split),
                        split.size() > 0,
                        (source, answer) -> {
                            add(source, answer, drawn);
                            filteredTraces.session().hold(bytes[0] += answer.memoryBytes());
                        });
        // Blocks that were read only for split traces have returned whole ones too.
        drawn.entrySet().removeIf(one -> blockWeightOf(one.getKey(), one.getValue()) == 0);
        Map<Long, CountedTrace> traces =
                Maps.toMap(
                        drawn.keySet(),
                        key ->
                                joined.find(key) < 0
                                        ? drawn.get(key).fragments.getFirst().asWhole()
                                        : joined.get(joined.find(key)));
        Map<Long, Double> weights = weightsOf(traces);
        List<WeightedTrace> sample = new ArrayList<>();
        traces.forEach((key, trace) -> {
            Drawn one = drawn.get(key);
            TraceMatch match = CallTreeBuilder.of(one.id, trace, one.fragments);
            double weight =
                    weights.get(key) * match.details().adjustedCount() * blockWeightOf(key, one);
            sample.add(new WeightedTrace(match, weight, key, List.copyOf(one.sources)));
            filteredTraces.session().hold(bytes[0] += match.memoryBytes());
        });
        if (ofErrors != null) {
            sample.addAll(ofErrors.draw());
        }
        sample.sort(Comparator.comparingDouble(one -> TraceOrder.shareUpTo(one.id())));
        return sample;
    }

    private double blockWeightOf(long key, Drawn trace) {
        return joined.find(key) < 0
                ? filteredTraces.readPlan().weightOf(trace.sources.iterator().next())
                : filteredTraces.readPlan().weightOf(joined.get(joined.find(key)));
    }

    private HashIndex drawSplit() {
        HashIndex keys = new HashIndex(0);
        for (int number = 0; number < joined.size(); number++) {
            if (joined.overlaps(number, filteredTraces.filter())
                    && selectedTraces.selects(joined.key(number))) {
                JoinedTrace trace = joined.get(number);
                if (filteredTraces.readPlan().weightOf(trace) > 0
                        && sampled.test(joined.key(number), trace, selectedTraces.window())) {
                    keys.add(joined.key(number));
                }
            }
        }
        return keys;
    }

    private static void add(SourceSlice source, FactResult answer, Map<Long, Drawn> drawn) {
        TraceFacts facts = answer.fragments();
        PackedColumns ids = answer.list();
        long salt = FactSource.saltOf(source.tenant());
        for (int row = 0, span = 0; row < facts.size(); span += facts.spanCount(row++)) {
            TraceId id =
                    new TraceId(
                            ids.get(SampleCallTrees.ID_HIGH, row),
                            ids.get(SampleCallTrees.ID_LOW, row));
            Drawn trace =
                    drawn.computeIfAbsent(
                            facts.hash(row) + salt,
                            _ -> new Drawn(id, new ArrayList<>(), new HashSet<>()));
            trace.fragments.add(new CallTreeBuilder.Fragment(facts, row, answer.spans(), span));
            trace.sources.add(source.id());
        }
    }

    /**
     * Returns how many stored traces each sampled trace represents, by the hash of its id and
     * tenant.
     */
    private Map<Long, Double> weightsOf(Map<Long, CountedTrace> traces) {
        Map<Long, Double> stored = new HashMap<>();
        counts.forEach(
                (stratum, count) -> stored.merge(rates.drawnAs(stratum), count, Double::sum));
        Map<Long, Long> strata =
                Maps.transformValues(
                        traces, one -> rates.drawnAs(StratumSizes.stratumOf(one, one.errors())));
        Multiset<Long> drawn = HashMultiset.create(strata.values());
        return Maps.transformValues(
                strata,
                stratum -> {
                    double rate = rates.byStratum().get(stratum) * selectedTraces.window().share();
                    double count = stored.getOrDefault(stratum, 0.0);
                    return rate * count < RELIABLE_TRACES ? 1 / rate : count / drawn.count(stratum);
                });
    }
}
