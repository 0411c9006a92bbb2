package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Collections2;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.Test;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Aggregates of an attribute whose values have several types. */
final class AggregatesTest {

    @Test
    void intsAndFloatsCombine() {
        List<Object> prices = List.of(10L, 99.5, 10.5);
        assertThat(inAnyOrder("sum", prices)).containsExactly(120.0);
        assertThat(inAnyOrder("avg", prices)).containsExactly(40.0);
        assertThat(inAnyOrder("min", prices)).containsExactly(10L);
        assertThat(inAnyOrder("max", prices)).containsExactly(99.5);
        assertThat(inAnyOrder("max", List.of(10L, 10.0))).containsExactly(10L);
    }

    @Test
    void otherValuesAmongNumbersAreIgnored() {
        List<Object> codes = List.of(200L, "unknown", 500L, List.of(1L, 900L), Double.NaN);
        assertThat(inAnyOrder("sum", codes)).containsExactly(700L);
        assertThat(inAnyOrder("avg", codes)).containsExactly(350.0);
        assertThat(inAnyOrder("min", codes)).containsExactly(200L);
        assertThat(inAnyOrder("max", codes)).containsExactly(500L);
        assertThat(inAnyOrder("max", List.of("unknown", 0.5, true))).containsExactly(0.5);
    }

    @Test
    void textsAloneHaveExtremesButNoSum() {
        assertThat(inAnyOrder("min", List.of("b", "a"))).containsExactly("a");
        assertThat(inAnyOrder("sum", List.of("b", "a"))).isEmpty();
    }

    @Test
    void sumsOfIntsAreExactWhileTheyFit() {
        long large = (1L << 53) + 1;
        long most = Long.MAX_VALUE;
        assertThat(inAnyOrder("sum", List.of(large, 2L))).containsExactly(large + 2);
        assertThat(inAnyOrder("max", List.of(large, large - 1, 0x1p53))).containsExactly(large);
        assertThat(inAnyOrder("sum", List.of(most, 5L, -7L))).containsExactly(most - 2);
        assertThat(inAnyOrder("sum", List.of(most, most))).containsExactly(0x1p64);
        assertThat(inAnyOrder("avg", List.of(-most, -most, -most))).containsExactly(-0x1p63);
    }

    @Test
    void roundingDoesNotDependOnTheOrder() {
        assertThat(inAnyOrder("sum", List.of(0.1, 0.2, 0.3))).hasSize(1);
    }

    /** The different results that the orders of some values give. */
    private static Set<Object> inAnyOrder(String function, List<Object> values) {
        Set<Object> results = new HashSet<>();
        for (List<Object> order : Collections2.permutations(values)) {
            TestSpans spans = new TestSpans();
            for (int i = 0; i < order.size(); i++) {
                spans.begin(1, i + 1, i).attribute("x", order.get(i)).end();
            }
            String query = "{ } | %1$s(span.x) = %1$s(span.x)".formatted(function);
            for (TraceMatch match :
                    Searches.search(query, List.of(new SpanTable(spans.columns())))) {
                AnyValue value = match.spanSets().getFirst().attributes().getFirst().getValue();
                results.addAll(value.getAllFields().values());
            }
        }
        return results;
    }
}
