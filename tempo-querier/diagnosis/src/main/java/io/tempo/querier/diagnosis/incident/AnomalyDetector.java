package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Maps;
import com.google.common.collect.Multimaps;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.AnomalyPeriod;
import io.tempo.querier.diagnosis.incident.series.BadRequestRate;
import io.tempo.querier.diagnosis.incident.series.Baseline;
import io.tempo.querier.diagnosis.incident.series.CallGraph;
import io.tempo.querier.diagnosis.incident.series.DelaySignal;
import io.tempo.querier.diagnosis.incident.series.ErrorSignal;
import io.tempo.querier.diagnosis.incident.series.RequestSums;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.Signal;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;
import io.tempo.querier.diagnosis.statistics.ErrorFrequencies;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the times in which routes had far more errors or slow requests than in the hour before, and
 * decides which of them do enough harm to be incidents.
 */
final class AnomalyDetector {

    /** An incident needs at least this many stored requests that failed or were slow. */
    private static final int LEAST_REQUESTS = 5;

    /**
     * Fewer than {@link #LEAST_REQUESTS} failures are enough if they took this long together, as a
     * single long job may.
     */
    private static final double LONG_MILLIS = 300_000;

    /**
     * Failures are an incident if they are at least this share of the requests, or at least {@link
     * #MANY_FAILURES} in number.
     */
    private static final double FAILED_SHARE = 0.005;

    private static final int MANY_FAILURES = 100;

    /**
     * An error is treated as one that fails requests, rather than as a handled one, if it fails at
     * least this share of the requests that have it.
     */
    private static final double FAILING_SHARE = 0.2;

    /**
     * Errors that do not fail requests, such as handled ones, are an incident only if they hit at
     * least this many requests, and at least {@link #OTHER_ERROR_SHARE} of all.
     */
    private static final int LEAST_OTHER_ERRORS = 20;

    private static final double OTHER_ERROR_SHARE = 0.05;

    /**
     * To be an incident, a slowdown must show in at least this many time steps, or else cost ten
     * minutes of waiting. Stalls of a few seconds are common.
     */
    private static final int LEAST_SLOW_STEPS = 4;

    /**
     * To be an incident, a slowdown must add this share to the total request time of its routes, or
     * else add {@link #HANG_MILLIS} to each slow request.
     */
    private static final double ADDED_SHARE = 0.25;

    private static final double HANG_MILLIS = 5000;

    /**
     * To be an incident, a slowdown must add this much waiting time in total, or else slow down at
     * least half of the requests and at least {@link #LEAST_PREVAILING}.
     */
    private static final double LEAST_ADDED_MILLIS = 5000;

    private static final int LEAST_PREVAILING = 30;

    /**
     * Slowdowns are searched for with several thresholds for "slow", so one slowdown can be found
     * several times. It is dropped as a duplicate if those already found at the same time explain
     * this share of its added waiting time.
     */
    private static final double MOST = 0.8;

    /**
     * A slowdown is looked for in each route, and also in all routes together if there are at most
     * this many, since that needs all their time series in memory at once.
     */
    private static final int MAX_POOLED = 500;

    private final SeriesSet series;

    private final List<Anomaly> found = new ArrayList<>();

    /** The outages, by the route of their subject. */
    private final ListMultimap<String, ErrorAnomaly> outages = ArrayListMultimap.create();

    private AnomalyDetector(SeriesSet series) {
        this.series = series;
    }

    /** Finds the anomalies, but looks for no slowdowns in the {@code skipped} series. */
    static List<Anomaly> in(SeriesSet series, Set<RouteSeriesKey> skipped)
            throws InterruptedException {
        AnomalyDetector anomalies = new AnomalyDetector(series);
        for (String service : series.services()) {
            anomalies.addErrors(service, false);
            anomalies.addErrors(service, true);
        }
        for (var group : series.ofAllRoutes().entrySet()) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            if (group.getKey().kind().hasBuckets()) {
                anomalies.addDelays(
                        group.getKey(),
                        group.getValue().stream()
                                .filter(key -> !skipped.contains(key) && !series.isStream(key))
                                .toList());
            }
        }
        return anomalies.found;
    }

    /** Finds the anomalies in the sum of some errors of a service, in each route and in all. */
    static List<Anomaly> inSum(
            SeriesSet series, RouteSeriesKey subject, List<RouteSeriesKey> errors) {
        AnomalyDetector anomalies = new AnomalyDetector(series);
        anomalies.addErrorsInRoutes(subject, errors);
        return anomalies.found;
    }

    /**
     * Finds the times in which a service had unusually many errors. Occurrences of an error that
     * failed their request and ones that were handled are counted together. The two cannot be told
     * apart reliably, because the caller's span that shows the handling may be in another block.
     */
    private void addErrors(String service, boolean ofProbes) {
        List<RouteSeriesKey> errors =
                series.keysOf(service, key -> key.kind().isError() && key.isProbe() == ofProbes);
        List<RouteSeriesKey> failures = new ArrayList<>();
        Multimaps.asMap(
                        Multimaps.index(
                                errors, key -> key.ofAllRoutes().as(RouteSeriesKey.Kind.FAILURES)))
                .forEach((subject, keys) -> {
                    addErrorsInRoutes(subject, keys);
                    if (keys.stream().allMatch(key -> key.kind() == RouteSeriesKey.Kind.FAILURES)) {
                        failures.addAll(keys);
                    }
                });
        // Also examine all failures together. Messages that differ in one word form many groups,
        // each of which may be too rare to stand out.
        if (failures.stream().map(RouteSeriesKey::ofAllRoutes).distinct().count() > 1) {
            addErrorsInRoutes(
                    RouteSeriesKey.of(service, "", RouteSeriesKey.Kind.FAILURES).ofProbes(ofProbes),
                    failures);
        }
        if (!ofProbes) {
            addStreaks(errors);
        }
        series.forgetRoutes();
    }

    /**
     * Adds the {@link FailureStreaks} of a service's rare routes. A streak replaces what was found
     * of it without a baseline, or only up to a pause between two runs.
     */
    private void addStreaks(List<RouteSeriesKey> errors) {
        List<RouteSeriesKey> failures =
                errors.stream()
                        .filter(key -> key.kind() == RouteSeriesKey.Kind.FAILURES)
                        .filter(key -> !key.route().isEmpty())
                        .toList();
        for (List<RouteSeriesKey> keys :
                Multimaps.asMap(Multimaps.index(failures, RouteSeriesKey::route)).values()) {
            for (ErrorAnomaly streak : FailureStreaks.in(series, keys)) {
                List<ErrorAnomaly> known =
                        found.stream()
                                .filter(ErrorAnomaly.class::isInstance)
                                .map(ErrorAnomaly.class::cast)
                                .filter(one -> one.from() < streak.to() && streak.from() < one.to())
                                .filter(one -> keys.stream().anyMatch(one.buckets()::containsKey))
                                .toList();
                if (known.stream().noneMatch(one -> explains(one, streak))) {
                    List<ErrorAnomaly> parts =
                            known.stream()
                                    .filter(one -> keys.containsAll(one.keys()))
                                    .filter(one -> streak.period().contains(one.period()))
                                    .toList();
                    found.removeAll(parts);
                    found.add(streak);
                    if (parts.stream().anyMatch(one -> one.subject().route().isEmpty())) {
                        found.add(streak.ofAllRoutes());
                    }
                }
            }
        }
    }

    private static boolean explains(ErrorAnomaly known, ErrorAnomaly streak) {
        return known.isHarmful() && known.hasBaseline() && known.to() >= streak.to();
    }

    private void addErrorsInRoutes(RouteSeriesKey subject, List<RouteSeriesKey> keys) {
        byRoute(keys)
                .forEach((route, some) -> {
                    if (!route.isEmpty()) {
                        addErrorsOf(subject.in(route), some);
                    }
                });
        addErrorsOf(subject, keys);
    }

    /**
     * Groups series by route. Those of a GraphQL operation are also in the route that serves it.
     */
    private Map<String, List<RouteSeriesKey>> byRoute(List<RouteSeriesKey> keys) {
        Map<String, List<RouteSeriesKey>> routes = new LinkedHashMap<>();
        for (RouteSeriesKey key : keys) {
            routes.computeIfAbsent(key.route(), _ -> new ArrayList<>()).add(key);
            String endpoint = series.endpointOf(key);
            if (!endpoint.equals(key.route())) {
                routes.computeIfAbsent(endpoint, _ -> new ArrayList<>()).add(key);
            }
        }
        return routes;
    }

    private void addErrorsOf(RouteSeriesKey subject, List<RouteSeriesKey> keys) {
        for (ChangePointSearch.Run run : runsOf(subject, keys)) {
            if (Anomaly.Scope.of(subject) != Anomaly.Scope.SINGLE
                    && ChangePointSearch.isKnown(run.usual())) {
                addIncreased(subject, keys, run);
            } else {
                add(subject, keys, run);
            }
        }
    }

    /**
     * Searches a sum again with only the errors that have increased, since the others would blur
     * its times and be blamed for it. A single error has an anomaly of its own.
     */
    private void addIncreased(
            RouteSeriesKey subject, List<RouteSeriesKey> keys, ChangePointSearch.Run run) {
        if (keys.size() == 1) {
            return;
        }
        Map<String, ErrorFrequencies> errors =
                Maps.transformValues(
                        Multimaps.asMap(Multimaps.index(keys, RouteSeriesKey::error)),
                        own ->
                                signalOf(subject, own)
                                        .occurrences(run.usual().end(), periodOf(run)));
        Set<String> increased = ErrorFrequencies.increased(new LinkedHashMap<>(errors));
        if (increased.size() > 1) {
            List<RouteSeriesKey> own =
                    keys.stream().filter(key -> increased.contains(key.error())).toList();
            runsOf(subject, own).stream()
                    .filter(one -> one.from() < run.to() && run.from() < one.to())
                    .forEach(one -> add(subject, own, one));
        }
    }

    private ErrorSignal signalOf(RouteSeriesKey subject, List<RouteSeriesKey> keys) {
        return new ErrorSignal(keys, series.sum(keys), series.requestsTo(subject));
    }

    private List<ChangePointSearch.Run> runsOf(RouteSeriesKey subject, List<RouteSeriesKey> keys) {
        TimeSeries errors = series.sum(keys);
        RequestSums ever = errors.between(0, series.grid().steps());
        if (ever.stored() < LEAST_REQUESTS && ever.storedMillis() < LONG_MILLIS) {
            return List.of();
        }
        Signal signal = new ErrorSignal(keys, errors, series.requestsTo(subject));
        return ChangePointSearch.in(signal, series.grid(), LONG_MILLIS, List.of());
    }

    private void add(RouteSeriesKey subject, List<RouteSeriesKey> keys, ChangePointSearch.Run run) {
        List<RouteSeriesKey> failing =
                keys.stream().filter(key -> key.kind() == RouteSeriesKey.Kind.FAILURES).toList();
        Baseline failures = Baseline.before(run.usual().end(), signalOf(subject, failing));
        double extra = extraIn(run, run.usual());
        boolean fails = extraIn(run, failures) >= FAILING_SHARE * extra;
        BadRequestRate any = run.inside();
        RequestSums bad = any.bad();
        boolean isHarmful =
                fails
                        ? (bad.stored() >= LEAST_REQUESTS || bad.storedMillis() >= LONG_MILLIS)
                                && (any.value() >= FAILED_SHARE || bad.stored() >= MANY_FAILURES)
                        : bad.stored() >= LEAST_OTHER_ERRORS
                                && any.value() >= OTHER_ERROR_SHARE
                                && ChangePointSearch.isKnown(run.usual());
        // Handled errors help to find and rank failures, but are not counted as failures.
        Baseline usual = fails ? failures : run.usual();
        BadRequestRate inside = BadRequestRate.of(usual.limits(), run.from(), run.to());
        // The anomaly covers its first and last time step only in part, so the steps between them
        // may show its error rate better.
        BadRequestRate inner = BadRequestRate.of(usual.limits(), run.from() + 1, run.to() - 1);
        boolean isClearer =
                inner.bad().stored() >= LEAST_REQUESTS && inner.value() > inside.value();
        ErrorAnomaly anomaly =
                new ErrorAnomaly(
                        subject.error().isEmpty() ? withMainPeer(subject, keys, run) : subject,
                        periodOf(run),
                        usual.limits().buckets(),
                        isHarmful,
                        fails,
                        extra,
                        new BadRequestRate(usual.all(), usual.bad()),
                        isClearer ? inner : inside);
        found.add(anomaly);
        if (fails && isHarmful && any.value() >= Baseline.DISTORTING_SHARE) {
            outages.put(subject.route(), anomaly);
        }
    }

    /** Returns the requests with errors in a run beyond those that a baseline predicts. */
    private static double extraIn(ChangePointSearch.Run run, Baseline usual) {
        BadRequestRate inside = BadRequestRate.of(usual.limits(), run.from(), run.to());
        return inside.bad().requests() - usual.share() * inside.all().requests();
    }

    /**
     * Returns the subject of all failures with the dependency whose calls have most of them, if
     * there is one. So the culprit is the same before and after a single error stands out.
     */
    private RouteSeriesKey withMainPeer(
            RouteSeriesKey subject, List<RouteSeriesKey> keys, ChangePointSearch.Run run) {
        double all = run.inside().bad().stored();
        return Multimaps.asMap(Multimaps.index(keys, RouteSeriesKey::peer)).entrySet().stream()
                .filter(peer -> 2 * series.sum(peer.getValue()).stored(run.from(), run.to()) > all)
                .findFirst()
                .map(peer -> subject.withPeer(peer.getKey()))
                .orElse(subject);
    }

    /** Returns the outages of a series' route, of its service, and of the services it calls. */
    private List<AnomalyPeriod> outagesOf(RouteSeriesKey key) {
        CallGraph.Node own = CallGraph.service(key.service());
        return Stream.of("", key.route(), series.endpointOf(key))
                .distinct()
                .flatMap(route -> outages.get(route).stream())
                .filter(one -> key.isProbe() || !one.subject().isProbe())
                .filter(one ->
                        one.subject().route().isEmpty()
                                ? series.graph()
                                        .leadsTo(own, CallGraph.service(one.subject().service()))
                                : one.subject().service().equals(key.service()))
                .map(Anomaly::period)
                .toList();
    }

    private void addDelays(RouteSeriesKey ofAll, List<RouteSeriesKey> routes) {
        // Many series, such as those of the numbers of calls, have no request that could be slow.
        if (!series.reaches(routes, DelaySignal.LEAST_SLOW_BUCKET)) {
            return;
        }
        Map<RouteSeriesKey, TimeSeries> members = new LinkedHashMap<>();
        long bytes = 0;
        for (RouteSeriesKey key : routes) {
            TimeSeries one = series.of(key);
            addDelaysOf(key, Map.of(key, one));
            if (routes.size() <= MAX_POOLED) {
                members.put(key, one);
                bytes += one.memoryBytes();
                series.hold(bytes);
            }
        }
        if (members.size() > 1) {
            addDelaysOf(ofAll, members);
            byRoute(routes)
                    .forEach((route, keys) -> {
                        if (keys.size() > 1 && keys.size() < members.size()) {
                            addDelaysOf(ofAll.in(route), Maps.toMap(keys, members::get));
                        }
                    });
        }
        series.forgetRoutes();
    }

    /**
     * Finds the times in which requests spent unusually long on one thing, such as their calls to
     * one database. It tries several thresholds for "slow". If several show the same slowdown, the
     * highest is kept, since it gives the clearest start and end.
     */
    private void addDelaysOf(RouteSeriesKey subject, Map<RouteSeriesKey, TimeSeries> members) {
        List<Anomaly> kept = new ArrayList<>();
        List<AnomalyPeriod> excluded = outagesOf(subject);
        for (Signal signal : DelaySignal.of(members, series.grid())) {
            for (ChangePointSearch.Run run :
                    ChangePointSearch.in(
                            signal, series.grid(), Double.POSITIVE_INFINITY, excluded)) {
                Anomaly anomaly = delayOf(subject, members, run);
                double known =
                        kept.stream()
                                .filter(one ->
                                        one.isHarmful()
                                                && mayRepeat(one.period(), anomaly.period()))
                                .mapToDouble(Anomaly::harm)
                                .sum();
                if (anomaly.harm() > 0 && known < MOST * anomaly.harm()) {
                    kept.add(anomaly);
                }
            }
        }
        found.addAll(kept);
    }

    /** A slowdown that creeps in passes a lower threshold much earlier, and that is its start. */
    private static boolean mayRepeat(AnomalyPeriod higher, AnomalyPeriod lower) {
        return higher.from() < lower.to()
                && lower.from() < higher.to()
                && higher.startSecond() - lower.startSecond()
                        <= IncidentFinder.RECURRENCE.toSeconds();
    }

    private Anomaly delayOf(
            RouteSeriesKey subject,
            Map<RouteSeriesKey, TimeSeries> members,
            ChangePointSearch.Run run) {
        Baseline usual = run.usual();
        BadRequestRate inside = run.inside();
        double unusual = 1 - usual.share() / inside.value();
        double added = 0;
        double usualTime = 0;
        RequestSums good = RequestSums.NONE;
        for (var limit : usual.limits().buckets().entrySet()) {
            TimeSeries times = members.get(limit.getKey());
            RequestSums slow = times.between(run.from(), run.to(), limit.getValue());
            int start = usual.end() - StepGrid.USUAL;
            RequestSums before =
                    times.between(start, usual.end())
                            .minus(times.between(start, usual.end(), limit.getValue()));
            TimeSeries requests = series.requestsTo(limit.getKey());
            // Compute how long the slow requests would have taken at their route's normal speed.
            // This gives the 5 ms in a figure such as "5 ms → 104 ms".
            RequestSums expected =
                    new RequestSums(
                            slow.requests(),
                            slow.stored(),
                            slow.requests() * before.meanCalls(),
                            slow.requests() * before.meanMillis());
            good = good.plus(expected);
            added +=
                    unusual
                            * (subject.kind() == RouteSeriesKey.Kind.CALLS && slow.calls() > 0
                                    ? slow.millis() * (1 - expected.calls() / slow.calls())
                                    : slow.millis() - expected.millis());
            usualTime +=
                    times.between(run.from(), run.to()).requests()
                            * requests.between(start, usual.end()).meanMillis();
        }
        double storedAdded = added * inside.bad().storedShare();
        boolean isHarmful =
                ChangePointSearch.isKnown(usual)
                        && inside.bad().stored() >= LEAST_REQUESTS
                        && (run.badSteps() >= LEAST_SLOW_STEPS || storedAdded >= 2 * LONG_MILLIS)
                        && (storedAdded >= LEAST_ADDED_MILLIS
                                || (inside.value() >= 0.5
                                        && inside.bad().stored() >= LEAST_PREVAILING))
                        && (added >= ADDED_SHARE * usualTime
                                || added >= HANG_MILLIS * inside.bad().requests());
        return new DelayAnomaly(
                subject,
                periodOf(run),
                usual.limits().buckets(),
                isHarmful,
                added,
                good,
                inside.bad());
    }

    private AnomalyPeriod periodOf(ChangePointSearch.Run run) {
        int slack = 3 * (run.to() - run.from() - run.badSteps()) / Math.max(1, run.badSteps());
        return new AnomalyPeriod(series.grid(), run.from(), run.to(), run.isOver(), slack);
    }
}
