package io.tempo.querier.diagnosis.incident;

import io.tempo.core.index.tracerows.SeriesKey;

import java.util.Map;
import java.util.function.IntToDoubleFunction;

/**
 * A run of time steps in which one subject, such as an error or the time spent in a dependency,
 * differed from its baseline, the hour before.
 *
 * @param subject what differed. Its route is "" if the anomaly concerns all routes. If all services
 *     were silent, its service is "" too
 * @param to the step after the last one of the anomaly
 * @param isOver whether later requests show that the anomaly has ended
 * @param slack by how many steps the start and the end may be off, because requests are rare
 * @param harm the requests that had an error or are missing, or the milliseconds that were added
 * @param isHarmful whether the anomaly would be an incident by itself
 * @param buckets see {@link Signal.Limits#buckets}; for a silence, the keys are the series that
 *     were silent
 * @param exposureUntil for a silence, maps a step to the number of steps or sent messages from the
 *     silence's start up to that step
 */
record Anomaly(
        Kind kind,
        SeriesKey subject,
        int from,
        int to,
        boolean isOver,
        int slack,
        double harm,
        boolean isHarmful,
        Map<SeriesKey, Integer> buckets,
        Level before,
        Level inside,
        IntToDoubleFunction exposureUntil) {

    /** The kinds of anomalies, ordered so that likely causes come before their consequences. */
    enum Kind {
        /** No service has sent anything, which may be the fault of a collector. */
        BLACKOUT,
        FAILURES,
        DELAY,
        OTHER_ERRORS,
        SILENCE;

        boolean isError() {
            return this == FAILURES || this == OTHER_ERRORS;
        }
    }

    /**
     * The requests in the hour before an anomaly, or during it. For errors, {@code some} has the
     * requests with the error, so {@code some / all} is the error rate.
     *
     * @param all the requests that were examined. While traffic has stopped, these are the requests
     *     that were expected
     * @param some for errors, the requests that had the error. For a delay, the slow requests
     *     during it, and those of normal speed before it. For a stop in traffic, the requests that
     *     still arrived during it, and those of an average time step before it
     */
    record Level(RequestSums all, RequestSums some) {
        double share() {
            return all.requests() == 0 ? 0 : Math.min(1, some.requests() / all.requests());
        }
    }

    /**
     * Two anomalies may begin this many time steps apart and still count as simultaneous. Their
     * ends may differ by twice as much.
     */
    private static final int TOLERANCE = 4;

    boolean overlaps(Anomaly other) {
        return from < other.to + other.slack && other.from < to + slack;
    }

    /**
     * Returns whether both anomalies begin and end at about the same time, allowing for how vague
     * their times are if requests are rare.
     */
    boolean coincidesWith(Anomaly other) {
        int tolerance = toleranceWith(other);
        return beginsWith(other)
                && (!isOver || other.to - to <= 2 * tolerance + slack)
                && (!other.isOver || to - other.to <= 2 * tolerance + other.slack);
    }

    private boolean beginsWith(Anomaly other) {
        int tolerance = toleranceWith(other);
        return overlaps(other)
                && from - other.from <= tolerance + slack
                && other.from - from <= tolerance + other.slack;
    }

    private int toleranceWith(Anomaly other) {
        return TOLERANCE + Math.min(2 * TOLERANCE, Math.min(to - from, other.to - other.from) / 10);
    }

    /**
     * Returns whether both anomalies are stops in the traffic of one service that began together.
     */
    boolean stoppedWith(Anomaly other) {
        return kind == Kind.SILENCE
                && other.kind == kind
                && subject.service().equals(other.subject.service())
                && beginsWith(other);
    }

    /**
     * Returns whether both anomalies concern the same error or the same delay, in any route. Two
     * stops in traffic must concern exactly the same service or consumer.
     */
    boolean hasSubjectOf(Anomaly other) {
        return (kind == other.kind || (kind.isError() && other.kind.isError()))
                && (kind == Kind.SILENCE
                        ? subject.equals(other.subject)
                        : subject.ofAllRoutes().equals(other.subject.ofAllRoutes()));
    }

    /**
     * If this anomaly is a stop in traffic, returns how many requests were missing before the given
     * step, assuming that they were spread evenly.
     */
    double missingBefore(int step) {
        return harm
                * exposureUntil.applyAsDouble(Math.min(step, to))
                / exposureUntil.applyAsDouble(to);
    }

    /**
     * Returns whether the hour before the anomaly had at least {@link
     * ChangePointSearch#LEAST_USUAL_REQUESTS} requests to compare it with.
     */
    boolean hasUsualLevel() {
        return before.all.stored() >= ChangePointSearch.LEAST_USUAL_REQUESTS;
    }
}
