package io.tempo.querier.diagnosis.incident;

import io.tempo.querier.diagnosis.incident.series.Baseline;
import io.tempo.querier.diagnosis.incident.series.Signal;
import io.tempo.querier.diagnosis.statistics.ErrorFrequencies;

import java.util.List;

/**
 * Distinguishes a real slowdown of several routes from a shift of traffic between them. If a route
 * with many slow requests is added or becomes popular, the service's share of slow requests rises
 * although no route has changed (Simpson's paradox). So each route is compared only with its own
 * baseline, and the evidence from all routes is added up.
 */
final class RouteMix {

    /** The slow requests must be this many times as many as the routes' own baselines predict. */
    private static final double FACTOR = 1.5;

    private RouteMix() {}

    /**
     * Returns whether the routes' own baselines explain the slow requests of a period.
     *
     * @param significant the log-likelihood ratio from which they do not
     */
    static boolean explains(ChangePointSearch.Run run, double significant) {
        List<Signal.Limits> routes = run.usual().limits().routes();
        if (routes.size() < 2) {
            return false;
        }
        double requests = 0;
        double slow = 0;
        double predicted = 0;
        double ratio = 0;
        double excess = 0;
        double variance = 0;
        for (Signal.Limits route : routes) {
            double all = route.all(run.from(), run.to()).stored();
            if (all == 0) {
                continue;
            }
            double bad = route.bad(run.from(), run.to()).stored();
            Baseline usual = Baseline.before(run.usual().end(), route);
            double allBefore = usual.all().stored();
            double badBefore = usual.bad().stored();
            double total = all + allBefore;
            double share = (bad + badBefore) / total;
            requests += all;
            slow += bad;
            predicted += all * badBefore / allBefore;
            ratio +=
                    Math.signum(bad - all * share)
                            * (ErrorFrequencies.divergence(bad, all, share)
                                    + ErrorFrequencies.divergence(badBefore, allBefore, share));
            excess += bad - all * share;
            variance += all * allBefore * share * (1 - share) / (total - 1);
        }
        // The sum of the ratios is noisy with many routes, and the test of Mantel and Haenszel
        // (1959) trusts a baseline of a few requests too much. So both must be significant.
        return slow < Math.min(FACTOR * predicted, (requests + predicted) / 2)
                || ratio < significant
                || excess * excess < significant * variance;
    }
}
