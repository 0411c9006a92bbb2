package io.tempo.junit;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/**
 * Assertions on the traces that a TraceQL query finds among the spans of the current test. They
 * wait, because exporters send spans in batches. Immutable.
 */
public final class TraceAssert {

    /**
     * How long to wait before a trace counts as absent. OpenTelemetry's SDKs send a batch every 5
     * seconds by default.
     */
    private static final Duration ABSENCE_WAIT = Duration.ofSeconds(6);

    private static final Duration PRESENCE_WAIT = Duration.ofSeconds(15);

    /** How long an exact count must hold. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(1);

    private static final int DRAWN_TRACES = 3;
    private static final long POLL_MILLIS = 100;

    private final TestScope scope;
    private final String query;
    private final Duration presenceWait;
    private final Duration absenceWait;

    TraceAssert(TestScope scope, String query) {
        this(scope, query, PRESENCE_WAIT, ABSENCE_WAIT);
    }

    private TraceAssert(
            TestScope scope, String query, Duration presenceWait, Duration absenceWait) {
        this.scope = scope;
        this.query = query;
        this.presenceWait = presenceWait;
        this.absenceWait = absenceWait;
    }

    /** Returns assertions on this query with another time to wait. With zero they look once. */
    public TraceAssert within(Duration wait) {
        return new TraceAssert(scope, query, wait, wait);
    }

    /**
     * Waits until exactly this many traces match, by default for up to 15 seconds. Then waits
     * another second, or the time to wait if that is shorter, and fails if the number changes. Zero
     * is {@link #hasNoTraces}.
     *
     * @return the traces, newest first
     * @throws AssertionError with the conditions that matched nothing and the nearest trace
     */
    public List<Trace> hasTraces(int count) {
        if (count < 0) {
            throw new IllegalArgumentException("expected a count of 0 or more, found " + count);
        }
        if (count == 0) {
            hasNoTraces();
            return List.of();
        }
        long began = System.nanoTime();
        List<String> ids = poll(presenceWait, found -> found == count);
        if (ids.size() == count) {
            ids =
                    poll(
                            presenceWait.compareTo(SETTLE_TIME) < 0 ? presenceWait : SETTLE_TIME,
                            found -> found != count);
        }
        if (ids.size() != count) {
            throw failure(
                    MismatchExplainer.traces(count),
                    ids,
                    began,
                    ids.size() < count ? MismatchExplainer.of(scope, query) : drawn(ids));
        }
        return ids.stream().map(scope::trace).toList();
    }

    /** Like {@link #hasTraces(int)}, for one trace or more. */
    public List<Trace> hasTraces() {
        long began = System.nanoTime();
        List<String> ids = poll(presenceWait, found -> found > 0);
        if (ids.isEmpty()) {
            throw failure("at least 1 trace", ids, began, MismatchExplainer.of(scope, query));
        }
        return ids.stream().map(scope::trace).toList();
    }

    /**
     * Checks that no trace matches for the whole wait, by default 6 seconds, and prints to standard
     * output how long that was. Warns on standard error if no span arrived, or none has a key that
     * the query names.
     *
     * @throws AssertionError as soon as a trace matches, with that trace; or if the query names a
     *     key that the spans have in another spelling, such as {@code db.system} for {@code
     *     db.system.name}
     */
    public void hasNoTraces() {
        long began = System.nanoTime();
        List<String> ids = poll(absenceWait, found -> found > 0);
        if (!ids.isEmpty()) {
            throw failure("no traces", ids, began, drawn(ids));
        }
        MismatchExplainer.checkAbsence(scope, query)
                .forEach(warning ->
                        System.err.println("tempo: WARNING: " + warning + " (" + query + ")"));
        System.out.println("tempo: no trace matched in " + secondsSince(began) + ": " + query);
    }

    private String drawn(List<String> ids) {
        return ids.stream()
                        .limit(DRAWN_TRACES)
                        .map(id -> scope.trace(id).toString())
                        .collect(Collectors.joining("\n"))
                + (ids.size() > DRAWN_TRACES
                        ? "\nand " + (ids.size() - DRAWN_TRACES) + " more"
                        : "");
    }

    /** Searches until the number of traces is the awaited one or the time is over. */
    private List<String> poll(Duration wait, IntPredicate awaited) {
        long began = System.nanoTime();
        while (true) {
            // Checked first, so that the last search sees all that arrived in time.
            boolean last = System.nanoTime() - began >= wait.toNanos();
            List<String> ids = scope.search(query);
            if (last || awaited.test(ids.size())) {
                return ids;
            }
            try {
                Thread.sleep(POLL_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted while waiting for " + query, e);
            }
        }
    }

    private AssertionError failure(String expected, List<String> ids, long began, String details) {
        return new AssertionError(
                "Expected %s but found %d after %s for\n  %s\n%s"
                        .formatted(expected, ids.size(), secondsSince(began), query, details));
    }

    private static String secondsSince(long nanos) {
        return String.format(Locale.ROOT, "%.1f s", (double) (System.nanoTime() - nanos) / 1e9);
    }
}
