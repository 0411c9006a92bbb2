package io.tempo.querier.map;

import static io.tempo.querier.map.MapFields.CALLER;
import static io.tempo.querier.map.MapFields.OUTCOME;
import static io.tempo.querier.map.MapFields.SERVICE;
import static io.tempo.querier.map.MapFields.TARGET;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.calls.CallTarget;
import io.tempo.core.calls.Calls;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.search.SpanMatch;
import io.tempo.core.traceql.metrics.Distribution;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.diagnosis.Count;
import io.tempo.querier.diagnosis.Figures;
import io.tempo.querier.diagnosis.Selection;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Calls of one service with the same target and outcome.
 *
 * @param callee the service whose spans answer them; "" if none do
 * @param counted the durations of those that were counted
 * @param sampled the durations of those of a sample
 */
record CallGroup(
        String caller,
        String callee,
        CallTarget target,
        SpanOutcome outcome,
        Count calls,
        List<Distribution> counted,
        List<Measured> sampled) {

    /** A duration, and for how many calls it stands. */
    record Measured(double seconds, double calls) {}

    /** The fields that tell the group of a span, as they follow {@code by} or {@code select}. */
    static final String FIELDS = String.join(", ", CALLER, SERVICE, TARGET, OUTCOME);

    /** Counts and measures all calls in some traces, in one pass. */
    static List<CallGroup> find(MapSource source, Selection traces) throws InterruptedException {
        return find(source, traces, Calls.CONDITION);
    }

    /** Likewise for the calls that meet a condition, which only calls may meet. */
    static List<CallGroup> find(MapSource source, Selection traces, String condition)
            throws InterruptedException {
        String measure = " | quantile_over_time(duration, .95) by (" + FIELDS + ")";
        List<CallGroup> groups = new ArrayList<>();
        for (Series series : source.measure(SpanQueries.where(traces, condition, measure))) {
            Distribution seconds = series.distribution().orElseThrow();
            Count calls = Count.of(seconds.count(), true);
            groups.addAll(of(series.labels(), calls, List.of(seconds), List.of()));
        }
        return groups;
    }

    /**
     * The calls that a span of a sample stands for, by its {@link #FIELDS}; none if it is no call.
     */
    static List<CallGroup> of(SpanMatch span, Count calls) {
        List<Measured> sampled = List.of(new Measured(span.durationNanos() / 1e9, calls.value()));
        return KeyValues.text(span.attributes(), TARGET).isEmpty()
                ? List.of()
                : of(span.attributes(), calls, List.of(), sampled);
    }

    private static List<CallGroup> of(
            List<KeyValue> fields,
            Count calls,
            List<Distribution> counted,
            List<Measured> sampled) {
        String above = KeyValues.text(fields, CALLER);
        String service = KeyValues.text(fields, SERVICE);
        CallTarget target = CallTarget.parse(KeyValues.text(fields, TARGET));
        SpanOutcome outcome =
                SpanOutcome.valueOf(KeyValues.text(fields, OUTCOME).toUpperCase(Locale.ROOT));
        if (target.kind() == CallTarget.Kind.SERVICE) {
            return List.of(new CallGroup(above, service, target, outcome, calls, counted, sampled));
        }
        CallGroup own = new CallGroup(service, "", target, outcome, calls, counted, sampled);
        // The only span of a proxy both answers a call and makes one.
        if (above.isEmpty() || above.equals(service)) {
            return List.of(own);
        }
        CallTarget proxy = new CallTarget(CallTarget.Kind.SERVICE, "", "");
        return List.of(own, new CallGroup(above, service, proxy, outcome, calls, counted, sampled));
    }

    /** So many calls between the same ends, with the outcome and the durations of others. */
    CallGroup with(Count number, CallGroup like) {
        return new CallGroup(
                caller, callee, target, like.outcome, number, like.counted, like.sampled);
    }

    /** The 95th percentile in seconds; of the calls that were counted, if there are any. */
    static double p95(List<CallGroup> groups) {
        List<Distribution> counted =
                groups.stream().flatMap(group -> group.counted.stream()).distinct().toList();
        if (!counted.isEmpty()) {
            return Distribution.union(counted).quantile(0.95);
        }
        List<Measured> sampled = groups.stream().flatMap(group -> group.sampled.stream()).toList();
        return Figures.quantile(sampled, Measured::calls, Measured::seconds, 0.95);
    }

    /** The address and the RPC service that the caller names; may be "". */
    String address() {
        return target.name() + target.rpcService();
    }

    List<String> callerEnd() {
        return List.of(caller, address());
    }

    List<String> calleeEnd() {
        return List.of(callee, address());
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
                ? MapFields.equal(CALLER, caller) + " && " + MapFields.equal(SERVICE, callee)
                : MapFields.equal(SERVICE, caller)
                        + " && "
                        + MapFields.equal(TARGET, target.text());
    }
}
