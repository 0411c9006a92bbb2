package io.tempo.querier.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.counts.CountKey.Kind;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.frontend.CustomerSpans;
import io.tempo.querier.frontend.IndexKit;
import io.tempo.querier.job.JobResult;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The diagnosis selects a customer's traces by the index's value lists. */
final class ValueListsTest {
    private static final long START = CustomerSpans.START / 1_000_000_000;

    private final IndexKit kit = new IndexKit();
    private final Set<String> steps = ConcurrentHashMap.newKeySet();

    @Test
    void onlyAFilterWithFurtherConditionsReadsColumns() throws Exception {
        Random random = new Random(1);
        kit.write(CustomerSpans.of(random));
        kit.indexAll();
        kit.wire =
                querier ->
                        (job, control) -> {
                            JobResult result = querier.run(job, control);
                            steps.addAll(result.work().steps().keySet());
                            return result;
                        };
        for (String condition : CustomerSpans.conditions(random)) {
            double listed = count("{ " + condition + " }");
            assertThat(steps).contains("answered from a value list");
            assertThat(listed)
                    .isPositive()
                    .isEqualTo(count("{ " + condition + " || name = `none` }"));
            assertThat(steps).noneMatch(step -> step.contains("value list"));

            assertThat(count("{ " + condition + " } | count() > 9")).isZero();
            assertThat(steps).contains("narrowed by a value list");
        }
    }

    private double count(String query) throws InterruptedException {
        steps.clear();
        DiagnosisFilter filter = DiagnosisFilter.of(query, START, START + 60);
        return kit.diagnose(queries -> {
            DiagnosisSession session =
                    new DiagnosisSession(
                            queries,
                            Instant.ofEpochSecond(START + 3600),
                            ReadBudget.DEFAULT,
                            false);
            return FilteredTraces.of(session, filter, 60, Kind.TRACE).unsplitTraces();
        });
    }
}
