package io.tempo.metricsgen.processor;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.memory.MemoryAccount;
import io.tempo.metricsgen.registry.SeriesRegistry;
import io.tempo.metricsgen.series.SymbolTable;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.BitSet;

class SpanNamePatternsTest {

    private final SeriesRegistry registry = ProcessorRun.registry(new MemoryAccount(1 << 30));
    private final SymbolTable texts = registry.texts();
    private final SpanNamePatterns patterns = new SpanNamePatterns(registry);

    private String pattern(String name) {
        return texts.text(patterns.of(texts.intern(name)));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "GET /orders/17/items            | GET /orders/<_>/items",
                "GET /api/v1/users?page=2        | GET /api/v1/users?page=<_>",
                "job 0af7651916cd43dd8448eb211c80 | job <_>",
                "SELECT * FROM t WHERE id = 5    | SELECT * FROM t WHERE id = <_>",
                "oauth2.Token/Refresh            | oauth2.Token/Refresh",
                "/                               | /",
                "checkout-1234                   | <_>"
            })
    void idsVary(String name, String pattern) {
        assertThat(pattern(name)).isEqualTo(pattern);
        assertThat(pattern(name)).isEqualTo(pattern);
    }

    @Test
    void aPartThatIsAlwaysDifferentVaries() {
        assertThat(patterns.of(0)).isZero();
        for (int i = 0; i < SpanNamePatterns.MAX_VALUES; i++) {
            String user = "" + (char) ('a' + i % 26) + (char) ('a' + i / 26);
            assertThat(pattern("GET /users/" + user)).isEqualTo("GET /users/" + user);
            assertThat(pattern("GET /" + user)).isEqualTo("GET /" + user);
        }
        assertThat(pattern("GET /users/bob")).isEqualTo("GET /users/<_>");
        assertThat(pattern("GET /users/aa")).isEqualTo("GET /users/<_>");
        assertThat(pattern("PUT /users/aa")).isEqualTo("PUT /users/aa");

        texts.keepOnly(new BitSet());

        assertThat(pattern("GET /users/carol")).isEqualTo("GET /users/<_>");
        assertThat(pattern("GET /teams")).isEqualTo("GET /teams");
    }
}
