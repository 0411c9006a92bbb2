package io.tempo.querier.map;

import static io.tempo.querier.map.Labels.CALLER;
import static io.tempo.querier.map.Labels.OUTCOME;
import static io.tempo.querier.map.Labels.SERVICE;
import static io.tempo.querier.map.Labels.TARGET;

import io.tempo.core.calls.CallTarget;
import io.tempo.core.calls.Calls;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.traceql.metrics.Distribution;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.diagnosis.Selection;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Calls of one service with the same target and outcome.
 *
 * @param callee the service whose spans answer them; "" if none do
 * @param seconds their durations
 */
record CallGroup(
        String caller,
        String callee,
        CallTarget target,
        SpanOutcome outcome,
        Distribution seconds) {

    /** Counts and measures all calls in some traces, in one pass. */
    static List<CallGroup> find(MapSource source, Selection traces) throws InterruptedException {
        String measure =
                " | quantile_over_time(duration, .95) by (%s, %s, %s, %s)"
                        .formatted(CALLER, SERVICE, TARGET, OUTCOME);
        List<CallGroup> groups = new ArrayList<>();
        for (Series series : source.measure(TraceSpans.where(traces, Calls.CONDITION, measure))) {
            String above = KeyValues.text(series.labels(), CALLER);
            String service = KeyValues.text(series.labels(), SERVICE);
            CallTarget target = CallTarget.parse(KeyValues.text(series.labels(), TARGET));
            SpanOutcome outcome =
                    SpanOutcome.valueOf(
                            KeyValues.text(series.labels(), OUTCOME).toUpperCase(Locale.ROOT));
            Distribution seconds = series.distribution().orElseThrow();
            if (target.kind() == CallTarget.Kind.SERVICE) {
                groups.add(new CallGroup(above, service, target, outcome, seconds));
                continue;
            }
            groups.add(new CallGroup(service, "", target, outcome, seconds));
            if (!above.isEmpty() && !above.equals(service)) {
                // The only span of a proxy both answers a call and makes one.
                groups.add(
                        new CallGroup(
                                above,
                                service,
                                new CallTarget(CallTarget.Kind.SERVICE, "", ""),
                                outcome,
                                seconds));
            }
        }
        return groups;
    }

    boolean lacksDatabase() {
        return target.kind() == CallTarget.Kind.DATABASE && target.name().isEmpty();
    }

    boolean isAnswered() {
        return target.kind() == CallTarget.Kind.SERVICE;
    }

    /** The TraceQL condition for these calls, with any outcome. */
    String condition() {
        return isAnswered()
                ? Labels.equal(CALLER, caller) + " && " + Labels.equal(SERVICE, callee)
                : Labels.equal(SERVICE, caller) + " && " + Labels.equal(TARGET, target.text());
    }
}
