package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.Maps;
import com.google.common.math.Quantiles;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.AnomalyPeriod;
import io.tempo.querier.diagnosis.incident.series.CallGraph;
import io.tempo.querier.diagnosis.incident.series.RequestSums;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.IntToDoubleFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Finds silences: times in which steady traffic suddenly stops or nearly stops. It examines the
 * traffic of all services together, of each service, and of each message consumer. If the producers
 * of a consumer are known, the consumer is expected to receive messages only while they send some.
 * If several consumers of a service stop together, their missing messages are added up.
 */
final class SilenceDetector {

    /** Traffic counts as stopped while at most this share of the expected requests arrives. */
    static final double SILENT_SHARE = 0.15;

    /**
     * A stop in traffic is reported only if at least this many stored requests are missing, or more
     * if requests come in bursts.
     */
    static final double LEAST_MISSING = 16;

    /**
     * {@link #LEAST_MISSING} requests must be missing within this many seconds after traffic drops.
     * Otherwise it has only faded, as it does at night.
     */
    private static final int SUDDEN_SECONDS = 900;

    static final int LEAST_STEPS = 3;

    /** A service still answers if this share of its calls, and of their usual number, succeeds. */
    private static final double ANSWERED_SHARE = 0.8;

    /**
     * If a service sends no spans because its callers stopped calling it, that is an incident only
     * after this many steps.
     */
    private static final int LONG_STEPS = 18;

    /** A stop in traffic must last this many times as long as the usual pauses in that traffic. */
    private static final int PAUSE_FACTOR = 3;

    /**
     * This many of the longest pauses of the last hour are not taken as usual, since they may have
     * been incidents.
     */
    private static final int UNUSUAL_PAUSES = 2;

    private final SeriesSet series;
    private final StepGrid grid;

    private final int steps;
    private final List<SilenceAnomaly> found = new ArrayList<>();

    /**
     * A stream of requests that may stop: those of one service, of one message consumer, or of all
     * services. {@code exposure} tells how many to expect: in proportion to the elapsed time or,
     * for a consumer, to the messages that were sent to it.
     */
    private record Traffic(
            boolean isOfAllServices,
            RouteSeriesKey subject,
            List<RouteSeriesKey> keys,
            TimeSeries requests,
            Exposure exposure) {}

    /**
     * Measures what the expected requests between two steps are proportional to: the elapsed time,
     * or the messages that producers sent.
     */
    @FunctionalInterface
    private interface Exposure {
        double between(int from, int to);
    }

    private SilenceDetector(SeriesSet series, int steps) {

        this.series = series;
        this.grid = series.grid();
        this.steps = steps;
    }

    /**
     * Returns the periods in which traffic stopped, within the first {@code steps} time steps. All
     * spans of these steps must have arrived.
     */
    static List<SilenceAnomaly> in(SeriesSet series, int steps) {
        SilenceDetector search = new SilenceDetector(series, steps);
        // Anomalies outlive the request, so their functions must not refer to its series.
        StepGrid grid = series.grid();
        if (series.services().size() > 1) {
            search.addRequests(
                    true,
                    "",
                    series.keys().stream().filter(key -> key.kind().isTraffic()).toList(),
                    grid::seconds);
        }
        // While all services are silent, no single service is expected to send anything.
        List<SilenceAnomaly> blackouts =
                search.found.stream().filter(one -> !one.subject().isProbe()).toList();
        Exposure time =
                (from, to) -> {
                    long seconds = grid.seconds(from, to);
                    for (Anomaly one : blackouts) {
                        seconds -=
                                Math.max(
                                        0,
                                        grid.seconds(
                                                Math.max(from, one.from()),
                                                Math.min(to, one.to())));
                    }
                    return (double) seconds;
                };
        for (String service : series.services()) {
            search.addRequests(
                    false,
                    service,
                    series.keysOf(service, key -> key.kind() == RouteSeriesKey.Kind.REQUESTS),
                    time);
            for (RouteSeriesKey consumer :
                    series.keysOf(
                            service,
                            key -> key.kind() == RouteSeriesKey.Kind.MESSAGES && !key.isProbe())) {
                search.addConsumer(consumer, time);
            }
        }
        return search.found;
    }

    /**
     * Judges the requests of users, which steady probes would hide. If the probes stop too, they
     * show the silence sooner, and also where users are too few to show it.
     */
    private void addRequests(
            boolean isOfAllServices, String service, List<RouteSeriesKey> keys, Exposure time) {
        RouteSeriesKey subject = RouteSeriesKey.of(service, "", RouteSeriesKey.Kind.REQUESTS);
        List<RouteSeriesKey> ofUsers = keys.stream().filter(key -> !key.isProbe()).toList();
        TimeSeries users =
                isOfAllServices && ofUsers.size() == keys.size()
                        ? series.allRequests()
                        : series.sum(ofUsers);
        List<SilenceAnomaly> silences =
                silencesOf(new Traffic(isOfAllServices, subject, ofUsers, users, time));
        if (ofUsers.size() < keys.size()) {
            for (SilenceAnomaly total :
                    silencesOf(
                            new Traffic(isOfAllServices, subject, keys, series.sum(keys), time))) {
                if (!haveStopped(users, total)) {
                    silences.add(total.ofProbes());
                    continue;
                }
                silences.removeIf(total::coincidesWith);
                if (silences.stream().noneMatch(total::overlaps)) {
                    silences.add(total);
                }
            }
        }
        found.addAll(silences);
    }

    private boolean haveStopped(TimeSeries requests, Anomaly silence) {
        int first = firstStepBefore(silence.from(), series.allRequests());
        return requests.stored(first, silence.from()) >= ChangePointSearch.LEAST_USUAL_REQUESTS
                && perSecond(requests, silence.from() + 1, silence.to() - 1)
                        <= 2 * SILENT_SHARE * perSecond(requests, first, silence.from());
    }

    private void addConsumer(RouteSeriesKey consumer, Exposure time) {
        List<RouteSeriesKey> queues =
                series.keysOf(
                        consumer.service(),
                        key ->
                                key.kind() == RouteSeriesKey.Kind.QUEUE
                                        && key.route().equals(consumer.route()));
        Set<RouteSeriesKey> producers = new LinkedHashSet<>();
        for (RouteSeriesKey queue : queues) {
            producers.addAll(
                    series.keysOf(
                            queue.otherService(),
                            key ->
                                    key.kind() == RouteSeriesKey.Kind.SENDING
                                            && key.operation().equals(queue.operation())));
        }
        TimeSeries sent = series.sum(producers);
        found.addAll(
                silencesOf(
                        new Traffic(
                                false,
                                producers.isEmpty() ? consumer : queues.getFirst(),
                                List.of(consumer),
                                series.of(consumer),
                                producers.isEmpty()
                                        ? time
                                        : (from, to) -> sent.between(from, to).calls())));
    }

    private List<SilenceAnomaly> silencesOf(Traffic traffic) {
        List<SilenceAnomaly> silences = new ArrayList<>();
        for (int step = 1; step < steps; step++) {
            if (traffic.requests.stored(step - 1, step) > 0
                    && perSecond(traffic.requests, step, step + LEAST_STEPS)
                            <= 2
                                    * SILENT_SHARE
                                    * perSecond(traffic.requests, step - LEAST_STEPS, step)) {
                Optional<SilenceAnomaly> silence = from(step, traffic);
                silence.ifPresent(silences::add);
                step = silence.map(Anomaly::to).orElse(step);
            }
        }
        return silences;
    }

    private double perSecond(TimeSeries requests, int from, int to) {
        return requests.stored(from, to) / (double) grid.seconds(from, to);
    }

    private Optional<SilenceAnomaly> from(int from, Traffic traffic) {
        TimeSeries requests = traffic.requests;
        Exposure exposure = traffic.exposure;
        int first = firstStepBefore(from, series.allRequests());
        double rate = rate(traffic, first, from);
        if (!(rate > 0)
                || requests.between(from, from + 1).requests()
                        > SILENT_SHARE * rate * exposure.between(from, from + 1)) {
            return Optional.empty();
        }
        RequestSums usual = requests.between(first, from);
        double storedRate = rate * usual.stored() / usual.requests();
        // Find where the silence ends. For each possible end, "lead" is the log-likelihood ratio
        // for requests having come at only SILENT_SHARE of their usual rate until then, rather than
        // at the full rate. The end with the highest ratio wins.
        int to = from;
        double best = 0;
        double lead = 0;
        for (int end = from + 1; end <= steps && lead > best - LEAST_MISSING; end++) {
            lead +=
                    (1 - SILENT_SHARE) * storedRate * exposure.between(end - 1, end)
                            + Math.log(SILENT_SHARE)
                                    * requests.between(end - 1, end).requests()
                                    * storedRate
                                    / rate;
            if (lead >= best) {
                best = lead;
                to = end;
            }
        }
        OptionalInt resumed = resumption(requests, from, to);
        to = resumed.orElse(to);
        RequestSums came = requests.between(from, to);
        double expected = rate * exposure.between(from, to);
        int sudden =
                Math.min(
                        to,
                        Math.max(
                                from + LEAST_STEPS,
                                grid.stepOf(grid.second(from) + SUDDEN_SECONDS)));
        if (to - from < LEAST_STEPS
                || came.requests() > SILENT_SHARE * expected
                || (traffic.isOfAllServices && anyGoesOn(first, from, sudden))
                || surprise(
                                storedRate * exposure.between(from, sudden),
                                requests.stored(from, sudden))
                        < LEAST_MISSING * dispersion(traffic, storedRate, first, from)
                || exposure.between(from, to)
                        < PAUSE_FACTOR * usualPause(traffic, rate, first, from)) {
            return Optional.empty();
        }
        double perStep = perSecond(requests, first, from) * grid.stepSeconds();
        boolean isOver =
                resumed.isPresent()
                        || (to < steps
                                && requests.stored(to, steps) > 0
                                && lead < best - LEAST_MISSING / 4);
        // The time before the first request of a new consumer says nothing about its usual rate.
        long activeSeconds = grid.seconds(firstStepBefore(from, requests), from);
        boolean isLong = grid.seconds(from, to) >= (long) LONG_STEPS * grid.stepSeconds();
        return Optional.of(
                new SilenceAnomaly(
                        traffic.subject,
                        new AnomalyPeriod(
                                grid,
                                from,
                                to,
                                isOver,
                                (int) Math.min(StepGrid.SLICE, 3 / perStep)),
                        Maps.toMap(traffic.keys, _ -> 0),
                        !isLeftAlone(traffic, first, from, to)
                                || (isLong && came.requests() <= expected / 50),
                        traffic.isOfAllServices,
                        isAnswering(traffic, first, from, to),
                        usual.requests() / (double) activeSeconds,
                        expected,
                        came,
                        usual.storedShare(),
                        step -> exposure.between(from, step)));
    }

    /**
     * Finds the step in which traffic returns after a silence of over an hour. Its former rate says
     * little by then, since it may be night. So it is compared with the silence itself.
     */
    private OptionalInt resumption(TimeSeries requests, int from, int to) {
        return IntStream.range(grid.stepOf(grid.second(from) + grid.usualSeconds()), to)
                .filter(step -> {
                    int end = Math.max(step + 1, grid.stepOf(grid.second(step) + SUDDEN_SECONDS));
                    return requests.stored(step, step + 1) > 0
                            && requests.stored(step, end) >= LEAST_MISSING
                            && perSecond(requests, from + 1, step)
                                    < SILENT_SHARE * perSecond(requests, step, end);
                })
                .findFirst();
    }

    /** Returns whether the same traffic also stopped at about the same time on the day before. */
    static boolean stoppedADayBefore(SilenceAnomaly silence, SeriesSet history) {
        StepGrid grid = history.grid();
        long start = silence.period().startSecond() - StepGrid.DAY_SECONDS;
        long margin = Math.max(StepGrid.COARSE_SECONDS, 2L * silence.period().grid().stepSeconds());
        TimeSeries requests = history.sum(silence.keys());
        double before =
                requests.stored(grid.stepOf(start - 3 * margin), grid.stepOf(start - margin));
        double after =
                requests.stored(grid.stepOf(start + margin), grid.stepOf(start + 3 * margin));
        return before >= LEAST_MISSING && after <= SILENT_SHARE * before;
    }

    /**
     * Returns whether any service, however small, kept over 30% of its usual request rate between
     * the steps {@code from} and {@code to}. The usual rate is measured from the step {@code first}
     * on.
     */
    private boolean anyGoesOn(int first, int from, int to) {
        return series.services().stream()
                .map(service ->
                        series.requestsTo(
                                RouteSeriesKey.of(service, "", RouteSeriesKey.Kind.REQUESTS)))
                .anyMatch(one ->
                        one.stored(from + 1, to)
                                > 2
                                        * SILENT_SHARE
                                        * perSecond(one, first, from)
                                        * (double) grid.seconds(from, to));
    }

    /**
     * Returns whether a service sends no spans only because its callers stopped calling it. If the
     * service were down, they would still try.
     */
    private boolean isLeftAlone(Traffic traffic, int first, int from, int to) {
        TimeSeries calls = ofCallers(traffic, RouteSeriesKey.Kind.CALLS::equals);
        double usual = calls.between(first, from).calls();
        return traffic.subject.kind() == RouteSeriesKey.Kind.REQUESTS
                && usual >= traffic.requests.between(first, from).requests() / 2
                && calls.between(from, to).calls() / (double) grid.seconds(from, to)
                        < usual / (double) grid.seconds(first, from) / 2;
    }

    /** Returns whether other services still call a silent one with success, as often as usual. */
    private boolean isAnswering(Traffic traffic, int first, int from, int to) {
        if (traffic.isOfAllServices || traffic.subject.kind() != RouteSeriesKey.Kind.REQUESTS) {
            return false;
        }
        TimeSeries calls = ofCallers(traffic, RouteSeriesKey.Kind.CALLS::equals);
        RequestSums made = calls.between(from, to);
        double succeeded =
                made.calls()
                        - ofCallers(traffic, RouteSeriesKey.Kind::isError)
                                .between(from, to)
                                .calls();
        double expected =
                calls.between(first, from).calls()
                        * (double) grid.seconds(from, to)
                        / (double) grid.seconds(first, from);
        return made.stored() >= LEAST_MISSING / 2
                && succeeded >= ANSWERED_SHARE * made.calls()
                && succeeded * (1 + 1 / Math.sqrt(made.stored())) >= ANSWERED_SHARE * expected;
    }

    /** Adds up what other services record about their calls to the service of some traffic. */
    private TimeSeries ofCallers(Traffic traffic, Predicate<RouteSeriesKey.Kind> kinds) {
        CallGraph.Node silent = CallGraph.service(traffic.subject.service());
        return series.sum(
                series.keys().stream()
                        .filter(key ->
                                kinds.test(key.kind())
                                        && !key.isProbe()
                                        && !key.service().equals(silent.name())
                                        && series.graph().suspectOf(key).equals(silent))
                        .toList());
    }

    /**
     * Measures how unlikely it is that only {@code came} of the {@code expected} requests arrived
     * by chance. The result is a log-likelihood ratio for independent (Poisson) arrivals; 0 if none
     * are missing.
     */
    private static double surprise(double expected, double came) {
        return came >= expected
                ? 0
                : expected - came - (came == 0 ? 0 : came * Math.log(expected / came));
    }

    /**
     * Returns how bursty the traffic is: the variance of its requests per minute, divided by the
     * variance of independent requests, and at least 1. It is estimated from the differences
     * between consecutive minutes, because an earlier incident distorts only two of these.
     */
    private static double dispersion(Traffic traffic, double storedRate, int first, int end) {
        int length = Math.clamp((end - first) / 10, 1, StepGrid.SLICE / 5);
        IntToDoubleFunction excess =
                to ->
                        traffic.requests.stored(to - length, to)
                                - storedRate * traffic.exposure.between(to - length, to);
        double[] differences =
                IntStream.iterate(end, to -> to - 2 * length >= first, to -> to - length)
                        .mapToDouble(to ->
                                Math.abs(
                                        excess.applyAsDouble(to)
                                                - excess.applyAsDouble(to - length)))
                        .toArray();
        // For two normal variables, 80% of the differences are below 1.81 standard deviations.
        double deviation = Quantiles.percentiles().index(80).compute(differences) / 1.81;
        return Math.max(
                1,
                deviation
                        * deviation
                        * (end - first)
                        / length
                        / (storedRate * traffic.exposure.between(first, end)));
    }

    /**
     * Returns the first step of the time from which the usual request rate is measured: an hour
     * before {@code step}, or later if there were no {@code requests} until then.
     */
    private int firstStepBefore(int step, TimeSeries requests) {
        int first = Math.max(0, grid.stepBefore(step, grid.usualSeconds()));
        while (requests.stored(first, first + 1) == 0 && first < step - 1) {
            first++;
        }
        return first;
    }

    /**
     * Returns a cautious estimate of the usual request rate from step {@code first} to {@code end},
     * per second or per message sent. It is the lowest of the rate at the start, the median rate,
     * and the rate at the end. So a batch job that began in between has the rate 0.
     */
    private static double rate(Traffic traffic, int first, int end) {
        int length = Math.clamp((end - first) / 8, 1, StepGrid.SLICE);
        double[] slices =
                IntStream.iterate(end, to -> to - length >= first, to -> to - length)
                        .filter(to -> traffic.exposure.between(to - length, to) > 0)
                        .mapToDouble(to ->
                                traffic.requests.between(to - length, to).requests()
                                        / traffic.exposure.between(to - length, to))
                        .toArray();
        if (slices.length < 4 || traffic.requests.stored(first, end) < LEAST_MISSING) {
            return 0;
        }
        double oldest = Math.max(slices[slices.length - 1], slices[slices.length - 2]);
        double newest = Math.max(slices[0], slices[1]);
        return Math.min(Math.min(oldest, newest), Quantiles.median().compute(slices));
    }

    /**
     * Returns the length of a long but normal pause in the traffic from step {@code first} to
     * {@code end}, such as the pause between the runs of a job. It is measured in seconds, or in
     * messages sent.
     */
    private static double usualPause(Traffic traffic, double rate, int first, int end) {
        List<Double> pauses = new ArrayList<>();
        double pause = 0;
        for (int step = first; step < end; step++) {
            double exposure = traffic.exposure.between(step, step + 1);
            if (traffic.requests.between(step, step + 1).requests()
                    <= SILENT_SHARE * rate * exposure) {
                pause += exposure;
            } else {
                pauses.add(pause);
                pause = 0;
            }
        }
        return pauses.stream()
                .sorted(Comparator.reverseOrder())
                .skip(UNUSUAL_PAUSES)
                .findFirst()
                .orElse(0.0);
    }
}
