package io.tempo.querier.diagnosis.incident;

import static io.tempo.querier.diagnosis.statistics.ErrorFrequencies.divergence;

import io.tempo.core.facts.RouteSeries;
import io.tempo.querier.diagnosis.incident.series.AnomalyPeriod;
import io.tempo.querier.diagnosis.incident.series.BadRequestRate;
import io.tempo.querier.diagnosis.incident.series.Baseline;
import io.tempo.querier.diagnosis.incident.series.RequestSums;
import io.tempo.querier.diagnosis.incident.series.Signal;
import io.tempo.querier.diagnosis.incident.series.StepCounts;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.statistics.ErrorFrequencies;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Finds the periods in which far more requests failed or were slow than in the hour before. Such
 * requests are called "bad" here, and a {@link Signal} tells which they are.
 *
 * <p>A candidate period begins at a time step with too many bad requests. The hour before that step
 * remains the baseline for the whole period. The period's start and end are chosen to maximize the
 * likelihood ratio of a raised rate of bad requests to the baseline's rate (Levin and Kline, "The
 * cusum test of homogeneity", 1985). So a period depends only on the time around it, and not on the
 * range that was queried.
 */
final class ChangePointSearch {

    /**
     * A period is an anomaly only if its share of failed or slow requests is at least this many
     * times that of the hour before.
     */
    private static final double FACTOR = 2.5;

    /**
     * The log-likelihood ratio that a period's failed or slow requests must reach, against the hour
     * before. It is high, because every step of every time series is tested.
     */
    private static final double SIGNIFICANT = 12;

    /**
     * A second threshold of significance, as a log-likelihood ratio, for services that often have
     * short bursts of failed or slow requests. A period must then also have significantly more
     * affected time steps than the hour before. Counting requests is not enough, because one short
     * stall hits many requests at once.
     */
    private static final double SIGNIFICANT_STEPS = 8;

    /**
     * The log-likelihood ratio by which later requests must look normal again for an anomaly to
     * count as over.
     */
    private static final double OVER = 7;

    /**
     * An anomaly ends only after requests have been normal for this many times ten seconds, which
     * is one minute. If the data ends sooner, half of that is enough.
     */
    private static final int PAUSE_STEPS = 6;

    /**
     * The search for the end of an anomaly stops this many time steps after the best end found so
     * far.
     */
    private static final int PATIENCE_STEPS = StepGrid.USUAL / 2;

    /**
     * The hour before an anomaly needs at least this many stored requests; with fewer, the normal
     * level counts as unknown.
     */
    static final int LEAST_USUAL_REQUESTS = 5;

    /**
     * If the hour before has too few requests to compare with, at least this share of a period's
     * requests must fail or be slow.
     */
    private static final double MOST = 0.5;

    /**
     * The share of failed or slow requests that is assumed to be normal if the hour before has too
     * few requests.
     */
    private static final double ASSUMED_SHARE = 0.05;

    /**
     * If the hour before a time step has at least this many requests, its share of failed or slow
     * ones changes only slowly. To save work, that share is then computed only once in {@link
     * #PAUSE_STEPS} steps.
     */
    private static final int STEADY_REQUESTS = 300;

    /** A fault that pauses for up to this long, or for a tenth of its time, is one period. */
    static final int GAP_SECONDS = 120;

    private final Signal signal;
    private final List<AnomalyPeriod> outages;
    private final StepGrid grid;
    private final int steps;
    private final double longMillis;

    // Caches the thresholds for "slow" and the totals of the hour before the step that was examined
    // last. Each is computed on first use.
    private int latestEnd;
    private Signal.Limits latestLimits;
    private Baseline latestLevel;

    /** Created on first use, since most series have no candidate period. */
    private StepCounts stepCounts;

    /**
     * Consecutive time steps in which unusually many requests failed or were slow.
     *
     * @param to the step after the last such request
     * @param isOver whether later requests show that the run has ended
     * @param usual the hour before, which the run is compared with
     * @param badSteps how many of its steps have unusually many such requests
     * @param score its log-likelihood ratio against the hour before
     */
    record Run(int from, int to, boolean isOver, Baseline usual, int badSteps, double score) {
        BadRequestRate inside() {
            return BadRequestRate.of(usual.limits(), from, to);
        }

        Run through(Run later) {
            return new Run(
                    from,
                    later.to,
                    later.isOver,
                    usual,
                    badSteps + later.badSteps,
                    score + later.score);
        }
    }

    private ChangePointSearch(
            Signal signal, StepGrid grid, double longMillis, List<AnomalyPeriod> outages) {
        this.outages = outages;
        this.longMillis = longMillis;
        this.signal = signal;
        this.grid = grid;
        this.steps = grid.steps();
    }

    /**
     * Returns the periods in which far more requests failed or were slow than in the hour before,
     * ordered by their start.
     *
     * @param longMillis if the hour before has too few requests to compare with, a period also
     *     counts if its failed or slow requests took this long in total, however few they are
     * @param outages times whose requests must not serve as a baseline
     */
    static List<Run> in(
            Signal signal, StepGrid grid, double longMillis, List<AnomalyPeriod> outages) {
        return new ChangePointSearch(signal, grid, longMillis, outages).find();
    }

    private List<Run> find() {
        List<Run> found = new ArrayList<>();
        // The period that ends last. Others may lie within it.
        Run last = null;
        int free = 0;
        for (int step = 0; step < steps; step++) {
            if (!signal.mayBeBad(step)) {
                continue;
            }
            boolean keepsBaseline = last != null && keepsBaseline(last, step);
            Signal.Limits limits = keepsBaseline ? last.usual.limits() : limitsAt(step);
            if (limits.bad(step, step + 1).stored() == 0) {
                continue;
            }
            Baseline usual = keepsBaseline ? last.usual : usualAt(step);
            if (isBad(usual, step, step + 1)) {
                Run run = growFrom(step, usual);
                boolean isLong =
                        !isKnown(run.usual) && run.inside().bad().storedMillis() >= longMillis;
                if (isLong || (run.score >= SIGNIFICANT && isUnusual(run))) {
                    if (RouteMix.explains(run, SIGNIFICANT)) {
                        // A real slowdown may follow, so go on with a baseline that knows the mix.
                        step = Math.max(step, Math.min(run.to, run.from + StepGrid.SLICE) - 1);
                        continue;
                    }
                    Run whole = widened(run, free);
                    if (keepsBaseline && continues(last, whole)) {
                        found.remove(last);
                        whole = last.through(whole);
                    }
                    found.add(whole);
                    last = last == null || whole.to >= last.to ? whole : last;
                    free = whole.to;
                }
                // Resume after this period, but at most an hour after its start. A worsening of an
                // ongoing fault is then found against the fault itself.
                step =
                        Math.max(
                                step,
                                Math.min(Math.max(free, run.to), run.from + StepGrid.USUAL) - 1);
                free = Math.min(free, step + 1);
            }
        }
        return found;
    }

    /**
     * Returns whether a step soon after a period is compared with the baseline of that period. It
     * is not if the time since has been normal on average, as with bursts that have always been
     * there.
     */
    private boolean keepsBaseline(Run run, int step) {
        return isKnown(run.usual)
                && step >= run.to
                && distorts(run.from, run.to, step)
                && isBad(run.usual, run.usual.end(), step)
                && signal.distortsBaseline(run.inside().value())
                && grid.seconds(run.usual.end(), step)
                        < Math.max(StepGrid.DAY_SECONDS, 2 * grid.usualSeconds());
    }

    /**
     * Returns whether a fault would distort the baseline of a later step. It does while it may
     * recur, and while it is more than a third of the time since its start, for up to an hour.
     */
    private boolean distorts(int from, int to, int step) {
        return grid.seconds(to, step)
                <= Math.clamp(
                        2 * grid.seconds(from, to),
                        IncidentFinder.RECURRENCE.toSeconds(),
                        grid.usualSeconds());
    }

    private boolean continues(Run earlier, Run later) {
        return grid.seconds(earlier.to, later.from)
                <= Math.clamp(
                        grid.seconds(earlier.from, earlier.to) / 10,
                        GAP_SECONDS,
                        IncidentFinder.RECURRENCE.toSeconds());
    }

    /**
     * Returns the time step at which the hour of comparison for {@code step} ends. This is normally
     * {@code step} itself. With plenty of traffic, it is rounded down to a multiple of {@link
     * #PAUSE_STEPS}, so that neighbouring steps can share the totals of one hour. After an outage,
     * it is the start of the outage: requests that fail at once would make the recovery look slow.
     */
    private int usualEnd(int step) {
        int end = step;
        for (AnomalyPeriod outage : outages) {
            if (step >= Math.max(outage.from(), outage.to() - PAUSE_STEPS)
                    && distorts(outage.from(), outage.to(), step)) {
                end = Math.min(end, outage.from());
            }
        }
        if (end < step || grid.isCoarse(step)) {
            return end;
        }
        int minute = step - step % PAUSE_STEPS;
        return signal.stored(minute - StepGrid.USUAL, minute) >= STEADY_REQUESTS ? minute : step;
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

    /**
     * Returns whether the steps from {@code from} to before {@code to} have a much higher share of
     * failed or slow requests than {@code usual}, the hour before.
     */
    private static boolean isBad(Baseline usual, int from, int to) {
        double bad = usual.limits().bad(from, to).requests();
        double share = usual.share();
        double least = isKnown(usual) ? Math.min(FACTOR * share, (1 + share) / 2) : MOST;
        return bad > 0
                && (share < MOST || !isKnown(usual))
                && bad >= least * usual.limits().all(from, to).requests();
    }

    private Run growFrom(int start, Baseline usual) {
        Signal.Limits limits = usual.limits();
        int from = start;
        int to = start + 1;
        double best = score(usual, from, to);
        boolean isOver = false;
        // The step after the most recent one whose requests were normal.
        int latest = start;
        for (int end = to + 1; end <= steps && end - to <= PATIENCE_STEPS && !isOver; end++) {
            // Once requests have been normal for PAUSE_STEPS, steps without any requests change
            // nothing, so skip them.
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
            // Try a later start too: a few chance errors or slow requests may have preceded the
            // real fault.
            if (isBad && score(usual, latest, end) > best) {
                best = score(usual, latest, end);
                from = latest;
                to = end;
            }
            isOver =
                    !isBad
                            && grid.seconds(to, end)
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

    /**
     * Returns the log-likelihood ratio for the given steps having a higher share of failed or slow
     * requests than the hour before; 0 unless {@link #isBad} holds for them.
     */
    private static double score(Baseline usual, int from, int to) {
        if (!isBad(usual, from, to)) {
            return 0;
        }
        return evidence(BadRequestRate.of(usual.limits(), from, to), shareOf(usual), usual);
    }

    /**
     * Returns the {@link ErrorFrequencies#divergence} of the stored requests, since those inferred
     * from sampling weights are no evidence. A sampler may keep more of the bad requests than of
     * the others.
     *
     * @param usual tells how the others are sampled if none of them is stored
     */
    private static double evidence(BadRequestRate observed, double expected, Baseline usual) {
        RequestSums bad = observed.bad();
        RequestSums good = observed.all().minus(bad);
        double ofGood = (good.stored() > 0 ? good : usual.all().minus(usual.bad())).storedShare();
        double ofBad = bad.stored() > 0 ? bad.storedShare() : ofGood;
        return divergence(
                bad.stored(),
                observed.all().stored(),
                ofBad == ofGood
                        ? expected
                        : expected * ofBad / (expected * ofBad + (1 - expected) * ofGood));
    }

    /**
     * Returns the evidence that an anomaly ended at the step {@code to}: the log-likelihood ratio
     * for the steps from there to before {@code end} having the normal share of failed or slow
     * requests, rather than the anomaly's.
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

    /**
     * Returns whether a period of failed or slow requests stands out from the hour before it. That
     * hour must have enough requests for the difference to be significant, and must not have
     * similar bursts all the time. If it has almost no requests, the period always stands out.
     */
    private boolean isUnusual(Run run) {
        Baseline usual = run.usual;
        Signal.Limits limits = usual.limits();
        RequestSums bad = limits.bad(run.from, run.to);
        double all = limits.all(run.from, run.to).requests();
        if (!isKnown(usual)) {
            // If a sampler keeps few good requests, two more of them must not tip the balance.
            RequestSums good = limits.all(0, steps).minus(limits.bad(0, steps));
            double doubt = 2 * (1 / good.storedShare() - 1 / bad.storedShare());
            return doubt < 1 || bad.requests() >= MOST * (all + doubt);
        }
        double both = (bad.requests() + usual.bad().requests()) / (all + usual.all().requests());
        double ratio =
                evidence(run.inside(), both, usual)
                        + evidence(new BadRequestRate(usual.all(), usual.bad()), both, usual);
        if (ratio < SIGNIFICANT) {
            return false;
        }
        if (stepCounts == null) {
            stepCounts = new StepCounts(steps);
        }
        IntPredicate hasRequests = step -> stepCounts.hasRequests(limits, step);
        IntPredicate isAlike = step -> stepCounts.resembles(limits, step, bad.requests(), all);
        // Consecutive steps with many failed or slow requests count as one burst, so that an
        // earlier incident does not hide this one.
        double runs = 0;
        int withRequests = 0;
        boolean wasAlike = isAlike.test(usual.end() - StepGrid.USUAL - 1);
        for (int step = usual.end() - StepGrid.USUAL; step < usual.end(); step++) {
            boolean isNowAlike = isAlike.test(step);
            runs += isNowAlike && !wasAlike ? 1 : 0;
            withRequests += hasRequests.test(step) ? 1 : 0;
            wasAlike = isNowAlike;
        }
        double expected = runs / withRequests;
        double alike = IntStream.range(run.from, run.to).filter(isAlike).count();
        double tried = IntStream.range(run.from, run.to).filter(hasRequests).count();
        return runs < 3
                || (alike > expected * tried
                        && divergence(alike, tried, expected) >= SIGNIFICANT_STEPS);
    }

    /**
     * Extends a period by up to {@link #PAUSE_STEPS} time steps at each end, to include stray
     * failed or slow requests there. It does so only if the hour before had none, since the stray
     * ones must then belong to the same fault. The period is not extended to before the step {@code
     * free}.
     */
    private Run widened(Run run, int free) {
        Signal.Limits limits = run.usual.limits();
        int from = run.from;
        int to = run.to;
        if (!grid.isCoarse(from - PAUSE_STEPS)
                && limits.bad(from - StepGrid.USUAL, from - PAUSE_STEPS).stored() == 0) {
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
