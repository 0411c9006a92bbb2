package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;

import io.tempo.core.block.BlockVersion;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.engine.SearchStats;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.Set;

/** Many services bring many attribute keys, of which each span has few. */
class ManyKeysTest {

    private static final int KEYS = 2_000;
    private static final int SPANS = 20_000;

    private static SpanColumns spans() {
        TestSpans spans = new TestSpans();
        for (int s = 0; s < SPANS; s++) {
            spans.begin(1 + s / 10, 1 + s, 0)
                    .name(s % 2 == 0 ? "even" : "odd")
                    .attribute("key" + s % KEYS, "value")
                    .end();
        }
        return spans.columns();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void listingTheKeysOfSomeSpansMakesNoColumnForEach(boolean stored) throws IOException {
        TraceTable table =
                stored
                        ? TableSource.written(spans(), BlockVersion.VPARQUET5).table(0)
                        : new SpanTable(spans());
        TagNames names =
                new TagNames(
                        Set.of(AttributeScope.SPAN), Searches.plan("{ name = \"odd\" }"), 0, 0);
        ThreadMXBean thread = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = thread.getCurrentThreadAllocatedBytes();
        names.collect(table, SearchRequest.EVERYTHING, new SearchStats());
        long allocated = thread.getCurrentThreadAllocatedBytes() - before;

        assertThat(names.names().get(AttributeScope.SPAN))
                .hasSize(KEYS / 2)
                .allMatch(key -> key.matches("key\\d*[13579]"));
        assertThat(allocated).as("a column takes 9 bytes a span").isLessThan((long) KEYS * SPANS);
    }

    @Test
    void aSharedTableKeepsOnlyTheColumnsThatWereUsedLast() {
        SpanTable table = new SpanTable(spans());
        AttributeColumn often = table.attribute(AttributeScope.SPAN, "key0");
        AttributeColumn once = table.attribute(AttributeScope.SPAN, "key1");
        for (int key = 2; key < 40; key++) {
            table.attribute(AttributeScope.SPAN, "key" + key);
            assertThat(table.attribute(AttributeScope.SPAN, "key0")).isSameAs(often);
        }
        assertThat(table.attribute(AttributeScope.SPAN, "key1").types())
                .isNotSameAs(once.types())
                .isEqualTo(once.types());
    }
}
