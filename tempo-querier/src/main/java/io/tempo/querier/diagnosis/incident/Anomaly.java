package io.tempo.querier.diagnosis.incident;

import io.tempo.core.index.tracerows.SeriesKey;

import java.util.Map;
import java.util.function.IntToDoubleFunction;

/**
 * Some steps in which one thing differed from the hour before.
 *
 * @param subject what differed; its route is "" if that concerns all routes. Of the silence of all
 *     services, the service is "" too
 * @param to the step after the last
 * @param isOver whether later requests show that it has ended
 * @param slack by so many steps its start and its end may be off, since requests are rare
 * @param harm the requests that had an error or are missing, or the milliseconds that were added
 * @param isHarmful whether it would be an incident by itself
 * @param buckets as {@link Signal.Limits#buckets}; of a silence, the series that were silent
 * @param exposureUntil of a silence, the steps or the sent messages from its start to before a step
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

    /** In the order in which they explain each other. */
    enum Kind {
        /** All services have sent nothing, which may be the fault of a collector. */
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
     * The requests of a time.
     *
     * @param all those that were judged; of a silence, those that were expected
     * @param some the bad ones; before a delay, the good ones; of a silence, those that came, and
     *     before it those of one step
     */
    record Level(RequestSums all, RequestSums some) {
        double share() {
            return all.requests() == 0 ? 0 : Math.min(1, some.requests() / all.requests());
        }
    }

    /** Steps by which the consequences of one fault may begin and end apart. */
    private static final int TOLERANCE = 4;

    boolean overlaps(Anomaly other) {
        return from < other.to + other.slack && other.from < to + slack;
    }

    /** Whether both begin and end together, as far as their requests tell. */
    boolean coincidesWith(Anomaly other) {
        int tolerance =
                TOLERANCE
                        + Math.min(2 * TOLERANCE, Math.min(to - from, other.to - other.from) / 10);
        return overlaps(other)
                && from - other.from <= tolerance + slack
                && other.from - from <= tolerance + other.slack
                && (!isOver || other.to - to <= 2 * tolerance + slack)
                && (!other.isOver || to - other.to <= 2 * tolerance + other.slack);
    }

    /** Whether both are about the same errors or time in whichever routes, or one silent sender. */
    boolean hasSubjectOf(Anomaly other) {
        return (kind == other.kind || (kind.isError() && other.kind.isError()))
                && (kind == Kind.SILENCE
                        ? subject.equals(other.subject)
                        : subject.ofAllRoutes().equals(other.subject.ofAllRoutes()));
    }

    /** Of a silence, the requests that were missing before a step, if they were spread evenly. */
    double missingBefore(int step) {
        return harm
                * exposureUntil.applyAsDouble(Math.min(step, to))
                / exposureUntil.applyAsDouble(to);
    }

    /** Whether there was a usual level to compare it with. */
    boolean hasUsualLevel() {
        return before.all.stored() >= ChangePointSearch.LEAST_USUAL_REQUESTS;
    }
}
