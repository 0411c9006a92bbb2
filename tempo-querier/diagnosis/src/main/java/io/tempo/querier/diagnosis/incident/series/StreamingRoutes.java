package io.tempo.querier.diagnosis.incident.series;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.facts.RouteSeriesKey.Kind;
import io.tempo.core.facts.RouteSeriesKey.Lifetime;
import io.tempo.querier.diagnosis.incident.series.SeriesSet.Term;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the routes that are streams, such as streaming RPCs or WebSockets, so that their long
 * durations and normal ends are not reported as incidents. In a single span, a stream looks the
 * same as a call that hangs until its deadline. So a route counts as a stream only if most of its
 * earliest requests stayed open for a long time ({@link Lifetime}).
 *
 * <p>Many streams normally end with an error, which is then called a <em>regular end</em> and is
 * ignored. An error is a regular end if it ended a third of the stream's first requests. A deadline
 * or cancellation is a regular end too, unless the route used to succeed and at least ten calls in
 * a row then time out. Immutable.
 */
final class StreamingRoutes {

    /** A route is no stream once its quick successes lead its long requests by this many. */
    private static final int LEAD_OF_CALLS = 3;

    /** A route is a stream once its long requests lead by this many, or lead in the end. */
    private static final int LEAD_OF_STREAMS = 20;

    /** An error is regular if it ends this share of a stream's first {@link #FIRST_ENDS}. */
    private static final double REGULAR_SHARE = 1.0 / 3;

    private static final int FIRST_ENDS = 5;

    /** Deadlines are failures once they have taken the place of this many successes in a row. */
    private static final int MISSED_SUCCESSES = 10;

    private final StepGrid grid;
    private final Set<RouteSeriesKey> routes = new HashSet<>();
    private final Set<RouteSeriesKey> regularEnds = new HashSet<>();

    StreamingRoutes(StepGrid grid, List<Term> all) {
        this.grid = grid;
        Map<RouteSeriesKey, List<Term>> candidates = new HashMap<>();
        for (Term term : all) {
            if (term.key().lifetime() != Lifetime.SHORT) {
                candidates.computeIfAbsent(routeOf(term.key()), _ -> new ArrayList<>());
            }
        }
        if (!candidates.isEmpty()) {
            all.stream()
                    .filter(term -> candidates.containsKey(routeOf(term.key())))
                    .forEach(term -> candidates.get(routeOf(term.key())).add(term));
            candidates.forEach(this::examine);
        }
    }

    private static RouteSeriesKey routeOf(RouteSeriesKey key) {
        return RouteSeriesKey.of(key.service(), key.route(), Kind.REQUESTS);
    }

    private void examine(RouteSeriesKey route, List<Term> terms) {
        // Calls whose parent is missing, such as those below a span that is still open, have errors
        // but no requests.
        Predicate<Kind> isCounted =
                route.route().isEmpty() ? Kind::isError : kind -> kind == Kind.REQUESTS;
        long[] lasting =
                counts(
                        terms,
                        key -> isCounted.test(key.kind()) && key.lifetime() != Lifetime.SHORT);
        long[] quick =
                counts(terms, key -> key.kind().isTraffic() && key.lifetime() == Lifetime.SHORT);
        long[] quickErrors =
                counts(terms, key -> key.kind().isError() && key.lifetime() == Lifetime.SHORT);
        long lead = 0;
        for (int step = 0;
                step < grid.steps() && lead > -LEAD_OF_CALLS && lead < LEAD_OF_STREAMS;
                step++) {
            lead += lasting[step] - Math.max(0, quick[step] - quickErrors[step]);
        }
        if (lead <= 0) {
            return;
        }
        routes.add(route);
        boolean mayExpire = !stopsSucceeding(terms, lasting);
        int end = 0;
        long ends = 0;
        while (end < grid.steps() && ends < FIRST_ENDS) {
            ends += lasting[end++];
        }
        Map<RouteSeriesKey, List<Term>> errors =
                terms.stream()
                        .filter(term -> term.key().kind().isError())
                        .filter(term -> term.key().lifetime() != Lifetime.SHORT)
                        .collect(Collectors.groupingBy(term -> term.key().pooled()));
        for (Map.Entry<RouteSeriesKey, List<Term>> error : errors.entrySet()) {
            boolean isExpiry = error.getKey().lifetime() == Lifetime.EXPIRED;
            long early = Arrays.stream(counts(error.getValue(), _ -> true), 0, end).sum();
            // Without requests, nothing shows that such calls did not use to succeed.
            if ((isExpiry && mayExpire)
                    || (!route.route().isEmpty() && early >= REGULAR_SHARE * (double) ends)) {
                regularEnds.add(error.getKey());
            }
        }
    }

    /**
     * Returns whether deadlines replace the successes of a route for a while. Such calls are long
     * work that no longer finishes in time, and their deadline is not a regular end.
     */
    private boolean stopsSucceeding(List<Term> terms, long[] lasting) {
        long[] failed =
                counts(terms, key -> key.kind().isError() && key.lifetime() != Lifetime.SHORT);
        long[] expired = counts(terms, key -> key.lifetime() == Lifetime.EXPIRED);
        long successes = 0;
        long expiredBefore = 0;
        long expiredInARow = 0;
        int first = 0;
        int last = 0;
        for (int step = 0; step < lasting.length; step++) {
            if (lasting[step] > failed[step]) {
                first = successes == 0 ? step : first;
                last = step;
                successes += lasting[step] - failed[step];
                expiredBefore += expiredInARow + expired[step];
                expiredInARow = 0;
                continue;
            }
            expiredInARow += expired[step];
            // Where deadlines are common, several come in a row by chance.
            if (expiredInARow >= MISSED_SUCCESSES
                    && successes >= MISSED_SUCCESSES * (expiredBefore + 1)) {
                double usualRate = successes / (double) grid.seconds(first, last + 1);
                if (usualRate * grid.seconds(last, step) >= MISSED_SUCCESSES) {
                    return true;
                }
            }
        }
        return false;
    }

    private long[] counts(List<Term> terms, Predicate<RouteSeriesKey> test) {
        long[] counts = new long[grid.steps()];
        for (Term term : terms) {
            if (test.test(term.key())) {
                term.cells()
                        .accept((stored, _, requests, _, _) -> {
                            int step = grid.stepOf(stored * term.stepSeconds());
                            if (step >= 0 && step < counts.length) {
                                counts[step] += requests;
                            }
                        });
            }
        }
        return counts;
    }

    /** Returns whether a series belongs to a route that is a stream. */
    boolean isStream(RouteSeriesKey key) {
        return !routes.isEmpty() && routes.contains(routeOf(key));
    }

    /** Returns whether a series counts the regular ends of a stream, which are no errors. */
    boolean isRegularEnd(RouteSeriesKey key) {
        return !regularEnds.isEmpty() && regularEnds.contains(key.pooled());
    }
}
