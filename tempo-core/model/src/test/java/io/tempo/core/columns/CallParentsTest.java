package io.tempo.core.columns;

import static io.tempo.core.testing.TestSpans.CLIENT;
import static io.tempo.core.testing.TestSpans.SERVER;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server that shares the id of a client is its child. */
final class CallParentsTest {

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void eachHopHasItsCaller(boolean serversKnowTheParentId) {
        TestSpans spans = new TestSpans();
        spans.begin(1, 1, 0).name("gate").kind(SERVER).end();
        for (long id = 2; id <= 4; id++) {
            spans.begin(1, id, id - 1).kind(CLIENT).end();
            spans.begin(1, id, serversKnowTheParentId ? id - 1 : 0)
                    .name("callee")
                    .kind(SERVER)
                    .end();
        }
        TraceTable table = new SpanTable(spans.columns());

        assertThat(CallParents.of(table)).containsExactly(-1, 0, 1, 2, 3, 4, 5);
        TraceTable.StringColumn roots = table.strings(TraceTable.StringField.TRACE_ROOT_NAME);
        assertThat(roots.strings().text(roots.ids()[0])).isEqualTo("gate");
    }

    @Test
    void aClientBelowTheServerWithItsIdMakesNoCycle() {
        TestSpans spans = new TestSpans();
        spans.begin(1, 1, 0).kind(SERVER).end();
        spans.begin(1, 1, 1).kind(CLIENT).end();
        spans.begin(1, 2, 0).kind(SERVER).end();

        assertThat(CallParents.of(new SpanTable(spans.columns()))).containsExactly(-1, 0, -1);
    }
}
