package io.tempo.blockbuilder;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.model.SizeThresholds;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The spans of one tenant in a {@link SpoolFile}, which are read back in ranges of trace IDs. The
 * ranges depend only on the spans, and each takes one pass over all of them. Not thread-safe.
 */
final class SpooledSpans {

    /** The trace of every span that completes so many bytes is a sample. */
    private static final int SAMPLE_BYTES = SizeThresholds.get("spoolSampleBytes", 1 << 20);

    private static final int SAMPLES_PER_RANGE = 24;

    private final SpoolFile spool;
    private final List<SpoolFile.Slice> requests = new ArrayList<>();
    private final List<TraceId> samples = new ArrayList<>();
    private long bytes;
    private int spanCount;

    SpooledSpans(SpoolFile spool) {
        this.spool = spool;
    }

    /** Adds a batch except some of its spans, like {@link OtlpColumnAppender#appendAllBut}. */
    void addAllBut(SpanBatch batch, int[] leftOut, int leftOutCount) throws IOException {
        int[] spans =
                IntStream.range(0, batch.spanCount())
                        .filter(span -> Arrays.binarySearch(leftOut, 0, leftOutCount, span) < 0)
                        .toArray();
        if (spans.length == 0) {
            return;
        }
        byte[] request = batch.encode(spans);
        requests.add(spool.append(request));
        spanCount += spans.length;
        // Resources and scopes take memory too.
        int shared =
                (request.length - Arrays.stream(spans).map(batch::spanLength).sum()) / spans.length;
        for (int span : spans) {
            bytes += batch.spanLength(span) + shared;
            while (samples.size() < bytes / SAMPLE_BYTES) {
                samples.add(batch.traceId(span));
            }
        }
    }

    int spanCount() {
        return spanCount;
    }

    /** Heap bytes of the columns of one range, about. */
    long memoryBytes() {
        return 2 * Math.min(bytes, (long) SAMPLES_PER_RANGE * SAMPLE_BYTES);
    }

    int ranges() {
        return bounds().size() + 1;
    }

    /** The first IDs of all ranges but the first, ascending. */
    private List<TraceId> bounds() {
        samples.sort(null);
        return IntStream.iterate(0, i -> i < samples.size(), i -> i + SAMPLES_PER_RANGE)
                .mapToObj(samples::get)
                .distinct()
                .skip(1)
                .toList();
    }

    /** The spans of a range, counted from 0. */
    SpanColumns read(int range, int maxAttributeBytes) throws IOException {
        List<TraceId> bounds = bounds();
        SpanColumnsBuilder builder = new SpanColumnsBuilder();
        OtlpColumnAppender appender = new OtlpColumnAppender(builder, maxAttributeBytes);
        for (SpoolFile.Slice request : requests) {
            SpanBatch batch = OtlpScanner.scan(spool.read(request));
            appender.begin(batch);
            for (int span = 0; span < batch.spanCount(); span++) {
                TraceId id = batch.traceId(span);
                if ((range == 0 || id.compareTo(bounds.get(range - 1)) >= 0)
                        && (range == bounds.size() || id.compareTo(bounds.get(range)) < 0)) {
                    appender.append(span);
                }
            }
            appender.end();
        }
        return builder.columns();
    }
}
