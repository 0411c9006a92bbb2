package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.search.Caveats;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.core.testing.Eventually;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryWorkStats;
import io.tempo.querier.frontend.queue.FrontendMetrics;
import io.tempo.querier.job.JobWorkStats;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

class QueryJournalTest {

    @ParameterizedTest
    @CsvSource({
        // The server's write timeout ends a query as a disconnect does.
        "true, false, 1ns, 1",
        "true, false, 1h, 0",
        "true, true, 1ns, 0",
        "false, false, 1h, 1",
        "false, true, 1ns, 0"
    })
    void aQueryThatIsGivenUpFailsTheStatusOnlyIfItHasMostlyWaited(
            boolean isCanceled, boolean hasStarted, String slow, long failed) {
        MeterRegistry meters = new SimpleMeterRegistry();
        String yaml = "query_frontend: {search: {duration_slo: %s}}".formatted(slow);
        QueryJournal journal =
                new QueryJournal(
                        ConfigLoader.fromYaml(yaml).queryFrontend(), new FrontendMetrics(meters));
        QueryContext query = FrontendKit.query(new AtomicBoolean(isCanceled), Duration.ofNanos(1));
        if (hasStarted) {
            query.started();
            Eventually.until(
                    "a longer run than wait", () -> query.elapsedNanos() > 2 * query.queuedNanos());
        }
        Throwable failure = catchThrowable(query::check);

        journal.ended(
                query, new QueryWorkStats(1, 0, 1, 1, JobWorkStats.NONE, Caveats.NONE), 0, failure);

        assertThat(OutcomeCounter.ofQueries(meters).counts().failed()).isEqualTo(failed);
    }
}
