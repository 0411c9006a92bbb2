package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;

import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Decides whether an incident is more than {@link Severity#MINOR}. It must last for a while, affect
 * many requests, and be clearly worse than anything that the same routes did in the day before. The
 * rules are tried at each step of the incident, so its severity does not fall while it goes on. An
 * incident that affects only health checks and metrics scrapes stays minor.
 *
 * <p>A small increase in latency should not alert. So the requests of the day before count as slow
 * from a lower threshold: half of the incident's threshold, or 70% of it in the rules for 30
 * minutes or more. That day is read in steps of one minute, or of ten minutes if the tenant has
 * more than about 200 series.
 */
final class SeverityRules {

    /** The reference level that an incident must clearly exceed. */
    private enum Reference {
        DAY_BEFORE,
        /** Keeps an unrelated incident of the day before from hiding a long one. */
        SAME_TIME_YESTERDAY,
        NOTHING
    }

    /**
     * One set of thresholds by which an incident becomes severe.
     *
     * @param seconds how long the anomaly must have lasted
     * @param requests how many stored requests it must have affected
     * @param share which share of its routes' requests it must affect
     * @param margin requests of the reference count as slow even if they were this many duration
     *     buckets faster, each a factor of √2
     */
    private record Rule(int seconds, int requests, double share, Reference reference, int margin) {
        int windowSeconds() {
            return Math.max(seconds, WINDOW_SECONDS);
        }
    }

    /** A restart or a rollout fails requests for less than a minute. */
    private static final List<Rule> FOR_FAILURES =
            List.of(
                    new Rule(60, 10, 0.05, Reference.DAY_BEFORE, 0),
                    new Rule(60, 100, 0.01, Reference.DAY_BEFORE, 0),
                    new Rule(300, 30, 0.5, Reference.NOTHING, 0),
                    new Rule(900, 30, 0.05, Reference.SAME_TIME_YESTERDAY, 0));

    /**
     * For slowdowns, refusals and handled errors. Warm-ups and bursts pass within three minutes,
     * and one heavy user rarely makes half of the requests.
     */
    private static final List<Rule> FOR_OTHERS =
            List.of(
                    new Rule(180, 30, 0.5, Reference.DAY_BEFORE, 2),
                    new Rule(1800, 30, 0.1, Reference.DAY_BEFORE, 1),
                    new Rule(3600, 30, 0.1, Reference.SAME_TIME_YESTERDAY, 1));

    /** The day before is an hour longer than a day, since daily jobs do not start on time. */
    static final int HISTORY_SECONDS = StepGrid.DAY_SECONDS + StepGrid.HOUR_SECONDS;

    /** Today and the reference are compared in windows of at least this length. */
    private static final int WINDOW_SECONDS = 600;

    private static final int CLEARLY_WORSE = 2;

    /**
     * Counts are lowered by this many standard deviations, so that chance at night means little.
     */
    private static final double DEVIATIONS = 1.5;

    private static final int SILENT_SECONDS = 180;

    /** A service that pauses for so long runs on demand, and may be silent for any time. */
    static final int IDLE_SECONDS = 3 * StepGrid.HOUR_SECONDS;

    /** A consumer may pause for less than this while messages are sent, as when it is restarted. */
    private static final int BACKLOG_SECONDS = 300;

    private static final int BACKLOG_MESSAGES = 30;

    /** In series that are aligned at their thresholds, requests from this bucket on are slow. */
    private static final int THRESHOLD = 2;

    /** Bounds the work for a fault that shows in hundreds of routes. */
    private static final int MAX_ANOMALIES_OF_KIND = 10;

    /** Reads series that cover the day before an incident. */
    @FunctionalInterface
    interface History {
        SeriesSet series() throws InterruptedException;
    }

    /**
     * The severity of an incident.
     *
     * @param anomaly the anomaly that makes it so severe
     * @param second the Unix second from which it has been so severe
     */
    record Rating(Severity severity, Anomaly anomaly, long second) {}

    private final DetectedIncident incident;
    private final List<DetectedIncident> recent;
    private final History history;

    private SeverityRules(
            DetectedIncident incident, List<DetectedIncident> recent, History history) {
        this.incident = incident;
        this.recent = recent;
        this.history = history;
    }

    /**
     * Rates an incident. The history is read only if the incident is long and large enough.
     *
     * @param recent the occurrences of the same fault shortly before, which add to its duration
     */
    static Rating rate(DetectedIncident incident, List<DetectedIncident> recent, History history)
            throws InterruptedException {
        SeverityRules rules = new SeverityRules(incident, recent, history);
        // Failures come first, since only they are critical.
        List<Anomaly.Kind> kinds = new ArrayList<>(List.of(Anomaly.Kind.values()));
        kinds.sort(Comparator.comparing(kind -> kind != Anomaly.Kind.FAILURES));
        for (Anomaly.Kind kind : kinds) {
            Optional<Rating> rating = rules.rate(kind);
            if (rating.isPresent()) {
                return rating.get();
            }
        }
        return new Rating(Severity.MINOR, incident.fault().worst(), incident.start());
    }

    private Optional<Rating> rate(Anomaly.Kind kind) throws InterruptedException {
        List<Rating> ratings = new ArrayList<>();
        for (Anomaly anomaly : worstOf(kind)) {
            boolean fails = kind == Anomaly.Kind.FAILURES;
            OptionalInt step =
                    switch (anomaly) {
                        case SilenceAnomaly silence -> severeFrom(silence);
                        case ErrorAnomaly _, DelayAnomaly _ ->
                                new Trial(anomaly).severeFrom(fails ? FOR_FAILURES : FOR_OTHERS);
                    };
            if (step.isPresent()) {
                ratings.add(
                        new Rating(
                                fails ? Severity.CRITICAL : Severity.WARNING,
                                anomaly,
                                anomaly.period().grid().second(step.getAsInt())));
            }
        }
        return ratings.stream().min(Comparator.comparingLong(Rating::second));
    }

    /** Each scope has its own limit, so that many single errors do not displace their sums. */
    private List<Anomaly> worstOf(Anomaly.Kind kind) {
        List<Anomaly> worst = new ArrayList<>();
        Multiset<Anomaly.Scope> scopes = EnumMultiset.create(Anomaly.Scope.class);
        for (Anomaly one : incident.fault().anomalies()) {
            if (one.kind() == kind
                    && one.isHarmful()
                    && scopes.count(one.scope()) < MAX_ANOMALIES_OF_KIND
                    && incident.fault().affectsUsers(one)) {
                scopes.add(one.scope());
                worst.add(one);
            }
        }
        return worst;
    }

    private OptionalInt severeFrom(SilenceAnomaly silence) throws InterruptedException {
        if (silence.period().seconds() < SILENT_SECONDS) {
            return OptionalInt.empty();
        }
        double pause = longestPause(silence);
        double needed =
                pause > IDLE_SECONDS
                        ? Double.POSITIVE_INFINITY
                        : Math.max(SILENT_SECONDS, CLEARLY_WORSE * pause);
        for (int step = silence.from() + 1; step <= silence.to(); step++) {
            long lasted = silence.period().grid().certainSeconds(silence.from(), step);
            if (lasted >= needed
                    || (silence.hasProducers()
                            && lasted >= BACKLOG_SECONDS
                            && silence.storedMissingBefore(step) >= BACKLOG_MESSAGES)) {
                return OptionalInt.of(step);
            }
        }
        return OptionalInt.empty();
    }

    /**
     * Returns the seconds of the longest pause in the day before a silence, since the tenant's
     * first request. Traffic that was not clearly above that of the silence counts as a pause. A
     * step that has fewer requests than a neighbour may have been silent for part of its time.
     */
    private double longestPause(SilenceAnomaly silence) throws InterruptedException {
        SeriesSet series = history.series();
        StepGrid grid = series.grid();
        TimeSeries requests = series.sum(silence.keys());
        TimeSeries ofTenant = series.ofAllEnvironments().allRequests();
        int first = grid.stepOf(silence.period().startSecond() - HISTORY_SECONDS);
        // The step before a silence may already be part of it.
        int end = grid.stepOf(silence.period().startSecond()) - 1;
        double remaining = silence.arrived().stored() / (double) silence.period().seconds();
        // A few requests per step are too noisy, so rates are compared over a longer time.
        long window =
                (long) Math.min(StepGrid.HOUR_SECONDS, SilenceDetector.LEAST_MISSING / remaining);
        double longest = 0;
        double pause = 0;
        for (int step = first; step < end; step++) {
            if (ofTenant.stored(0, step) > 0) {
                double rate = rate(requests, grid, step);
                int since = Math.min(step, grid.stepBefore(step + 1, window));
                boolean isSilent =
                        rate == 0
                                || requests.stored(since, step + 1)
                                        <= CLEARLY_WORSE
                                                * remaining
                                                * (double) grid.seconds(since, step + 1);
                double around =
                        Math.max(rate(requests, grid, step - 1), rate(requests, grid, step + 1));
                double silent =
                        (double) grid.seconds(step, step + 1)
                                * (isSilent ? 1 : 1 - rate / Math.max(rate, around));
                longest = Math.max(longest, pause + silent);
                pause = isSilent ? pause + silent : silent;
            }
        }
        return longest;
    }

    private static double rate(TimeSeries requests, StepGrid grid, int step) {
        return requests.stored(step, step + 1) / (double) grid.seconds(step, step + 1);
    }

    /** The requests that an anomaly is about, and those among them that are affected. */
    private record Counts(StepGrid grid, TimeSeries all, TimeSeries affected) {

        static Counts of(Anomaly anomaly, Map<RouteSeriesKey, Integer> buckets, SeriesSet series) {
            TimeSeries affected = series.sumAligned(buckets, THRESHOLD);
            RouteSeriesKey subject = anomaly.subject();
            return new Counts(
                    series.grid(),
                    anomaly instanceof ErrorAnomaly ? series.requestsTo(subject) : affected,
                    affected);
        }

        double share(int from, int to, int bucket) {
            double bad = affected.between(from, to, bucket).requests();
            return bad == 0 ? 0 : Math.min(1, bad / all.between(from, to).requests());
        }

        /** Returns a cautious estimate of the share in the window that ends before a step. */
        double leastShare(int end, int windowSeconds, int bucket) {
            int from = grid.stepBefore(end, windowSeconds);
            double stored = affected.stored(from, end, bucket);
            return stored <= DEVIATIONS * DEVIATIONS
                    ? 0
                    : share(from, end, bucket) * (1 - DEVIATIONS / Math.sqrt(stored));
        }
    }

    /** Applies rules to one anomaly of errors or of slow requests. */
    private final class Trial {
        private final Anomaly anomaly;

        /** Null until the anomaly has lasted long enough for a rule. */
        private Counts today;

        /** The highest share of the day before, by the window's length and the bucket. */
        private final Map<List<Integer>, Double> worstOfDay = new HashMap<>();

        /** Null until it is needed. */
        private Counts before;

        Trial(Anomaly anomaly) {
            this.anomaly = anomaly;
        }

        OptionalInt severeFrom(List<Rule> rules) throws InterruptedException {
            long earlier = recent.stream().mapToLong(one -> one.end() - one.start()).sum();
            if (rules.stream()
                    .allMatch(rule -> earlier + anomaly.period().seconds() < rule.seconds)) {
                return OptionalInt.empty();
            }
            today = Counts.of(anomaly, anomaly.buckets(), incident.series());
            int first =
                    recent.isEmpty()
                            ? anomaly.from()
                            : Math.min(
                                    anomaly.from(), today.grid.stepOf(recent.getFirst().start()));
            for (int end = anomaly.from() + 1; end <= anomaly.to(); end++) {
                long lasted = earlier + today.grid.certainSeconds(anomaly.from(), end);
                double requests = today.affected.stored(first, end, THRESHOLD);
                for (Rule rule : rules) {
                    if (lasted >= rule.seconds && requests >= rule.requests && holds(rule, end)) {
                        return OptionalInt.of(end);
                    }
                }
            }
            return OptionalInt.empty();
        }

        /**
         * Tries each duration from the threshold upwards, so that a mild slowdown on the day before
         * does not hide a large one.
         */
        private boolean holds(Rule rule, int end) throws InterruptedException {
            int window = rule.windowSeconds();
            int from = Math.max(anomaly.from(), today.grid.stepBefore(end, window));
            for (int bucket = THRESHOLD;
                    bucket < RouteSeries.BUCKETS && today.share(from, end, bucket) >= rule.share;
                    bucket++) {
                double share = today.leastShare(end, window, bucket);
                if (rule.reference == Reference.NOTHING
                        || share > CLEARLY_WORSE * reference(rule, end, bucket - rule.margin)) {
                    return true;
                }
            }
            return false;
        }

        private double reference(Rule rule, int end, int bucket) throws InterruptedException {
            if (before == null) {
                SeriesSet series = history.series();
                before = Counts.of(anomaly, comparable(series), series);
            }
            long start = incident.start();
            int window = rule.windowSeconds();
            if (rule.reference == Reference.DAY_BEFORE) {
                // Earlier occurrences are not normal, nor is the time in which a fault crept in.
                long last = (recent.isEmpty() ? start : recent.getFirst().start()) - 2L * window;
                return worstOfDay.computeIfAbsent(
                        List.of(window, bucket),
                        _ -> worst(start - HISTORY_SECONDS, last, window, bucket));
            }
            long yesterday = today.grid.second(end) - StepGrid.DAY_SECONDS;
            return worst(
                    yesterday - StepGrid.HOUR_SECONDS,
                    Math.min(start, yesterday + StepGrid.HOUR_SECONDS),
                    window,
                    bucket);
        }

        /**
         * Returns the series to compare with: for errors, those with any error of their kind,
         * except the usual ones, which would hide a new error.
         */
        private Map<RouteSeriesKey, Integer> comparable(SeriesSet series) {
            Map<RouteSeriesKey, Integer> buckets = new HashMap<>(anomaly.buckets());
            if (anomaly instanceof ErrorAnomaly errors) {
                ErrorRates rates = new ErrorRates(incident.series());
                String route = errors.subject().route();
                RouteSeriesKey.Kind kind =
                        errors.fails()
                                ? RouteSeriesKey.Kind.FAILURES
                                : RouteSeriesKey.Kind.OTHER_ERRORS;
                series
                        .keysOf(
                                errors.subject().service(),
                                route,
                                key ->
                                        key.kind() == kind
                                                && key.isProbe() == errors.subject().isProbe())
                        .stream()
                        .filter(key -> !rates.isUsual(key.error(), anomaly))
                        .forEach(key -> buckets.put(key, 0));
            }
            return buckets;
        }

        /** Returns the highest share in the windows that end between two Unix seconds. */
        private double worst(long first, long last, int window, int bucket) {
            double worst = 0;
            for (int end = before.grid.stepOf(first); end <= before.grid.stepOf(last); end++) {
                worst = Math.max(worst, before.leastShare(end, window, bucket));
            }
            return worst;
        }
    }
}
