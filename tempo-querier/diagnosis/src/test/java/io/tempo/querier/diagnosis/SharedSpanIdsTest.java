package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.tempo.core.otlp.KeyValues;
import io.tempo.querier.diagnosis.SpanSource.Call;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

/** Zipkin's model, in which a server span has the id and the parent id of its client span. */
final class SharedSpanIdsTest {

    private static final List<String> SERVICES = List.of("edge", "api", "stock", "ledger");

    /** Each digit is the block of a service. */
    @ParameterizedTest
    @ValueSource(strings = {"0000", "0011", "0100", "0101", "0110", "0010", "0120", "0123"})
    void theMapHasTheTrueCallsWhereverTheServicesAreStored(String blocks) throws Exception {
        SpanSource source =
                new SpanSource()
                        .add(1000, 7, serverOf(0, false, false))
                        .add(1000, 5, serverOf(0, false, true))
                        .add(1000, 3, serverOf(0, true, false))
                        .add(1000, 2, serverOf(0, true, true))
                        .inBlocks(spans -> blocks.charAt(SERVICES.indexOf(serviceOf(spans))));

        assertThat(source.map(DiagnosisFilter.of("", 1000, 1100)).edges())
                .map(e -> "%s %s %d %d".formatted(e.from(), e.to(), e.calls(), e.failed()))
                .containsExactlyInAnyOrder(
                        "service:edge service:api 17 5",
                        "service:api service:stock 17 5",
                        "service:stock service:ledger 17 5");
    }

    private static String serviceOf(ResourceSpans spans) {
        return KeyValues.text(spans.getResource().getAttributesList(), "service.name");
    }

    private static Call serverOf(int depth, boolean fails, boolean namesPeer) {
        String service = SERVICES.get(depth);
        if (depth == SERVICES.size() - 1) {
            return at(depth, fails, server(service, 5));
        }
        Call call = client(service, 1, serverOf(depth + 1, fails, namesPeer));
        Call named = namesPeer ? call.with("server.address", "host" + depth) : call;
        return at(depth, fails, server(service, 5, at(depth + 1, fails, named)));
    }

    private static Call at(int depth, boolean fails, Call call) {
        Call placed = call.with(span -> span.setSpanId(id(depth + 1)).setParentSpanId(id(depth)));
        return fails ? placed.failing("disk full") : placed;
    }

    private static ByteString id(long number) {
        return number == 0 ? ByteString.EMPTY : ByteString.copyFrom(Longs.toByteArray(number));
    }
}
