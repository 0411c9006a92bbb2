package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.otlp.TraceEncoder;
import io.tempo.core.testing.Traces;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.List;

/**
 * Ids of zeros stand for none: a root with such a parent id, and a link that has only an attribute.
 * The same request fresh, in new blocks, and in blocks that were written when zeros were taken for
 * the id of a missing parent.
 */
class ZeroIdsTest {

    @ParameterizedTest
    @EnumSource
    void suchARootIsARoot(TableSource source) throws Exception {
        assertThat(spans("{ nestedSetParent < 0 }", source)).containsExactly(3L, 1L);
        assertThat(spans("{ rootName = \"GET /cart\" }", source)).containsExactly(1L, 2L);
        assertThat(spans("{ rootServiceName = \"shop\" }", source)).containsExactly(1L, 2L);
        assertThat(spans("{ rootName = \"whole root\" }", source)).containsExactly(3L);
        assertThat(spans("{ rootName = \"SELECT\" }", source)).isEmpty();
        assertThat(spans("{ name = \"GET /cart\" } > { }", source)).containsExactly(2L);
        assertThat(spans("{ span:parentID = \"0000000000000001\" }", source)).containsExactly(2L);
        assertThat(spans("{ span:childCount = 1 }", source)).containsExactly(1L);
        assertThat(spans("{ span:parentID = \"0000000000000000\" }", source))
                .containsExactly(3L, 1L);
        assertThat(Searches.search("{ kind = client }", List.of(source.table())))
                .singleElement()
                .satisfies(trace -> {
                    assertThat(trace.rootName()).isEqualTo("GET /cart");
                    assertThat(trace.rootService()).isEqualTo("shop");
                });
    }

    @ParameterizedTest
    @EnumSource
    void suchALinkHasAttributesAndNoIds(TableSource source) throws Exception {
        assertThat(spans("{ link.reason = \"batch\" && link:spanID = \"\" }", source))
                .containsExactly(1L);
        assertThat(spans("{ link:traceID = \"\" }", source)).containsExactly(1L);
        assertThat(spans("{ link:spanID = \"0000000000000000\" }", source)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void aTraceIsReturnedWithoutThem(TableSource source) throws Exception {
        SpanColumns columns = source.columns();
        int[] all = Traces.allSpans(columns);
        Span root =
                TraceEncoder.toTrace(columns, all, 0, all.length).getResourceSpansList().stream()
                        .flatMap(r -> r.getScopeSpansList().stream())
                        .flatMap(s -> s.getSpansList().stream())
                        .filter(span -> span.getName().equals("GET /cart"))
                        .findFirst()
                        .orElseThrow();
        assertThat(root.getParentSpanId().size()).isZero();
        assertThat(root.getLinks(0).getTraceId().size()).isZero();
        assertThat(root.getLinks(0).getSpanId().size()).isZero();
        assertThat(root.getLinks(0).getAttributesCount()).isEqualTo(1);
    }

    /** Ids of the spans that a query finds, the newest trace's first. */
    private static List<Long> spans(String query, TableSource source) throws Exception {
        return Searches.search(query, List.of(source.table())).stream()
                .flatMap(trace -> trace.spanSets().stream())
                .flatMap(set -> set.spans().stream())
                .map(SpanMatch::spanId)
                .toList();
    }
}
