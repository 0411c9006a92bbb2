package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.Maps;
import com.google.common.math.Quantiles;

import io.tempo.core.index.tracerows.SeriesKey;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Finds the periods in which steady traffic suddenly stops, or nearly: that of all services, of one
 * service, or of one consumer. Where the producers of a consumer are known, its messages are
 * expected only while these go on.
 */
final class SilenceDetector {

    /** A silent time has at most this share of the expected requests. */
    static final double SILENT_SHARE = 0.15;

    /** So many stored requests are missing from a silence, or more if requests come in bursts. */
    static final double LEAST_MISSING = 16;

    /**
     * They are missing within so many seconds, or else traffic has only faded, as it does at night.
     */
    private static final int SUDDEN_SECONDS = 900;

    static final int LEAST_STEPS = 3;

    /** A service that nobody calls any more is an incident only after so many steps. */
    private static final int LONG_STEPS = 18;

    /** A silence is this many times as long as the usual pauses. */
    private static final int PAUSE_FACTOR = 3;

    /** So many of the longest pauses of the last hour may have been incidents. */
    private static final int UNUSUAL_PAUSES = 2;

    private final SeriesSet series;
    private final CallGraph graph;
    private final int steps;
    private final List<Anomaly> found = new ArrayList<>();

    /** The requests that came, and what makes them come. */
    private record Traffic(
            Anomaly.Kind kind,
            SeriesKey subject,
            List<SeriesKey> keys,
            TimeSeries requests,
            Exposure exposure) {}

    /** What requests are proportional to: time, or the messages that were sent. */
    @FunctionalInterface
    private interface Exposure {
        double between(int from, int to);
    }

    private SilenceDetector(SeriesSet series, CallGraph graph, int steps) {
        this.graph = graph;
        this.series = series;
        this.steps = steps;
    }

    /** The silences in so many steps, whose spans have all arrived. */
    static List<Anomaly> in(SeriesSet series, CallGraph graph, int steps) {
        SilenceDetector search = new SilenceDetector(series, graph, steps);

        if (series.services().size() > 1) {
            search.add(
                    new Traffic(
                            Anomaly.Kind.BLACKOUT,
                            SeriesKey.of("", "", SeriesKey.Kind.REQUESTS),
                            series.keys().stream().filter(key -> key.kind().isTraffic()).toList(),
                            series.allRequests(),
                            (from, to) -> to - from));
        }
        // While all services are silent, none of them is expected to send anything.
        List<Anomaly> blackouts = List.copyOf(search.found);
        Exposure time =
                (from, to) ->
                        to
                                - from
                                - blackouts.stream()
                                        .mapToInt(
                                                one ->
                                                        Math.max(
                                                                0,
                                                                Math.min(to, one.to())
                                                                        - Math.max(
                                                                                from, one.from())))
                                        .sum();
        for (String service : series.services()) {
            List<SeriesKey> requests =
                    series.keysOf(service, key -> key.kind() == SeriesKey.Kind.REQUESTS);
            search.add(
                    new Traffic(
                            Anomaly.Kind.SILENCE,
                            SeriesKey.of(service, "", SeriesKey.Kind.REQUESTS),
                            requests,
                            series.sum(requests),
                            time));
            for (SeriesKey consumer :
                    series.keysOf(service, key -> key.kind() == SeriesKey.Kind.MESSAGES)) {
                search.addConsumer(consumer, time);
            }
        }
        return search.found;
    }

    private void addConsumer(SeriesKey consumer, Exposure time) {
        List<SeriesKey> queues =
                series.keysOf(
                        consumer.service(),
                        key ->
                                key.kind() == SeriesKey.Kind.QUEUE
                                        && key.route().equals(consumer.route()));
        Set<SeriesKey> producers = new LinkedHashSet<>();
        for (SeriesKey queue : queues) {
            producers.addAll(
                    series.keysOf(
                            queue.otherService(),
                            key ->
                                    key.kind() == SeriesKey.Kind.SENDING
                                            && key.operation().equals(queue.operation())));
        }
        TimeSeries sent = series.sum(producers);
        add(
                new Traffic(
                        Anomaly.Kind.SILENCE,
                        producers.isEmpty() ? consumer : queues.getFirst(),
                        List.of(consumer),
                        series.sum(List.of(consumer)),
                        producers.isEmpty() ? time : (from, to) -> sent.between(from, to).calls()));
    }

    private void add(Traffic traffic) {
        for (int step = 1; step < steps; step++) {
            if (traffic.requests.stored(step - 1, step) > 0
                    && traffic.requests.stored(step, step + LEAST_STEPS)
                            <= 2
                                    * SILENT_SHARE
                                    * traffic.requests.stored(step - LEAST_STEPS, step)) {
                Optional<Anomaly> silence = from(step, traffic);
                silence.ifPresent(found::add);
                step = silence.map(Anomaly::to).orElse(step);
            }
        }
    }

    private Optional<Anomaly> from(int from, Traffic traffic) {
        TimeSeries requests = traffic.requests;
        Exposure exposure = traffic.exposure;
        int first = firstStepBefore(from);
        double rate = rate(traffic, first, from);
        if (!(rate > 0)
                || requests.between(from, from + 1).requests()
                        > SILENT_SHARE * rate * exposure.between(from, from + 1)) {
            return Optional.empty();
        }
        RequestSums usual = requests.between(first, from);
        double storedRate = rate * usual.stored() / usual.requests();
        // The end has the highest likelihood ratio for the silent share against the usual rate.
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
        RequestSums came = requests.between(from, to);
        double expected = rate * exposure.between(from, to);
        int sudden =
                Math.min(
                        to,
                        from + Math.max(LEAST_STEPS, SUDDEN_SECONDS / series.grid().stepSeconds()));
        if (to - from < LEAST_STEPS
                || came.requests() > SILENT_SHARE * expected
                || (traffic.kind == Anomaly.Kind.BLACKOUT && anyGoesOn(first, from, sudden))
                || surprise(
                                storedRate * exposure.between(from, sudden),
                                requests.stored(from, sudden))
                        < LEAST_MISSING * dispersion(traffic, storedRate, first, from)
                || exposure.between(from, to)
                        < PAUSE_FACTOR * usualPause(traffic, rate, first, from)) {
            return Optional.empty();
        }
        double perStep = usual.stored() / (from - first);
        return Optional.of(
                new Anomaly(
                        traffic.kind,
                        traffic.subject,
                        from,
                        to,
                        to < steps
                                && requests.stored(to, steps) > 0
                                && lead < best - LEAST_MISSING / 4,
                        (int) Math.min(TimeGrid.SLICE, 3 / perStep),
                        expected - came.requests(),
                        !isLeftAlone(traffic, first, from, to)
                                || (to - from >= LONG_STEPS && came.requests() <= expected / 50),
                        Maps.toMap(traffic.keys, _ -> 0),
                        new Anomaly.Level(
                                usual,
                                new RequestSums(
                                        usual.requests() / (from - first), usual.stored(), 0, 0)),
                        new Anomaly.Level(new RequestSums(expected, 0, 0, 0), came),
                        step -> exposure.between(from, step)));
    }

    /** Whether a service has its usual requests between two steps, however few these are. */
    private boolean anyGoesOn(int first, int from, int to) {
        return series.services().stream()
                .map(service -> series.requestsTo(service, ""))
                .anyMatch(
                        one ->
                                one.stored(from + 1, to)
                                        > 2
                                                * SILENT_SHARE
                                                * one.stored(first, from)
                                                * (to - from)
                                                / (from - first));
    }

    /**
     * Whether other services used to call a silent one, and no longer do. They would still try if
     * it were down.
     */
    private boolean isLeftAlone(Traffic traffic, int first, int from, int to) {
        CallGraph.Node silent = CallGraph.service(traffic.subject.service());
        TimeSeries calls =
                series.sum(
                        series.keys().stream()
                                .filter(
                                        key ->
                                                key.kind() == SeriesKey.Kind.CALLS
                                                        && !key.service().equals(silent.name())
                                                        && graph.suspectOf(key).equals(silent))
                                .toList());
        double usual = calls.between(first, from).calls();
        return traffic.subject.kind() == SeriesKey.Kind.REQUESTS
                && usual >= traffic.requests.between(first, from).requests() / 2
                && calls.between(from, to).calls() / (to - from) < usual / (from - first) / 2;
    }

    /** The log-likelihood ratio against so few requests being chance, if they were independent. */
    private static double surprise(double expected, double came) {
        return came >= expected
                ? 0
                : expected - came - (came == 0 ? 0 : came * Math.log(expected / came));
    }

    /**
     * How many times as much the requests of a minute vary as independent ones would; at least 1.
     * It comes from the differences between minutes, of which an earlier incident changes only two.
     */
    private static double dispersion(Traffic traffic, double storedRate, int first, int end) {
        int length = Math.clamp((end - first) / 10, 1, TimeGrid.SLICE / 5);
        IntToDoubleFunction excess =
                to ->
                        traffic.requests.stored(to - length, to)
                                - storedRate * traffic.exposure.between(to - length, to);
        double[] differences =
                IntStream.iterate(end, to -> to - 2 * length >= first, to -> to - length)
                        .mapToDouble(
                                to ->
                                        Math.abs(
                                                excess.applyAsDouble(to)
                                                        - excess.applyAsDouble(to - length)))
                        .toArray();
        // Four in five differences of two normal variables are less than 1.81 deviations.
        double deviation = Quantiles.percentiles().index(80).compute(differences) / 1.81;
        return Math.max(
                1,
                deviation
                        * deviation
                        * (end - first)
                        / length
                        / (storedRate * traffic.exposure.between(first, end)));
    }

    /** The start of the hour before a step, or of the time in it for which there are spans. */
    private int firstStepBefore(int step) {
        int first = Math.max(0, step - TimeGrid.USUAL);
        while (series.allRequests().stored(first, first + 1) == 0 && first < step - 1) {
            first++;
        }
        return first;
    }

    /**
     * The requests for a unit of exposure that can be relied on: the least of those at the start of
     * the usual time, in most of it, and at its end. A batch that began within it thus has none.
     */
    private static double rate(Traffic traffic, int first, int end) {
        int length = Math.clamp((end - first) / 8, 1, TimeGrid.SLICE);
        double[] slices =
                IntStream.iterate(end, to -> to - length >= first, to -> to - length)
                        .filter(to -> traffic.exposure.between(to - length, to) > 0)
                        .mapToDouble(
                                to ->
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

    /** The exposure of a pause that is long but usual, such as that between the runs of a job. */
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
