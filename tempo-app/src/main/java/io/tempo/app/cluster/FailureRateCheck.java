package io.tempo.app.cluster;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.app.clusterpb.Symptom.Kind;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.core.tasks.OutcomeCounter.Counts;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Detects persistent failures of a process's queries, pushes and background tasks from their {@link
 * OutcomeCounter}s. Failures count only after about a minute, so a restart, a stray request or a
 * successful retry is not a symptom. Times are uptimes. Not thread-safe.
 */
final class FailureRateCheck {

    /**
     * How long failures must persist. It is under a minute, so that a task that runs each minute is
     * reported at its second failure.
     */
    private static final Duration MIN_FAILURE_DURATION = Duration.ofSeconds(50);

    /** Failed requests that are further apart are unrelated, even without a success in between. */
    private static final Duration MAX_FAILURE_GAP = Duration.ofMinutes(5);

    private static final double FAILED_QUERY_SHARE = 0.05;

    /**
     * The share of pushes that must fail. It is high, because one misconfigured sender is not the
     * cluster's problem.
     */
    private static final double REFUSED_PUSH_SHARE = 0.5;

    /** Tasks whose failures are ignored: alerts affect no spans, and have their own status page. */
    private static final Set<String> IGNORED_TASKS = Set.of("incident-alerts", "incident-search");

    private final MeterRegistry process;
    private final Map<OutcomeCounter, Streak> streaks = new HashMap<>();

    /** The counts of requests at one moment. */
    record Requests(Counts queries, Counts pushes) {}

    /** Tracks consecutive failures. */
    private static final class Streak {
        final Duration first;
        Duration last;
        Counts counts;

        Streak(Counts counts, Duration now) {
            this.counts = counts;
            first = now;
            last = now;
        }

        boolean lasts(Counts current, Duration now) {
            if (current.failed() > counts.failed()) {
                last = now;
            }
            counts = current;
            return last.minus(first).compareTo(MIN_FAILURE_DURATION) >= 0;
        }
    }

    FailureRateCheck(MeterRegistry process) {
        this.process = process;
    }

    Requests requests() {
        return new Requests(
                OutcomeCounter.ofQueries(process).counts(),
                OutcomeCounter.ofPushes(process).counts());
    }

    /** Forgets the failures so far, since an outage explains them. */
    void reset() {
        streaks.clear();
    }

    /**
     * Adds the detected symptoms to {@code found}, unless it already has their kind.
     *
     * @param old the counts a minute ago
     */
    void check(Requests old, Duration now, Map<Kind, String> found) {
        OutcomeCounter queries = OutcomeCounter.ofQueries(process);
        OutcomeCounter pushes = OutcomeCounter.ofPushes(process);
        share(queries, old.queries, FAILED_QUERY_SHARE, now)
                .ifPresent(text -> found.put(Kind.FAILING_QUERIES, text));
        share(pushes, old.pushes, REFUSED_PUSH_SHARE, now)
                .ifPresent(text -> found.putIfAbsent(Kind.REFUSED_SPANS, text));

        List<OutcomeCounter> tasks = OutcomeCounter.failingTasks(process);
        streaks.keySet().removeIf(one -> one != queries && one != pushes && !tasks.contains(one));
        List<String> reasons = new ArrayList<>();
        for (OutcomeCounter task : tasks) {
            Counts counts = task.counts();
            Streak streak = streaks.get(task);
            if (streak == null || counts.succeeded() > streak.counts.succeeded()) {
                streaks.put(task, new Streak(counts, now));
            } else if (streak.lasts(counts, now) && !IGNORED_TASKS.contains(task.name())) {
                reasons.add(counts.reason());
            }
        }
        if (!reasons.isEmpty()) {
            found.put(Kind.FAILING_TASK, String.join("; ", reasons));
        }
    }

    private Optional<String> share(OutcomeCounter work, Counts old, double limit, Duration now) {
        Counts counts = work.counts();
        long failed = counts.failed() - old.failed();
        long all = failed + counts.succeeded() - old.succeeded();
        if (failed == 0) {
            Streak streak = streaks.get(work);
            if (streak != null
                    && (all > 0 || now.minus(streak.last).compareTo(MAX_FAILURE_GAP) > 0)) {
                streaks.remove(work);
            }
            return Optional.empty();
        }
        boolean lasts =
                streaks.computeIfAbsent(work, _ -> new Streak(counts, now)).lasts(counts, now);
        return lasts && failed > limit * all
                ? Optional.of(
                        "%d of %d %s; the last reason: %s"
                                .formatted(failed, all, work.name(), counts.reason()))
                : Optional.empty();
    }
}
