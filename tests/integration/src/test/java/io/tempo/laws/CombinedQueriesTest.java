package io.tempo.laws;

import static org.assertj.core.api.Assertions.assertThat;

import static java.util.stream.Collectors.toSet;

import com.google.common.collect.Sets;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.SearchExecutor;
import io.tempo.core.search.SearchRequest;
import io.tempo.core.search.TopTraces;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.Traces;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.core.traceql.engine.TraceQlEvaluationException;
import io.tempo.querier.diagnosis.DiagnosisFilter;

import org.junit.jupiter.api.Test;

import java.util.HashSet;
import java.util.Random;
import java.util.Set;

/**
 * The queries that {@link DiagnosisFilter} builds from any search are valid, and find its spans.
 */
class CombinedQueriesTest {

    private static final int QUERIES = 300;
    private static final String EXCLUSION =
            "({ %1$s } && { }) !> (({ %1$s } && { }) !< { !(%1$s) }) | "
                    .formatted("rootName = `order`");

    private record Found(TraceId trace, long span) {}

    private final Choices choose = new Choices(new Random(Seeds.ofRun()));
    private SpanTable table;

    @Test
    void eachCombinationFindsTheSpansThatItsPartsImply() throws Exception {
        TracesData.Builder sent = TracesData.newBuilder();
        sent.addAllResourceSpans(new RandomTraces(choose, StoredTraces.END).spans);
        table = new SpanTable(Traces.columns(sent.build().toByteArray()));
        RandomQueries queries = new RandomQueries(choose);
        int matching = 0;
        for (int i = 0; i < QUERIES; i++) {
            String typed =
                    choose.of("", "", "", "{ } | ", "({ words(`retry`) } && { }) | ", EXCLUSION);
            String query = typed + queries.search().text();
            if (TraceQl.isValid(query)) {
                matching += check(DiagnosisFilter.of(query, 0, 0)) ? 1 : 0;
            }
        }
        assertThat(matching).as("queries with matches").isGreaterThan(QUERIES / 5);
    }

    /** Returns whether the query has matches. */
    private boolean check(DiagnosisFilter query) {
        String filter = choose.of("{ }", "{ kind = server }", "{ span.n > 1 || status = error }");
        DiagnosisFilter anywhere = query.spans(filter, " | select(name)");
        DiagnosisFilter kept = query.keptSpans(filter, " | select(name)");
        DiagnosisFilter twice = DiagnosisFilter.of(anywhere.query(), 0, 0).spans("{ }");
        TraceQl.parseAndValidate(twice.keptSpans(filter, " | rate()").query());
        try {
            Set<Found> own = spansOf(query.query());
            Set<Found> passing = spansOf(filter);
            assertThat(spansOf(kept.query()))
                    .as(kept.query())
                    .isEqualTo(Sets.intersection(own, passing));
            assertThat(spansOf(anywhere.query()))
                    .as(anywhere.query())
                    .isEqualTo(inTraces(passing, own));
            assertThat(spansOf(twice.query()))
                    .as(twice.query())
                    .isEqualTo(inTraces(spansOf("{ }"), inTraces(passing, own)));
            return !own.isEmpty();
        } catch (TraceQlEvaluationException e) {
            // Such as a division by zero in the generated query.
            return false;
        }
    }

    private static Set<Found> inTraces(Set<Found> spans, Set<Found> others) {
        Set<TraceId> traces = others.stream().map(Found::trace).collect(toSet());
        return Sets.filter(spans, one -> traces.contains(one.trace));
    }

    private Set<Found> spansOf(String query) {
        TopTraces result = new TopTraces(1000);
        SearchExecutor.of(TraceQl.parseAndValidate(query))
                .evaluate(table, SearchRequest.EVERYTHING, result, new SearchStats());
        Set<Found> found = new HashSet<>();
        for (var trace : result.results()) {
            trace.spanSets().stream()
                    .flatMap(set -> set.spans().stream())
                    .forEach(span -> found.add(new Found(trace.traceId(), span.spanId())));
        }
        return found;
    }
}
