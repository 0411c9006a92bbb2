package io.tempo.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.Eventually;
import io.tempo.hosts.Operation.Outcome;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One fault under traffic: a calm period, the fault, and the recovery. It prints the seconds of
 * degraded service, and fails if they exceed the limits, or if a span is lost, doubled, or missing
 * from an unmarked result. The setters return this object.
 */
final class Trial {

    private static final int CALM_SECONDS = 15;
    private static final int MAX_RECOVERY_SECONDS = 20;
    private static final Pattern WARNING = Pattern.compile("level=(warn|error)");

    /** Begins a fault. */
    @FunctionalInterface
    interface Fault {
        void begin() throws Exception;
    }

    private final Cluster cluster;
    private final List<Eventually.Assertions> checks = new ArrayList<>();
    private final Map<Host, Integer> logLengths = new HashMap<>();
    private Duration length = Duration.ofSeconds(60);
    private long normalAfterSeconds = 20;
    private long maxDegradedSeconds = Long.MAX_VALUE;
    private boolean mayFailQueries;

    Trial(Cluster cluster) {
        this.cluster = cluster;
    }

    Trial lasting(Duration time) {
        length = time;
        return this;
    }

    /** Sets the seconds within which pushes and queries must be normal again. */
    Trial normalAfter(long seconds) {
        normalAfterSeconds = seconds;
        return this;
    }

    /** Limits the number of degraded seconds instead, for a fault that can strike at any time. */
    Trial degradedFor(long seconds) {
        normalAfterSeconds = Long.MAX_VALUE;
        maxDegradedSeconds = seconds;
        return this;
    }

    /** Allows failed queries among the degraded ones. */
    Trial mayFailQueries() {
        mayFailQueries = true;
        return this;
    }

    /**
     * Expects that by the end of the fault, a server has logged a warning and a metric shows it.
     */
    Trial reportedBy(Host server, String metric) {
        logLengths.put(server, 0);
        checks.add(() -> {
            assertThat(server.log().substring(logLengths.get(server)))
                    .as("the log of %s", server)
                    .containsPattern(WARNING);
            assertThat(Http.body(server, TempoImage.HTTP_PORT, "/metrics"))
                    .as("the metrics of %s", server)
                    .containsPattern("(?m)^" + metric);
        });
        return this;
    }

    void run(String name, Fault fault) throws Exception {
        Traffic traffic = cluster.traffic();
        // Kafka's leaders may just have moved, and clients must connect to them before the fault.
        awaitCalm(Instant.now().plusSeconds(CALM_SECONDS));
        logLengths.replaceAll((server, _) -> server.log().length());
        Instant began = Instant.now();
        List<Throwable> unreported = new ArrayList<>();
        try {
            fault.begin();
            Thread.sleep(Duration.between(Instant.now(), began.plus(length)));
            for (Eventually.Assertions check : checks) {
                try {
                    check.check();
                } catch (AssertionError e) {
                    unreported.add(e);
                }
            }
        } finally {
            cluster.heal();
        }
        Instant healed = Instant.now();
        TempoImage.awaitReady(cluster.servers());
        awaitCalm(healed.plusSeconds(CALM_SECONDS));
        Instant ended = Instant.now();

        Timeline pushes = Timeline.of(traffic.pushes(), began, healed);
        Timeline queries = Timeline.of(traffic.queries(), began, healed);
        Timeline laterPushes = Timeline.of(traffic.pushes(), healed, ended);
        Timeline laterQueries = Timeline.of(traffic.queries(), healed, ended);
        System.out.printf(
                "%s, from %s for %d s%n  pushes: %s%n  queries: %s%n"
                        + "  pushes afterwards: %s%n  queries afterwards: %s%n",
                name, began, length.toSeconds(), pushes, queries, laterPushes, laterQueries);

        AtomicInteger doubled = new AtomicInteger();
        Eventually.passes(
                "a count has all acknowledged spans",
                () -> doubled.set(traffic.audit(began.minusSeconds(180))));
        System.out.printf("  spans: none lost, %d doubled%n", doubled.get());
        assertThat(doubled.get()).as("doubled spans").isZero();
        Stream.of(pushes, laterPushes).forEach(some -> checkNone(some, Outcome.FAILED));
        Stream.of(queries, laterQueries).forEach(this::checkQueries);
        for (Timeline during : List.of(pushes, queries)) {
            checkNormal(during, normalAfterSeconds);
            assertThat(during.degradedSeconds())
                    .as("%s", during)
                    .isLessThanOrEqualTo(maxDegradedSeconds);
        }
        Stream.of(laterPushes, laterQueries)
                .forEach(some -> checkNormal(some, MAX_RECOVERY_SECONDS));
        assertThat(unreported).as("what the servers that were cut off do not report").isEmpty();
    }

    private void checkQueries(Timeline queries) {
        checkNone(queries, Outcome.INCOMPLETE);
        checkNone(queries, Outcome.DOUBLED);
        if (!mayFailQueries) {
            checkNone(queries, Outcome.FAILED);
        }
    }

    private static void checkNone(Timeline timeline, Outcome outcome) {
        assertThat(timeline.count(outcome)).as("%s in %s", outcome, timeline).isZero();
    }

    private static void checkNormal(Timeline timeline, long seconds) {
        assertThat(timeline.secondsUntilNormal()).as("%s", timeline).isLessThanOrEqualTo(seconds);
    }

    /** Waits for some good seconds in a row that end after a time. */
    private void awaitCalm(Instant notBefore) {
        Eventually.passes(
                "pushes and queries are normal",
                () -> {
                    Instant now = Instant.now();
                    assertThat(now).isAfter(notBefore);
                    Traffic traffic = cluster.traffic();
                    for (List<Operation> all : List.of(traffic.pushes(), traffic.queries())) {
                        Timeline last = Timeline.of(all, now.minusSeconds(CALM_SECONDS), now);
                        assertThat(last.operations().size()).isGreaterThan(CALM_SECONDS - 2);
                        checkNormal(last, 0);
                    }
                });
    }
}
