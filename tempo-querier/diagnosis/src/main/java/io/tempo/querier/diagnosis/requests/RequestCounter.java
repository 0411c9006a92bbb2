package io.tempo.querier.diagnosis.requests;

import com.google.common.collect.Table;
import com.google.common.collect.TreeBasedTable;

import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.counts.CountHistogram;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountKey.Kind;
import io.tempo.core.counts.CountSpec;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.diagnosis.traces.EstimateMarkedCounts;
import io.tempo.querier.diagnosis.traces.FilteredTraces;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Counts the requests that pass a filter, by their start time and duration. Not thread-safe. */
public final class RequestCounter {
    private final Table<Integer, Integer, double[]> cells = TreeBasedTable.create();
    private boolean lacksRoots;

    private RequestCounter() {}

    /** Counts the requests of a filter in time steps of {@code stepSeconds}. */
    public static RequestReport count(
            DiagnosisSession session, DiagnosisFilter filter, long stepSeconds)
            throws InterruptedException {
        FilteredTraces filteredTraces =
                FilteredTraces.of(session, filter, stepSeconds, Kind.REQUEST, Kind.ERROR)
                        .withoutErrorDetails();
        EstimateMarkedCounts.Requests counts = filteredTraces.marked().requests();
        RequestCounter requests = new RequestCounter();
        counts.strata().forEach(requests::add);
        return requests.report(filteredTraces, counts);
    }

    private void add(CountKey key, CountHistogram histogram) {
        double weight = key.adjustedCount();
        lacksRoots |= (key.variant() & CountKey.ROOTLESS) != 0;
        histogram
                .cells()
                .forEach((step, bin, more) -> {
                    double[] cell = cells.row((int) step).computeIfAbsent(bin, _ -> new double[2]);
                    cell[0] += weight * (double) more;
                    cell[1] += key.outcome() == TraceOutcome.FAILED ? weight * (double) more : 0;
                });
    }

    private RequestReport report(
            FilteredTraces filteredTraces, EstimateMarkedCounts.Requests counted)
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
        CountSpec spec = filteredTraces.spec();
        return new RequestReport(
                counted.total().rounded(),
                counted.failed().rounded(),
                counted.withErrors().rounded(),
                lacksRoots,
                List.copyOf(estimated.keySet()),
                1000 * spec.startSecond(),
                1000 * spec.stepSeconds(),
                shown,
                filteredTraces.warnings());
    }
}
