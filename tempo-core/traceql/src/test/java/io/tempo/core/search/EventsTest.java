package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.core.traceql.metrics.MetricsPlan;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Map;

/** Which event, link or array element of a span meets a filter, and gives its labels and values. */
final class EventsTest {

    private final TraceTable table = trace();

    /** A root without anything, and its child. */
    private static TraceTable trace() {
        TestSpans spans = new TestSpans();
        spans.resource(Map.of("service.name", "web", "tags", List.of("b", "r")));
        spans.begin(1, 1, 0).name("root").time(5, 1).end();
        spans.begin(1, 2, 1)
                .name("child")
                .time(5, 1)
                .attribute("tags", List.of("a", "b", "c"))
                .attribute("sizes", List.of(0L, 9L, 3L))
                .attribute("zero", 0L)
                .event(1, "retry", Map.of("attempt", 1L, "type", "IOError", "fatal", false))
                .event(2, "exception", Map.of("attempt", 3L, "type", "Timeout", "fatal", true))
                .event(3, "log", Map.of("tags", List.of("x", "y")))
                .link(new byte[16], new byte[8], Map.of("kind", "batch", "n", 1L))
                .link(new byte[16], new byte[8], Map.of("kind", "cause", "n", 2L))
                .end();
        return new SpanTable(spans.columns());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "%s",
                "%s | count() > 0",
                "%s | by(name)",
                "{ } > %s",
                "%s && { }",
                "(%s | count() > 0) && ({ })"
            })
    void oneEventMeetsAllConditionsWhateverSurroundsTheFilter(String pipeline) {
        for (String condition :
                List.of(
                        "event.type = `Timeout`",
                        "event.attempt * 2 > 4",
                        "event.fatal",
                        "event.attempt = 3 && !(name = `root`)")) {
            String filter = "{ event:name = `%s` && " + condition + " }";
            assertThat(search(pipeline.formatted(filter.formatted("exception"))))
                    .as(filter)
                    .hasSize(1);
            assertThat(search(pipeline.formatted(filter.formatted("retry")))).as(filter).isEmpty();
        }
        assertThat(search(pipeline.formatted("{ link.kind = `cause` && link.n = 2 }"))).hasSize(1);
        assertThat(search(pipeline.formatted("{ link.kind = `cause` && link.n = 1 }"))).isEmpty();
    }

    @Test
    void separateFiltersAlternativesAndNegationsShareNoEvent() {
        assertThat(search("{ event:name = `retry` } | { event.attempt = 3 }")).hasSize(1);
        assertThat(search("{ event:name = `retry` && (event.attempt = 3 || false) }")).hasSize(1);
        assertThat(search("{ event:name = `retry` && !(event.attempt = 3) }")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '#',
            commentCharacter = '%',
            textBlock =
                    """
                    { name = `child` } # event:name # retry
                    { event:name = `exception` } # event:name # exception
                    { event:name != `retry` } # event:name # exception
                    { event:name = `exception` } # event.type # Timeout
                    { event:name = `log` } # event.type # nil
                    { event.attempt + 1 = 4 } # event:name # exception
                    { event.attempt > 0 && event.fatal } # event:name # exception
                    { event.attempt > 0 } | { event.fatal } # event:name # exception
                    { event:name = `log` || event:name = `exception` } # event:name # exception
                    { event:name = `log` || name = `child` } # event:name # log
                    { event:name = `other` || name = `child` } # event:name # retry
                    { (event:name = `retry` && name = `root`) || event.fatal } # event:name # exception
                    { name = `child` || (event.fatal && 1 / span.zero > 0) } # event:name # retry
                    { name = `child` && !(event:name = `other`) } # event:name # retry
                    { } > { event:name = `log` } # event:name # log
                    { event:name = `log` } !> { name = `child` } # event:name # retry
                    { event:name = `retry` && event.fatal } || { event:name = `log` } # event:name # log
                    { event:name = `log` } | count() > 0 # event:name # log
                    { link.n = 2 } # link.kind # cause
                    { event.fatal } # link.kind # batch
                    { name = `child` } # span.tags # nil
                    { span.tags != nil } # span.tags # nil
                    { span.tags = `b` } # span.tags # b
                    { span.tags =~ `c|b` } # .tags # b
                    { span.tags != `a` } # span.tags # b
                    { span.tags = `c` && span.tags = `b` } # span.tags # b
                    { .tags = `b` && name = `child` } # resource.tags # nil
                    { resource.tags = `r` && name = `root` } # .tags # r
                    { 1 < span.sizes } # span.sizes # 9
                    { span.sizes > 1 && span.sizes < 5 } # span.sizes # 3
                    { span.sizes > span.zero } # span.sizes # 9
                    { event.tags = `y` } # event.tags # y
                    """)
    void aSpanCountsOnceWithTheLabelThatMatched(String pipeline, String field, String label) {
        List<Series> found = series(pipeline + " | count_over_time() by (" + field + ")");

        assertThat(found).hasSize(1);
        assertThat(values(found.getFirst().labels())).containsExactly(label);
        assertThat(found.getFirst().values()).containsExactly(1);
    }

    @Test
    void functionsTakeTheValueThatMatched() {
        assertThat(
                        series("{ event.attempt > 2 } | min_over_time(event.attempt)")
                                .getFirst()
                                .values())
                .containsExactly(3);
        assertThat(series("{ span.sizes > 1 } | sum_over_time(span.sizes)").getFirst().values())
                .containsExactly(9);
        assertThat(series("{ } | sum_over_time(span.sizes)")).isEmpty();
    }

    @Test
    void searchesGroupAndAggregateTheEventThatMatched() {
        String query = "{ event.fatal } | by(event:name) | min(event.attempt + 1) > 0";
        var set = search(query).getFirst().spanSets().getFirst();
        assertThat(values(set.attributes())).containsExactly("exception", "4");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '#',
            commentCharacter = '%',
            textBlock =
                    """
                    { event.type = `IOError` } | select(event.attempt) # IOError 1
                    { event.type = `Timeout` } | select(event.attempt) # Timeout 3
                    { event.attempt > 0 } | select(event.type) # IOError 1
                    { event:name = `log` } | select(event.type) # log
                    { name = `child` } | select(event:name, event.type) # exception Timeout
                    { link.n = 1 } | select(link.kind) # 1 batch
                    """)
    void aSearchShowsTheFieldsOfOneEvent(String query, String shown) {
        var span = search(query).getFirst().spanSets().getFirst().spans().getFirst();

        assertThat(values(span.attributes()))
                .containsAll(List.of(shown.split(" ")))
                .hasSize(shown.split(" ").length);
    }

    @Test
    void aLaterFilterDoesNotChooseTheEvent() {
        assertThat(search("{ } | max(event.attempt) = 1 | { event.fatal }")).hasSize(1);
    }

    private List<TraceMatch> search(String query) {
        return Searches.search(query, List.of(table));
    }

    private List<Series> series(String query) {
        MetricsRequest request = new MetricsRequest(TimeAxis.instant(1, 10), true, 0, 1 << 20);
        MetricsPlan plan = MetricsPlan.of(TraceQl.parseAndValidate(query), request);
        return plan.finish(plan.evaluate(table, new SearchStats(), () -> false));
    }

    private static List<String> values(List<KeyValue> attributes) {
        return attributes.stream()
                .flatMap(attribute -> attribute.getValue().getAllFields().values().stream())
                .map(Object::toString)
                .toList();
    }
}
