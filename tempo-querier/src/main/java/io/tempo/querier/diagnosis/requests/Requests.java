package io.tempo.querier.diagnosis.requests;

import com.google.common.collect.Maps;
import com.google.common.collect.Table;
import com.google.common.collect.TreeBasedTable;

import io.tempo.core.cause.Outcome;
import io.tempo.core.counts.CountPlan;
import io.tempo.core.counts.Stratum;
import io.tempo.core.counts.Stratum.Kind;
import io.tempo.core.counts.Tally;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.count.Count;
import io.tempo.querier.diagnosis.population.DiagnosisSession;
import io.tempo.querier.diagnosis.population.Population;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Counts the requests of a selection by their start and duration. Not thread-safe. */
public final class Requests {
    private final Table<Integer, Integer, double[]> cells = TreeBasedTable.create();
    private final Map<Outcome, Count> byOutcome = new EnumMap<>(Outcome.class);
    private boolean lacksRoots;
    private boolean hasUnsureCells;

    private Requests() {}

    /** Counts the requests of a selection in time steps of {@code stepSeconds}. */
    public static RequestReport count(
            DiagnosisSession session, Selection selection, long stepSeconds)
            throws InterruptedException {
        Population population =
                Population.of(session, selection, stepSeconds, Kind.REQUEST, Kind.ERROR);
        Map<Stratum, Tally> strata = new HashMap<>(population.countTable().of(Kind.REQUEST));
        Requests requests = new Requests();
        if (!population.isExact() && selection.isEverything()) {
            // Blocks store counts of their root spans, so only the requests without a root are
            // estimated from the sample.
            strata.keySet().removeIf(stratum -> (stratum.variant() & Stratum.ROOTLESS) == 0);
            strata.putAll(population.sums(population.plan().of(Kind.REQUEST)).tallies());
        }
        boolean isScaled = population.range().isSampled() && !selection.isEverything();
        strata.forEach((stratum, tally) -> requests.add(stratum, tally, isScaled));
        return requests.report(population);
    }

    private void add(Stratum stratum, Tally tally, boolean isScaled) {
        double weight = stratum.adjustedCount();
        lacksRoots |= (stratum.variant() & Stratum.ROOTLESS) != 0;
        hasUnsureCells |= (stratum.variant() & Stratum.UNSURE) != 0;
        tally.cells()
                .forEach(
                        (step, bin, more) -> {
                            double[] cell =
                                    cells.row((int) step).computeIfAbsent(bin, _ -> new double[2]);
                            cell[0] += weight * (double) more;
                            cell[1] +=
                                    stratum.outcome() == Outcome.FAILED
                                            ? weight * (double) more
                                            : 0;
                        });
        byOutcome.merge(
                stratum.outcome(),
                Count.of(weight * (double) tally.count(), weight == 1 && !isScaled),
                Count::plus);
    }

    private Count requests(Predicate<Outcome> wanted) {
        return Maps.filterKeys(byOutcome, wanted::test).values().stream()
                .reduce(Count.NONE, Count::plus);
    }

    private RequestReport report(Population population) throws InterruptedException {
        Count total = requests(_ -> true);
        // Of a long range, the counts of requests are better than any sample of errors.
        boolean isSampled = population.range().isSampled();
        Count failed =
                isSampled
                        ? requests(Outcome.FAILED::equals)
                        : population.errors().requests(Outcome.FAILED::equals);
        Count withErrors =
                isSampled
                        ? requests(outcome -> outcome != Outcome.NO_ERRORS)
                        : population.errors().requests(outcome -> outcome != Outcome.BACKGROUND);
        boolean isEstimate =
                total.isEstimate() || !population.isCertain() || population.mayLackRoots();
        boolean mayLackErrors =
                isSampled || (population.mayLackErrors() && !population.isCertain());
        Map<String, Boolean> estimated = new LinkedHashMap<>();
        estimated.put("requests", isEstimate);
        estimated.put("failedRequests", failed.isEstimate() || mayLackErrors);
        estimated.put("requestsWithErrors", withErrors.isEstimate() || mayLackErrors);
        estimated.put("cells", isEstimate || hasUnsureCells);
        estimated.values().removeIf(Boolean.FALSE::equals);
        List<RequestReport.Cell> shown = new ArrayList<>();
        for (var cell : cells.cellSet()) {
            long[] counts = Arrays.stream(cell.getValue()).mapToLong(Math::round).toArray();
            shown.add(
                    new RequestReport.Cell(
                            cell.getRowKey(), cell.getColumnKey(), counts[0], counts[1]));
        }
        CountPlan plan = population.plan();
        return new RequestReport(
                total.rounded(),
                failed.rounded(),
                withErrors.rounded(),
                lacksRoots,
                List.copyOf(estimated.keySet()),
                1000 * plan.startSecond(),
                1000 * plan.stepSeconds(),
                shown,
                population.warnings());
    }
}
