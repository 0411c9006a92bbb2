package io.tempo.querier.diagnosis.incident;

import io.tempo.core.index.tracerows.RouteSeries;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Finds the periods in which the bad requests of a signal are far more frequent than in the hour
 * before. A period begins at a step with too many, keeps the limits and the usual level of that
 * moment, and takes the start and the end with the highest likelihood ratio (Levin and Kline, "The
 * cusum test of homogeneity", 1985). What is found thus depends only on the time around it.
 */
final class ChangePointSearch {

    /** A period has at least this many times the usual share of bad requests. */
    private static final double FACTOR = 2.5;

    /**
     * The log-likelihood ratio of a period. It is high, since each step of each series is tried.
     */
    private static final double SIGNIFICANT = 12;

    /**
     * The same for its number of bad steps, since the requests of one stall are not independent.
     */
    private static final double SIGNIFICANT_STEPS = 8;

    /** The log-likelihood ratio that shows that a period is over. */
    private static final double OVER = 7;

    /** A shorter pause does not end a period. It is a minute at the finest step. */
    private static final int PAUSE_STEPS = 6;

    /** After so many steps, a period that has not grown is left as it is. */
    private static final int PATIENCE_STEPS = TimeGrid.USUAL / 2;

    /** With fewer stored requests before a period, there is no usual level. */
    static final int LEAST_USUAL_REQUESTS = 5;

    /** Without a usual level, a period has at least this share of bad requests. */
    private static final double MOST = 0.5;

    /** The share that is assumed without a usual level. */
    private static final double ASSUMED_SHARE = 0.05;

    /** With so many requests in the last hour, a usual level serves for a minute. */
    private static final int STEADY_REQUESTS = 300;

    private final Signal signal;
    private final TimeGrid grid;
    private final int steps;
    private final double longMillis;

    // The limits and the usual level of the latest step, each once it was needed.
    private int latestEnd;
    private Signal.Limits latestLimits;
    private Baseline latestLevel;

    /**
     * A period.
     *
     * @param to the step after its last bad request
     * @param isOver whether later requests show that it has ended
     * @param badSteps the steps in it that have too many bad requests
     * @param score its log-likelihood ratio against the usual level
     */
    record Run(int from, int to, boolean isOver, Baseline usual, int badSteps, double score) {}

    private ChangePointSearch(Signal signal, TimeGrid grid, double longMillis) {
        this.longMillis = longMillis;
        this.signal = signal;
        this.grid = grid;
        this.steps = grid.steps();
    }

    /**
     * The periods of a signal, in the order of their starts.
     *
     * @param longMillis without a usual level, bad requests that took so long are a period however
     *     few they are
     */
    static List<Run> in(Signal signal, TimeGrid grid, double longMillis) {
        return new ChangePointSearch(signal, grid, longMillis).find();
    }

    private List<Run> find() {
        List<Run> found = new ArrayList<>();
        int free = 0;
        for (int step = 0; step < steps; step++) {
            if (!signal.mayBeBad(step) || limitsAt(step).bad(step, step + 1).stored() == 0) {
                continue;
            }
            Baseline usual = usualAt(step);
            if (isBad(usual, step, step + 1)) {
                Run run = growFrom(step, usual);
                boolean isLong =
                        !isKnown(run.usual)
                                && run.usual.limits().bad(run.from, run.to).millis() >= longMillis;
                if (isLong || (run.score >= SIGNIFICANT && isUnusual(run))) {
                    found.add(widened(run, free));
                    free = found.getLast().to;
                }
                // After an hour, a period that goes on is the usual level for a worse one.
                step =
                        Math.max(
                                step,
                                Math.min(Math.max(free, run.to), run.from + TimeGrid.USUAL) - 1);
                free = Math.min(free, step + 1);
            }
        }
        return found;
    }

    /** The step at which the hour ends that a step is compared with. */
    private int usualEnd(int step) {
        int minute = step - step % PAUSE_STEPS;
        return signal.stored(minute - TimeGrid.USUAL, minute) >= STEADY_REQUESTS ? minute : step;
    }

    private Signal.Limits limitsAt(int step) {
        if (latestLimits == null || latestEnd != usualEnd(step)) {
            latestEnd = usualEnd(step);
            latestLimits = signal.limitsAt(latestEnd);
            latestLevel = null;
        }
        return latestLimits;
    }

    private Baseline usualAt(int step) {
        Signal.Limits limits = limitsAt(step);
        if (latestLevel == null) {
            latestLevel = Baseline.before(latestEnd, limits);
        }
        return latestLevel;
    }

    static boolean isKnown(Baseline usual) {
        return usual.all().stored() >= LEAST_USUAL_REQUESTS;
    }

    private static double shareOf(Baseline usual) {
        return isKnown(usual)
                ? (usual.bad().requests() + 0.5) / (usual.all().requests() + 1)
                : ASSUMED_SHARE;
    }

    /** Whether some steps have too many bad requests. */
    private static boolean isBad(Baseline usual, int from, int to) {
        double bad = usual.limits().bad(from, to).requests();
        double least =
                !isKnown(usual)
                        ? MOST
                        : usual.share() >= MOST
                                ? 2
                                : Math.min(FACTOR * usual.share(), (1 + usual.share()) / 2);
        return bad > 0 && bad >= least * usual.limits().all(from, to).requests();
    }

    private Run growFrom(int start, Baseline usual) {
        Signal.Limits limits = usual.limits();
        int from = start;
        int to = start + 1;
        double best = score(usual, from, to);
        boolean isOver = false;
        // The steps since the last one without too many bad requests.
        int latest = start;
        for (int end = to + 1; end <= steps && end - to <= PATIENCE_STEPS && !isOver; end++) {
            // After the pause, steps without requests change nothing.
            if (end - to > PAUSE_STEPS && end < steps && signal.stored(end - 2, end) == 0) {
                continue;
            }
            latest =
                    limits.all(end - 2, end - 1).stored() > 0 && !isBad(usual, end - 2, end - 1)
                            ? end - 1
                            : latest;
            boolean isBad = isBad(usual, end - 1, end);
            if (isBad && score(usual, from, end) > best) {
                best = score(usual, from, end);
                to = end;
            }
            // A few chance requests may have preceded the real start.
            if (isBad && score(usual, latest, end) > best) {
                best = score(usual, latest, end);
                from = latest;
                to = end;
            }
            isOver =
                    !isBad
                            && (long) (end - to) * grid.stepSeconds()
                                    >= PAUSE_STEPS
                                            * RouteSeries.STEP_SECONDS
                                            / (end == steps ? 2 : 1)
                            && recovery(usual, from, to, end) >= OVER;
            if (best < SIGNIFICANT && !isBad(usual, from, end) && end - to >= PAUSE_STEPS) {
                break;
            }
        }
        int first = from;
        for (int later = first + 1; later < to; later++) {
            if (isBad(usual, later, later + 1) && score(usual, later, to) > best) {
                best = score(usual, later, to);
                from = later;
            }
        }
        int badSteps =
                (int)
                        IntStream.range(from, to)
                                .filter(step -> isBad(usual, step, step + 1))
                                .count();
        return new Run(from, to, isOver, usual, badSteps, best);
    }

    /** The log-likelihood ratio for some steps having a share of their own. */
    private static double score(Baseline usual, int from, int to) {
        if (!isBad(usual, from, to)) {
            return 0;
        }
        RequestSums bad = usual.limits().bad(from, to);
        double all = usual.limits().all(from, to).requests();
        // Only stored requests are evidence.
        return divergence(bad.requests(), all, shareOf(usual)) * bad.stored() / bad.requests();
    }

    /** The log-likelihood ratio of the share that was seen against an expected one. */
    private static double divergence(double bad, double all, double expected) {
        double good = Math.max(0, all - bad);
        return (bad == 0 ? 0 : bad * Math.log(bad / (all * expected)))
                + (good == 0 ? 0 : good * Math.log(good / (all * (1 - expected))));
    }

    /**
     * The log-likelihood ratio for the steps after a period having the usual share, and not its
     * own.
     */
    private static double recovery(Baseline usual, int from, int to, int end) {
        Signal.Limits limits = usual.limits();
        RequestSums all = limits.all(to, end);
        if (all.stored() == 0) {
            return 0;
        }
        double inside = limits.bad(from, to).requests() / (limits.all(from, to).requests() + 1);
        double bad = limits.bad(to, end).requests();
        double ratio =
                divergence(bad, all.requests(), inside)
                        - divergence(bad, all.requests(), shareOf(usual));
        return ratio * all.stored() / all.requests();
    }

    /** Whether the hour before is long enough to tell, and had no such steps all the time. */
    private boolean isUnusual(Run run) {
        Baseline usual = run.usual;
        Signal.Limits limits = usual.limits();
        RequestSums bad = limits.bad(run.from, run.to);
        double all = limits.all(run.from, run.to).requests();
        if (!isKnown(usual)) {
            return true;
        }
        double both = (bad.requests() + usual.bad().requests()) / (all + usual.all().requests());
        double ratio =
                divergence(bad.requests(), all, both)
                        + divergence(usual.bad().requests(), usual.all().requests(), both);
        if (ratio * bad.stored() / bad.requests() < SIGNIFICANT) {
            return false;
        }
        IntPredicate hasRequests = step -> limits.all(step, step + 1).stored() > 0;
        IntPredicate isAlike =
                step -> {
                    double some = limits.bad(step, step + 1).requests();
                    return some > 0
                            && 2 * some * all
                                    >= bad.requests() * limits.all(step, step + 1).requests();
                };
        // A run of bad steps counts once, so that an earlier incident does not hide this one.
        double runs =
                IntStream.range(usual.end() - TimeGrid.USUAL, usual.end())
                        .filter(step -> isAlike.test(step) && !isAlike.test(step - 1))
                        .count();
        double expected =
                runs
                        / IntStream.range(usual.end() - TimeGrid.USUAL, usual.end())
                                .filter(hasRequests)
                                .count();
        double alike = IntStream.range(run.from, run.to).filter(isAlike).count();
        double tried = IntStream.range(run.from, run.to).filter(hasRequests).count();
        return runs < 3
                || (alike > expected * tried
                        && divergence(alike, tried, expected) >= SIGNIFICANT_STEPS);
    }

    /**
     * Where bad requests did not occur before, those just before and after a period belong to it.
     */
    private Run widened(Run run, int free) {
        Signal.Limits limits = run.usual.limits();
        int from = run.from;
        int to = run.to;
        if (limits.bad(from - TimeGrid.USUAL, from - PAUSE_STEPS).stored() == 0) {
            from =
                    IntStream.rangeClosed(Math.max(Math.min(free, from), from - PAUSE_STEPS), from)
                            .filter(step -> limits.bad(step, step + 1).stored() > 0)
                            .min()
                            .orElse(from);
            to =
                    1
                            + IntStream.range(to - 1, to + PAUSE_STEPS)
                                    .filter(step -> limits.bad(step, step + 1).stored() > 0)
                                    .max()
                                    .orElse(to - 1);
        }
        return new Run(from, to, run.isOver, run.usual, run.badSteps, run.score);
    }
}
