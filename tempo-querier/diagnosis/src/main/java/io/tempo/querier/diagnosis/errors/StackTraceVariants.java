package io.tempo.querier.diagnosis.errors;

import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.search.SpanMatch;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.WeightedTrace;
import io.tempo.querier.diagnosis.errors.ErrorImpact.StackTrace;
import io.tempo.querier.diagnosis.traces.AttributeSampler;

import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the different stack traces of a group. Exceptions of one type and message share a group,
 * even if unrelated code throws them.
 */
final class StackTraceVariants {

    /**
     * The traces that are read, which are few because stack traces are long. They miss a variant
     * that a tenth of the errors have in 0.5% of cases.
     */
    private static final int TRACES = 50;

    /** The sample is smaller if stack traces as long as an example's would exceed this. */
    private static final int MAX_BYTES = 2 << 20;

    /** The spans that are read of each trace: a span and its logged exceptions. */
    private static final int SPANS_PER_TRACE = 3;

    private static final String KEY = "exception.stacktrace";

    private StackTraceVariants() {}

    /** Returns the stack traces with different frames, the most frequent first. */
    static List<StackTrace> of(
            ErrorGroup group,
            AttributeSampler.Picked failing,
            TracesData example,
            DiagnosisFilter time)
            throws InterruptedException {
        DiagnosisFilter spans =
                time.everything().spans(group.filter(), " | select(event." + KEY + ")");
        Map<List<String>, StackTrace> byFrames = new LinkedHashMap<>();
        for (WeightedTrace trace :
                failing.first(sampleSize(example)).search(spans, SPANS_PER_TRACE)) {
            trace.trace().spanSets().stream()
                    .flatMap(set -> set.spans().stream())
                    .map(span -> stackTraceOf(trace, span))
                    .filter(one -> !one.text().isBlank())
                    .findFirst()
                    .ifPresent(one -> byFrames.merge(framesOf(one), one, StackTraceVariants::sum));
        }
        return byFrames.values().stream()
                .sorted(Comparator.comparingInt(one -> -one.traces()))
                .toList();
    }

    private static int sampleSize(TracesData example) {
        int longest =
                example.getResourceSpansList().stream()
                        .flatMap(resource -> resource.getScopeSpansList().stream())
                        .flatMap(scope -> scope.getSpansList().stream())
                        .flatMap(span -> span.getEventsList().stream())
                        .mapToInt(Span.Event::getSerializedSize)
                        .reduce(1, Math::max);
        return Math.clamp(MAX_BYTES / longest, 1, TRACES);
    }

    private static StackTrace stackTraceOf(WeightedTrace trace, SpanMatch span) {
        return new StackTrace(
                KeyValues.text(span.attributes(), KEY),
                trace.id().toHex(),
                HexFormat.of().toHexDigits(span.spanId()),
                1);
    }

    /** Every language indents its frames. The other lines are messages, whose ids vary. */
    private static List<String> framesOf(StackTrace one) {
        return one.text()
                .lines()
                .filter(line -> line.startsWith("  ") || line.startsWith("\t"))
                .toList();
    }

    private static StackTrace sum(StackTrace newer, StackTrace older) {
        return new StackTrace(
                newer.text(), newer.traceID(), newer.spanID(), newer.traces() + older.traces());
    }
}
