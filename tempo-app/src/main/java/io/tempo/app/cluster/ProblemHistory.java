package io.tempo.app.cluster;

import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Keeps the current and the recently resolved problems in memory, with their times. Thread-safe.
 */
public final class ProblemHistory {

    static final int MAX_ENDED = 20;

    /**
     * A problem that returns within this time resumes its entry, so a flapping problem is listed
     * once.
     */
    private static final long RESUME_WINDOW_SECONDS = 120;

    /** For how long the symptoms of a problem stay in the reports after its end. */
    private static final long AFTERMATH_SECONDS = 75;

    /**
     * A problem as it was last seen.
     *
     * @param since when it was first listed
     * @param until when it was last listed
     * @param seconds when it was last listed, by the monotonic clock of the reports
     */
    record Entry(ClusterProblem problem, Instant since, Instant until, long seconds) {}

    /** The current problems, and the resolved ones with the latest first. */
    record Snapshot(List<Entry> current, List<Entry> ended) {}

    private final InstantSource clock;
    private List<Entry> current = List.of();
    private final List<Entry> ended = new ArrayList<>();

    public ProblemHistory(InstantSource clock) {
        this.clock = clock;
    }

    /** Records the current problems. Call it periodically, also while the page is not requested. */
    public void update(ReceivedStatusReports reports, long seconds) {
        var _ = update(reports.view(seconds, List.of()), seconds);
    }

    synchronized Snapshot update(ClusterView view, long seconds) {
        Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        ended.addAll(0, current);
        List<ClusterProblem> recent =
                ended.stream()
                        .filter(entry -> seconds - entry.seconds <= AFTERMATH_SECONDS)
                        .map(Entry::problem)
                        .toList();
        current =
                ProblemDetector.of(view, recent, now).stream()
                        .map(problem ->
                                new Entry(problem, resume(problem, seconds, now), now, seconds))
                        .toList();
        ended.subList(Math.min(MAX_ENDED, ended.size()), ended.size()).clear();
        return new Snapshot(current, List.copyOf(ended));
    }

    /** Removes the entry that a problem continues, and returns when the problem began. */
    private Instant resume(ClusterProblem problem, long seconds, Instant now) {
        for (int i = 0; i < ended.size(); i++) {
            Entry before = ended.get(i);
            if (seconds - before.seconds <= RESUME_WINDOW_SECONDS
                    && before.problem.kind().equals(problem.kind())
                    && !Collections.disjoint(before.problem.components(), problem.components())) {
                return ended.remove(i).since;
            }
        }
        return now;
    }
}
