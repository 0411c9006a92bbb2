package io.tempo.querier.diagnosis;

import com.google.common.collect.Maps;
import com.google.common.collect.Table;
import com.google.common.collect.TreeBasedTable;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.cause.Outcome;
import io.tempo.core.census.CensusCells;
import io.tempo.core.census.CensusPlan;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.census.StratumMember;
import io.tempo.core.census.Tally;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.tempopb.TraceRequest;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Counts the requests of a selection by their start and duration. Not thread-safe. */
public final class Requests {

    private static final int DOUBTFUL_MEMBERS = 10;

    private final Population population;
    private final Table<Integer, Integer, double[]> cells = TreeBasedTable.create();
    private Count total = Count.NONE;
    private boolean lacksRoots;

    private Requests(Population population) {
        this.population = population;
    }

    /** Counts in steps of a length. */
    public static RequestReport count(TraceSource source, Selection selection, long stepSeconds)
            throws InterruptedException {
        Population population =
                Population.of(
                        source, selection, stepSeconds, Kind.REQUEST, Kind.DOUBTFUL, Kind.ERROR);
        Requests requests = new Requests(population);
        if (population.isCounted()) {
            population
                    .census()
                    .of(Kind.REQUEST)
                    .forEach((stratum, tally) -> requests.add(stratum, tally, 1, true));
            requests.addDoubtful();
        } else {
            population.matches().traces().forEach(requests::add);
        }
        return requests.report(new Occurrences(population));
    }

    private void addDoubtful() throws InterruptedException {
        if (population.isScanned()) {
            Maps.filterKeys(population.census().of(Kind.DOUBTFUL), stratum -> !hasRoot(stratum))
                    .forEach((stratum, tally) -> add(stratum, tally, 1, true));
            return;
        }
        Sample sample =
                population.draw(
                        stratum -> stratum.kind() == Kind.DOUBTFUL ? DOUBTFUL_MEMBERS : 0,
                        Sample.Request.of(population.selection(), DetailsHint.ERRORS));

        for (Sample.Drawn all : sample.strata()) {
            Sample.Drawn drawn = sample.settled(all);
            List<StratumMember> tops = new ArrayList<>(drawn.members());
            tops.removeIf(one -> !isRequestOf(drawn.stratum(), sample.found().get(one.trace())));
            if (!tops.isEmpty()) {
                double requests = tops.stream().mapToDouble(drawn::weight).sum();
                double share = requests / (double) drawn.tally().count();
                boolean isExact = tops.size() == drawn.members().size() || drawn.isComplete();
                add(drawn.stratum(), drawn.tally(), share, isExact);
            }
        }
    }

    private static boolean hasRoot(Stratum doubtful) {
        return doubtful.variant() == 1;
    }

    private static boolean isRequestOf(Stratum doubtful, TraceMatch trace) {
        TraceRequest request = trace.details().request();
        return !request.getBackground()
                && request.getName().isEmpty() == hasRoot(doubtful)
                && trace.topService().equals(doubtful.service());
    }

    private void add(Stratum stratum, Tally tally, double share, boolean isExact) {
        double weight = share * stratum.adjustedCount();
        lacksRoots |= stratum.kind() == Kind.DOUBTFUL && !hasRoot(stratum);
        Outcome outcome = stratum.outcome();
        tally.cells().forEach((step, bin, more) -> add(step, bin, outcome, weight * (double) more));
        double requests = weight * (double) tally.count();
        total = total.plus(Count.of(requests, isExact && stratum.adjustedCount() == 1));
    }

    private void add(WeightedTrace one) {
        TraceRequest request = one.details().request();
        CensusPlan plan = population.census().plan();
        long second = Figures.unixMillis(request.getStartTimeUnixNano()) / 1000;
        if (!request.getBackground() && plan.covers(second)) {
            lacksRoots |= !request.getName().isEmpty();
            int bin = CensusCells.binOf(request.getDurationNanos());
            add(plan.stepOf(second), bin, one.outcome(), one.weight());
            total = total.plus(Count.of(one.weight(), one.weight() == 1));
        }
    }

    private void add(long step, int bin, Outcome outcome, double requests) {
        double[] cell = cells.row((int) step).computeIfAbsent(bin, _ -> new double[2]);
        cell[0] += requests;
        cell[1] += outcome == Outcome.FAILED ? requests : 0;
    }

    private RequestReport report(Occurrences errors) {
        Count failed = errors.count(Outcome.FAILED);
        Count withErrors = errors.count(outcome -> outcome != Outcome.BACKGROUND);
        Map<String, Count> figures = new LinkedHashMap<>();
        figures.put("requests", total);
        figures.put("failedRequests", failed);
        figures.put("requestsWithErrors", withErrors);
        figures.put("cells", total);
        // If only some of the traces were searched for errors, the others may have some.
        figures.values().removeIf(one -> !one.isEstimate() && population.weight(Kind.ERROR) <= 1);
        List<RequestReport.Cell> shown = new ArrayList<>();
        for (var cell : cells.cellSet()) {
            long[] counts = Arrays.stream(cell.getValue()).mapToLong(Math::round).toArray();
            shown.add(
                    new RequestReport.Cell(
                            cell.getRowKey(), cell.getColumnKey(), counts[0], counts[1]));
        }
        shown.removeIf(cell -> cell.requests() <= 0);
        CensusPlan plan = population.census().plan();
        return new RequestReport(
                total.rounded(),
                failed.rounded(),
                withErrors.rounded(),
                lacksRoots,
                List.copyOf(figures.keySet()),
                1000 * plan.startSecond(),
                1000 * plan.stepSeconds(),
                shown,
                population.warnings());
    }
}
