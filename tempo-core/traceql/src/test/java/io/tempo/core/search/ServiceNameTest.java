package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.SearchStats;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.EnumSet;
import java.util.List;

/** A service name always exists: it is empty where a resource was sent without one. */
class ServiceNameTest {

    /** The span of the resource without a service name. */
    private static final long NAMELESS = 3;

    @ParameterizedTest
    @EnumSource
    void filtersFindServicesWithoutName(TableSource source) throws Exception {
        TraceTable table = source.table();
        for (String filter :
                List.of(
                        "resource.service.name != \"shop\"",
                        "resource.service.name = \"\"",
                        "resource.service.name !~ \"s.*\"",
                        "resource.service.name < \"a\"",
                        ".service.name != \"shop\"",
                        ".service.name = \"\"")) {
            assertThat(spans("{ " + filter + " }", table)).as(filter).containsExactly(NAMELESS);
        }
        assertThat(spans("{ resource.service.name != nil }", table)).containsExactly(3L, 1L, 2L);
        assertThat(spans("{ .service.name != nil }", table)).containsExactly(3L, 1L, 2L);
        assertThat(spans("{ .service.name = nil }", table)).isEmpty();
        assertThat(spans("{ resource.host.name = nil }", table)).containsExactly(1L, 2L);
    }

    @ParameterizedTest
    @EnumSource
    void groupsSelectionsAndTagsShowAnEmptyName(TableSource source) throws Exception {
        TraceTable table = source.table();
        for (String query :
                List.of(
                        "{ } | by(resource.service.name)",
                        "{ } | by(.service.name)",
                        "{ } | select(resource.service.name)")) {
            SpanSetMatch nameless =
                    Searches.search(query, List.of(table)).getFirst().spanSets().getFirst();
            assertThat(nameless.spans().getFirst().attributes())
                    .as(query)
                    .singleElement()
                    .satisfies(a -> assertThat(a.getValue().hasStringValue()).isTrue())
                    .satisfies(a -> assertThat(a.getValue().getStringValue()).isEmpty());
        }
        TagValues values =
                new TagValues(TraceQl.parseAttribute("resource.service.name"), null, 0, 0);
        values.collect(table, SearchRequest.EVERYTHING, new SearchStats());
        assertThat(values.values())
                .containsExactlyInAnyOrder(
                        new TypedValue(TypedValue.STRING, ""),
                        new TypedValue(TypedValue.STRING, "shop"));
        TagNames names =
                new TagNames(
                        EnumSet.of(AttributeScope.RESOURCE),
                        Searches.plan("{ resource.service.name = \"\" }"),
                        0,
                        0);
        names.collect(table, SearchRequest.EVERYTHING, new SearchStats());
        assertThat(names.names().get(AttributeScope.RESOURCE))
                .containsExactly("host.name", "service.name");
    }

    private static List<Long> spans(String query, TraceTable table) {
        return Searches.search(query, List.of(table)).stream()
                .flatMap(trace -> trace.spanSets().stream())
                .flatMap(set -> set.spans().stream())
                .map(SpanMatch::spanId)
                .toList();
    }
}
