package io.tempo.querier.diagnosis.requests;

import com.google.common.collect.Table;
import com.google.common.collect.TreeBasedTable;

import io.tempo.core.cause.Outcome;
import io.tempo.core.counts.CountPlan;
import io.tempo.core.counts.Stratum;
import io.tempo.core.counts.Stratum.Kind;
import io.tempo.core.counts.Tally;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.population.DiagnosisSession;
import io.tempo.querier.diagnosis.population.MarkedCounts;
import io.tempo.querier.diagnosis.population.Population;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Counts the requests of a selection by their start and duration. Not thread-safe. */
public final class Requests {
    private final Table<Integer, Integer, double[]> cells = TreeBasedTable.create();
    private boolean lacksRoots;

    private Requests() {}

    /** Counts the requests of a selection in time steps of {@code stepSeconds}. */
    public static RequestReport count(
            DiagnosisSession session, Selection selection, long stepSeconds)
            throws InterruptedException {
        Population population =
                Population.of(session, selection, stepSeconds, Kind.REQUEST, Kind.ERROR);
        population.omitErrorDetails();
        MarkedCounts.Requests counts = population.marked().requests();
        Requests requests = new Requests();
        counts.strata().forEach(requests::add);
        return requests.report(population, counts);
    }

    private void add(Stratum stratum, Tally tally) {
        double weight = stratum.adjustedCount();
        lacksRoots |= (stratum.variant() & Stratum.ROOTLESS) != 0;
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
    }

    private RequestReport report(Population population, MarkedCounts.Requests counted)
            throws InterruptedException {
        Map<String, Boolean> estimated = new LinkedHashMap<>();
        estimated.put("requests", counted.total().isEstimate());
        estimated.put("failedRequests", counted.failed().isEstimate());
        estimated.put("requestsWithErrors", counted.withErrors().isEstimate());
        estimated.put("cells", counted.inCells().isEstimate());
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
                counted.total().rounded(),
                counted.failed().rounded(),
                counted.withErrors().rounded(),
                lacksRoots,
                List.copyOf(estimated.keySet()),
                1000 * plan.startSecond(),
                1000 * plan.stepSeconds(),
                shown,
                population.warnings());
    }
}
