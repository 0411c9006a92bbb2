package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.config.OverrideLimits.TraceRetention;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A deletion does not depend on how traces are divided among blocks. Service {@code web} has the
 * spans 11, 12 (failed) and 21. Service {@code billing} sends only log records: 13 in trace 1, and
 * 31 in trace 3, which has no spans.
 */
class DividedTracesTest {
    private static final List<List<List<Integer>>> DIVISIONS =
            List.of(
                    List.of(List.of(11, 12, 13, 21, 31)),
                    List.of(List.of(11, 12, 21), List.of(13, 31)),
                    List.of(List.of(11, 13, 31), List.of(12, 21)),
                    List.of(List.of(13), List.of(12, 31), List.of(11, 21)));

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    { resource.service.name = "billing" }                   ; [21]
                    { .service.name = "billing" }                           ; [21]
                    { instrumentation:name = "billing-logger" }             ; [21]
                    { resource.service.name = "billing" || name = "none" }  ; [21]
                    { resource.service.name = "billing" } | count() > 0     ; [21]
                    { status = error } > { resource.service.name != "web" } ; [21, 31]
                    { event.exception.message = "secret" }                  ; [21]
                    { resource.service.name != "billing" }                  ; [31]
                    { } | count() = 2                                       ; [21, 31]
                    """)
    void redactionSeesLogRecords(String query, String left) throws IOException {
        for (List<List<Integer>> division : DIVISIONS) {
            for (boolean hasTimeRange : List.of(false, true)) {
                Simulation world = new Simulation();
                world.policies.put(
                        TENANT,
                        new CompactionPolicy(true, Duration.ZERO, Simulation.KEEP.retention()));
                Simulation.Server server = start(world, division);
                Instant from = hasTimeRange ? world.clock.instant().minusSeconds(60) : null;
                RedactionSelector traces = new RedactionSelector(List.of(), query, from, null);

                server.scheduler.redactions().submit(TENANT, traces, false, "test");
                for (int step = 0; step < 8; step++) {
                    server.turn();
                    server.workAll();
                }

                assertThat(world.spans()).as("%s from %s", division, from).hasToString(left);
            }
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            textBlock =
                    """
                    { resource.service.name = "billing" }  ; [11, 12, 13, 21]
                    { resource.service.name != "web" }     ; [11, 12, 13, 21]
                    { status = ok }                        ; [11, 12, 13, 21, 31]
                    { } | count() > 2                      ; [11, 12, 13, 21, 31]
                    { } | count() = 1                      ; [11, 12, 13, 31]
                    """)
    void retentionSeesLogRecordsOnlyInTracesWithoutSpans(String query, String left)
            throws IOException {
        for (List<List<Integer>> division : DIVISIONS) {
            for (Duration window : List.of(Duration.ofSeconds(1), Duration.ofHours(1))) {
                Simulation world = new Simulation();
                List<TraceRetention> rules = List.of(new TraceRetention(query, Duration.ofDays(1)));
                RetentionPolicy policy = new RetentionPolicy(Duration.ZERO, "key", rules, 0, false);
                world.policies.put(TENANT, new CompactionPolicy(false, window, policy));
                Simulation.Server server = start(world, division);

                world.pass(Duration.ofDays(2));
                server.poller.poll();
                server.turn();
                server.workAll();

                assertThat(world.spans()).as("%s in %s", division, window).hasToString(left);
            }
        }
    }

    /** Stores blocks that end two seconds apart, and starts a server. */
    private static Simulation.Server start(Simulation world, List<List<Integer>> blocks)
            throws IOException {
        for (List<Integer> ids : blocks) {
            world.pass(Duration.ofSeconds(2));
            TestSpans spans = new TestSpans();
            ids.forEach(id -> add(spans, id, world.clock.instant()));
            world.write(TENANT, UUID.randomUUID(), spans.columns());
        }
        Simulation.Server server = world.new Server("a");
        server.turn();
        return server;
    }

    private static void add(TestSpans spans, int id, Instant time) {
        long nanos = time.getEpochSecond() * 1_000_000_000L;
        if (id == 13 || id == 31) {
            spans.service("billing");
            spans.scope("billing-logger", "", Map.of());
            spans.begin(id / 10, id, id - 1).name(LogRecordSpans.SPAN_NAME).time(nanos, 0);
            spans.status(LogRecordSpans.STATUS, "");
            spans.event(0, "exception", Map.of("exception.message", "secret")).end();
        } else {
            spans.service("web");
            spans.scope("http", "", Map.of());
            spans.begin(id / 10, id, id == 12 ? 11 : 0).name("GET /").time(nanos, 1000);
            spans.status(id == 12 ? 2 : 0, "").end();
        }
    }
}
