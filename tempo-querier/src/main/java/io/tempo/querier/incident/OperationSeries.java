package io.tempo.querier.incident;

import com.google.common.collect.Maps;

import io.tempo.core.census.Census;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.census.Tally;
import io.tempo.core.names.Services;
import io.tempo.querier.diagnosis.ErrorReport;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The calls of each operation in each step of a census, and the periods that stand out in them. */
final class OperationSeries {

    private static final double MORE_ERRORS = 2;
    private static final double MORE_CALLS = 1.5;

    /** Low, since a third of the calls that take ten times as long only double the mean. */
    private static final double SLOWER = 1.3;

    private final int steps;
    private final Map<Key, Calls> operations = new LinkedHashMap<>();
    private final Map<String, double[]> entries = new HashMap<>();
    private final double[] traces;

    /** An operation, by the full name of its service. */
    record Key(String service, String operation, boolean isEntry) {}

    /**
     * The stored spans of an operation.
     *
     * @param weighted with those that sampling has dropped
     */
    record Calls(double[] counts, double[] logDurations, double[] weighted) {
        /** The geometric mean of their durations. */
        double seconds() {
            return Math.pow(2, Arrays.stream(logDurations).sum() / Arrays.stream(counts).sum())
                    / 1e6;
        }
    }

    OperationSeries(Census census) {
        steps = (int) census.plan().steps();
        traces = census.tallies().getOrDefault(Stratum.TRACES, new Tally()).bySteps(steps);
        census.tallies()
                .forEach(
                        (stratum, tally) -> {
                            if (stratum.kind() == Kind.ENTRY || stratum.kind() == Kind.INNER) {
                                Calls calls =
                                        operations.computeIfAbsent(
                                                new Key(
                                                        stratum.service(),
                                                        stratum.operation(),
                                                        stratum.kind() == Kind.ENTRY),
                                                _ ->
                                                        new Calls(
                                                                new double[steps],
                                                                new double[steps],
                                                                new double[steps]));
                                double[] counts = tally.bySteps(steps);
                                add(calls.counts, counts, 1);
                                add(calls.logDurations, tally.logDurationsBySteps(steps), 1);
                                add(calls.weighted, counts, stratum.adjustedCount());
                                add(
                                        entries.computeIfAbsent(
                                                stratum.service(), _ -> new double[steps]),
                                        counts,
                                        stratum.kind() == Kind.ENTRY ? 1 : 0);
                            }
                        });
    }

    private static void add(double[] sums, double[] more, double factor) {
        Arrays.setAll(sums, step -> sums[step] + factor * more[step]);
    }

    /**
     * The periods in which an operation took longer, or was called more often by its own service.
     */
    List<Suspect> delays() {
        List<Suspect> suspects = new ArrayList<>();
        operations.forEach(
                (key, calls) ->
                        Stream.concat(
                                        PeriodSearch.ofDurations(
                                                calls.logDurations, calls.counts, SLOWER)
                                                .stream(),
                                        key.isEntry
                                                ? Stream.empty()
                                                : PeriodSearch.ofEvents(
                                                        calls.counts,
                                                        entries.get(key.service),
                                                        MORE_CALLS)
                                                        .stream())
                                .forEach(
                                        period ->
                                                suspects.add(
                                                        new Suspect(
                                                                key.service,
                                                                key.operation,
                                                                Optional.empty(),
                                                                period,
                                                                requestsOf(key, calls)))));
        return suspects;
    }

    /**
     * The requests that reached an operation. Of an inner one this is an upper bound: a request may
     * call it several times, or not at all.
     */
    private double[] requestsOf(Key key, Calls calls) {
        if (key.isEntry) {
            return calls.weighted;
        }
        double[] served = entries.get(key.service);
        double[] requests = new double[steps];
        Arrays.setAll(requests, step -> Math.min(calls.weighted[step], served[step]));
        return requests;
    }

    /** The periods in which a group had more errors, for each call of its operation. */
    List<Suspect> errors(ErrorReport.Group group) {
        double[] counts = countsOf(group);
        return PeriodSearch.ofEvents(
                        counts,
                        callsOf(group.service(), group.operation())
                                .map(Calls::weighted)
                                .orElse(traces),
                        MORE_ERRORS)
                .stream()
                .map(
                        period ->
                                new Suspect(
                                        group.service(),
                                        group.operation(),
                                        Optional.of(group),
                                        period.withOutliers(counts),
                                        counts))
                .toList();
    }

    static double[] countsOf(ErrorReport.Group group) {
        return group.counts().stream().mapToDouble(Long::doubleValue).toArray();
    }

    /** By the short or the full name of the service; empty if they were not counted. */
    Optional<Calls> callsOf(String service, String operation) {
        return operations.entrySet().stream()
                .filter(
                        one ->
                                one.getKey().operation.equals(operation)
                                        && (one.getKey().service.equals(service)
                                                || Services.nameIn(one.getKey().service)
                                                        .equals(service)))
                .map(Map.Entry::getValue)
                .max(Comparator.comparingDouble(calls -> Arrays.stream(calls.weighted).sum()));
    }

    /** The requests of each entry operation, with those that sampling has dropped. */
    Map<Key, double[]> requests() {
        return Maps.transformValues(Maps.filterKeys(operations, Key::isEntry), Calls::weighted);
    }

    /** The names of services in answers. */
    UnaryOperator<String> shownServices() {
        return Services.shortener(entries.keySet());
    }
}
