package io.tempo.querier.diagnosis.incident;

import io.tempo.core.facts.Deployment;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.facts.RouteSeriesKey.Kind;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.StepGrid;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Route series that a test describes, and the incidents in them. No spans are involved, so days of
 * traffic take milliseconds. Times are seconds from the moment at which a test's fault begins.
 */
final class GeneratedSeries {

    static final int MINUTE = 60;
    static final int HOUR = 3600;
    static final int DAY = 24 * HOUR;

    /** The Unix second of the time 0. */
    static final long ZERO = 10L * DAY + 11 * HOUR;

    static final RouteSeriesKey REQUESTS = key("web", Kind.REQUESTS);
    static final RouteSeriesKey OWN_CODE = key("web", Kind.OWN_CODE);
    static final RouteSeriesKey FAILURES = error(Kind.FAILURES, "a");
    static final RouteSeriesKey REFUSALS = error(Kind.OTHER_ERRORS, "a");

    private record Part(
            RouteSeriesKey key, int from, int to, int every, int count, double millis) {}

    private final List<Part> parts = new ArrayList<>();
    private final List<RandomRoute> routes = new ArrayList<>();

    static RouteSeriesKey key(String service, Kind kind) {
        return RouteSeriesKey.of(service, "GET /", kind);
    }

    /** A series of a service's route that involves another service, or an operation of its own. */
    static RouteSeriesKey key(String service, Kind kind, String otherService, String operation) {
        return new RouteSeriesKey(
                service,
                "GET /",
                kind,
                "",
                otherService,
                operation,
                "",
                Deployment.UNKNOWN,
                1,
                false);
    }

    static RouteSeriesKey error(Kind kind, String id) {
        return new RouteSeriesKey(
                "web", "GET /", kind, "", "", "GET /", id, Deployment.UNKNOWN, 1, false);
    }

    /** Adds this many requests to each step of ten seconds. */
    GeneratedSeries add(RouteSeriesKey key, int from, int to, int count) {
        return add(key, from, to, 10, count, 1);
    }

    /** Adds this many requests, of a duration, in each interval of this many seconds. */
    GeneratedSeries add(RouteSeriesKey key, int from, int to, int every, int count, double millis) {
        parts.add(new Part(key, from, to, every, count, millis));
        return this;
    }

    /** Adds requests to each step that spend all their time in the service's own code. */
    GeneratedSeries timed(int from, int to, int count, double millis) {
        return timed(from, to, 10, count, millis);
    }

    GeneratedSeries timed(int from, int to, int every, int count, double millis) {
        return add(REQUESTS, from, to, every, count, millis)
                .add(OWN_CODE, from, to, every, count, millis);
    }

    GeneratedSeries add(RandomRoute route) {
        routes.add(route);
        return this;
    }

    /** Returns the incidents of the hour before a time, as they are seen at that time. */
    List<RatedIncident> at(int now) throws InterruptedException {
        return between(now - HOUR, now);
    }

    /** Returns the incidents of up to six hours, as they are seen at the end of that time. */
    List<RatedIncident> between(int start, int now) throws InterruptedException {
        DiagnosisFilter range = DiagnosisFilter.of("", ZERO + start, ZERO + now - 1);
        StepGrid grid = StepGrid.lookingBack(range.startSeconds(), range.endSeconds(), 10);
        List<DetectedIncident> all = new ArrayList<>();
        for (SeriesSet series : on(grid).byEnvironment()) {
            all.addAll(
                    DetectedIncident.of(
                            DetectedIncident.anomaliesIn(
                                    series, Set.of(), series.grid().stepOf(ZERO + now)),
                            series,
                            range.endSeconds()));
        }
        SeriesSet history = on(StepGrid.covering(ZERO + now - 3L * DAY, range.endSeconds(), 60));
        return RatedIncident.of(all, one -> one.isIn(range), _ -> () -> history);
    }

    private SeriesSet on(StepGrid grid) {
        return SeriesSet.of(
                grid,
                Stream.concat(
                        parts.stream().map(GeneratedSeries::term),
                        routes.stream().flatMap(route -> route.termsOn(grid))),
                _ -> {});
    }

    private static SeriesSet.Term term(Part part) {
        double micros = 1000 * part.millis;
        int bucket = RouteSeries.bucketOf(part.key.kind().sizeOf(1, micros));
        return new SeriesSet.Term(
                part.key,
                10,
                visitor -> {
                    for (int second = part.from;
                            second < part.to && part.count > 0;
                            second += part.every) {
                        visitor.visit(
                                (ZERO + second) / 10,
                                bucket,
                                part.count,
                                part.count,
                                (long) (part.count * micros));
                    }
                });
    }
}
