package io.tempo.querier.diagnosis.incident;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.AnomalyPeriod;

import java.util.Map;
import java.util.Set;

/**
 * A period in which one time series differed from its baseline, such as the rate of an error or the
 * time spent in a dependency.
 */
sealed interface Anomaly permits ErrorAnomaly, DelayAnomaly, SilenceAnomaly {

    /**
     * Ranks anomalies, so that likely causes come before their consequences. The names are hashed
     * into the IDs of incidents.
     */
    enum Kind {
        /** No service has sent anything, which may be the fault of a collector. */
        BLACKOUT,
        FAILURES,
        DELAY,
        OTHER_ERRORS,
        SILENCE
    }

    /** How many errors an anomaly adds up. */
    enum Scope {
        /** One error; also the scope of delays and silences. */
        SINGLE,
        /** Many similar errors; see {@link ErrorPools}. */
        POOL,
        /** All failures of a route or a service. */
        ALL;

        /** Begins the error in the subject of a pool, and no error's ID. */
        static final String POOL_MARK = "*";

        static Scope of(RouteSeriesKey errors) {
            return errors.error().isEmpty()
                    ? ALL
                    : errors.error().startsWith(POOL_MARK) ? POOL : SINGLE;
        }
    }

    Kind kind();

    default Scope scope() {
        return Scope.SINGLE;
    }

    /**
     * Returns what differed. Its route is "" if the anomaly concerns all routes. If all services
     * were silent, its service is "" too.
     */
    RouteSeriesKey subject();

    AnomalyPeriod period();

    /** Returns a size by which anomalies of the same kind can be compared. */
    double harm();

    /** Returns whether the anomaly would be an incident by itself. */
    boolean isHarmful();

    /**
     * Returns the series that show the anomaly, each with the lowest duration bucket that counts as
     * slow; 0 unless it is a delay.
     */
    Map<RouteSeriesKey, Integer> buckets();

    /** Returns whether both concern the same error or delay in any route, or the same traffic. */
    default boolean hasSubjectOf(Anomaly other) {
        return getClass() == other.getClass()
                && subject().ofAllRoutes().equals(other.subject().ofAllRoutes());
    }

    default Set<RouteSeriesKey> keys() {
        return buckets().keySet();
    }

    default int from() {
        return period().from();
    }

    default int to() {
        return period().to();
    }

    default boolean isOver() {
        return period().isOver();
    }

    default boolean overlaps(Anomaly other) {
        return period().overlaps(other.period());
    }

    default boolean coincidesWith(Anomaly other) {
        return period().coincidesWith(other.period());
    }
}
