package io.tempo.benchmarks;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;

/** Collects the spans of export requests for a block. Not thread-safe. */
final class SpanColumnsCollector {

    private final SpanColumnsBuilder builder = new SpanColumnsBuilder();
    private final OtlpColumnAppender appender = new OtlpColumnAppender(builder, Integer.MAX_VALUE);

    void append(byte[] request) throws OtlpException {
        SpanBatch batch = OtlpScanner.scan(request);
        appender.begin(batch);
        for (int span = 0; span < batch.spanCount(); span++) {
            appender.append(span);
        }
    }

    SpanColumns columns() {
        return builder.columns();
    }
}
