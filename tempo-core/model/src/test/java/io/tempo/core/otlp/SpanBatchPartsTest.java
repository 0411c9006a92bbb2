package io.tempo.core.otlp;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.RandomTraces;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

class SpanBatchPartsTest {
    private static final int PARTS = 3;

    @Test
    void eachPartHasItsSpansWithTheirResourcesAndScopes() throws OtlpException {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            SpanBatch batch = OtlpScanner.scan(new RandomTraces(random).request().toByteArray());
            int[] parts = random.ints(batch.spanCount(), 0, PARTS).toArray();
            for (int p = 0; p < PARTS; p++) {
                int number = p;
                int[] chosen =
                        IntStream.range(0, parts.length).filter(s -> parts[s] == number).toArray();
                SpanBatch part = OtlpScanner.scan(batch.encode(chosen));
                assertThat(spans(part, IntStream.range(0, part.spanCount())))
                        .as("seed %d", seed)
                        .isEqualTo(spans(batch, IntStream.of(chosen)));
            }
        }
    }

    private static List<List<ByteBuffer>> spans(SpanBatch batch, IntStream spans) {
        return spans.mapToObj(s -> span(batch, s)).toList();
    }

    private static List<ByteBuffer> span(SpanBatch batch, int span) {
        int resource = batch.spanResource(span);
        int scope = batch.spanScope[span];
        byte[] body = batch.body();
        return List.of(
                ByteBuffer.wrap(
                        body, batch.resourceOffset(resource), batch.resourceLength(resource)),
                ByteBuffer.wrap(body, batch.scopeOffset[scope], batch.scopeLength[scope]),
                ByteBuffer.wrap(body, batch.spanOffset[span], batch.spanLength(span)));
    }
}
