package io.tempo.backend.scheduler.redaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.Redaction.State;
import io.tempo.backend.scheduler.state.SchedulerKit;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.time.Instant;
import java.util.List;

/** Only <i>Delete all traces</i> makes a process forget the requests that it has stored. */
final class ForgottenRequestsTest {
    private static final RedactionSelector ALL =
            new RedactionSelector(List.of(), "{ }", null, null, true);

    private SchedulerKit kit;
    private RedactionKit redactions;

    @BeforeEach
    void start() throws IOException {
        kit = new SchedulerKit();
        redactions = new RedactionKit(kit);
        redactions.blockWithTrace();
        kit.recent.received = 3;
        kit.recent.stored = 3;
    }

    @ParameterizedTest
    @CsvSource({
        "'{ }', true, , false, 3",
        "'{}', true, , false, 3",
        "'{ }', false, , false, 0",
        "'{ }', true, , true, 0",
        "'{ }', true, 2026-01-01T00:00:00Z, false, 0",
        "'{ } > { }', true, , false, 0",
        "'{ status = error }', true, , false, 0"
    })
    void requestsAreForgottenOnlyIfAllTracesAreDeleted(
            String query, boolean keepLaterSpans, Instant from, boolean dryRun, int forgotten)
            throws IOException {
        redactions.submit(
                new RedactionSelector(List.of(), query, from, null, keepLaterSpans), dryRun);

        redactions.run();

        assertThat(redactions.state()).isIn(State.DELETING, State.DONE);
        assertThat(kit.recent.forgotten).isEqualTo(forgotten);
    }

    @Test
    void redactionWaitsUntilTheRequestsAreForgotten() throws IOException {
        kit.recent.failsToForget = true;
        redactions.submit(ALL);

        redactions.run();
        assertThat(redactions.state()).isEqualTo(State.REWRITING);

        kit.recent.failsToForget = false;
        redactions.run();
        assertThat(redactions.state()).isEqualTo(State.DELETING);
        assertThat(kit.recent.forgotten).isEqualTo(3);
    }

    @Test
    void restartAfterTheTracesAreHiddenForgetsNoLaterRequests() throws IOException {
        redactions.submit(ALL);
        redactions.run();
        kit.recent.received = 5;
        kit.recent.stored = 5;

        redactions.restart();
        redactions.run();

        assertThat(kit.recent.forgotten).isEqualTo(3);
    }
}
