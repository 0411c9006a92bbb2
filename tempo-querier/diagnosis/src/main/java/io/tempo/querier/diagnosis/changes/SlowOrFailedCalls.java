package io.tempo.querier.diagnosis.changes;

import io.tempo.core.model.SpanOutcome;
import io.tempo.core.model.TraceId;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.search.SpanMatch;
import io.tempo.core.search.SpanSetMatch;
import io.tempo.core.search.TraceMatch;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.WeightedTrace;
import io.tempo.querier.diagnosis.errors.AttributeFrequencies;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.errors.ExamplePaths;
import io.tempo.querier.diagnosis.traces.AttributeSampler;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.ListMatchingTraces;
import io.tempo.querier.facts.plan.ReadBudget;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * Selects the bad (slow or failed) calls of one operation, and finds the attributes that
 * distinguish them from its other calls.
 *
 * @param limitMicros the duration above which a call is bad. If it is negative, the calls with an
 *     error are the bad ones
 * @param scope a TraceQL search whose spans include the calls that are meant, such as those of one
 *     route to one host; "" for all calls of the operation
 */
public record SlowOrFailedCalls(Operation operation, long limitMicros, String scope) {

    private static final int MAX_FIELDS = 2;

    /** A value is reported only if at least this share of the slow or failed calls has it. */
    private static final double MIN_SHARE = 0.4;

    /**
     * Selects the calls of an operation that have an error. {@code service} is the full name of the
     * service.
     */
    public static SlowOrFailedCalls failed(String service, String operation) {
        return new SlowOrFailedCalls(new Operation(service, operation), -1, "");
    }

    /** Selects the calls of an operation that take longer than {@code millis} milliseconds. */
    public static SlowOrFailedCalls slowerThan(String service, String operation, double millis) {
        return new SlowOrFailedCalls(
                new Operation(service, operation), Math.round(1000 * Math.max(0, millis)), "");
    }

    SlowOrFailedCalls within(String search) {
        return new SlowOrFailedCalls(operation, limitMicros, search);
    }

    boolean areFailures() {
        return limitMicros < 0;
    }

    /** Returns the TraceQL condition for all calls of the operation. */
    String all() {
        return OperationNamer.condition(operation.service(), operation.name());
    }

    /** Returns the TraceQL condition for the operation's slow or failed calls. */
    String bad() {
        return all()
                + " && "
                + (areFailures() ? SpanOutcome.ANY_ERROR : "duration > " + limitMicros + "us");
    }

    private String others() {
        return all()
                + " && "
                + (areFailures()
                        ? SpanOutcome.OK.condition()
                        : "duration <= " + limitMicros + "us");
    }

    /**
     * Returns the attributes that distinguish the slow or failed calls from the operation's other
     * calls in the queried time range, the largest difference first.
     *
     * @param span one of the slow or failed calls. Only attributes that this span or its ancestors
     *     have are compared
     */
    public List<ErrorImpact.Field> shared(FilteredTraces filteredTraces, ChangeReport.Example span)
            throws InterruptedException {
        ExamplePaths paths = new ExamplePaths();
        paths.add(
                filteredTraces
                        .session()
                        .trace(TraceId.fromHex(span.traceID()), filteredTraces.filter()),
                span.spanID());
        if (paths.fields().isEmpty()) {
            return List.of();
        }
        AttributeSampler all = AttributeSampler.ofSpans(filteredTraces.everything()).stable();
        AttributeSampler.Picked calls = all.withAny(List.of(operation), ReadBudget.BAD_CALL_TRACES);
        DiagnosisFilter time =
                scope.isEmpty()
                        ? filteredTraces.filter().everything()
                        : filteredTraces.filter().withQuery(scope);
        if (!areFailures()) {
            // One search reads the pages once, and its cached result serves any limit.
            List<WeightedTrace> both =
                    calls.search(
                            time.keptSpans("{ " + all() + " }", paths.select()),
                            ReadBudget.CALLS_PER_TRACE);
            if (both.stream()
                    .flatMap(one -> one.trace().spanSets().stream())
                    .allMatch(set -> set.matched() <= ReadBudget.CALLS_PER_TRACE)) {
                Predicate<SpanMatch> isSlow = call -> call.durationNanos() > 1000 * limitMicros;
                return distinctive(
                        paths, firstCalls(both, isSlow), firstCalls(both, isSlow.negate()));
            }
        }
        AttributeSampler.Picked hit =
                areFailures()
                        ? all.pick(
                                ListMatchingTraces.Test.FAILED_OPERATION,
                                LongStream.of(operation.hash()),
                                ReadBudget.BAD_CALL_TRACES)
                        : calls;
        return distinctive(
                paths,
                hit.search(time.keptSpans("{ " + bad() + " }", paths.select()), 1),
                calls.search(time.keptSpans("{ " + others() + " }", paths.select()), 1));
    }

    /** Returns the traces with a call that passes a test, each with only the first such call. */
    private static List<WeightedTrace> firstCalls(
            List<WeightedTrace> traces, Predicate<SpanMatch> test) {
        List<WeightedTrace> found = new ArrayList<>();
        for (WeightedTrace one : traces) {
            TraceMatch trace = one.trace();
            List<SpanMatch> first =
                    trace.spanSets().stream()
                            .flatMap(set -> set.spans().stream())
                            .filter(test)
                            .limit(1)
                            .toList();
            if (!first.isEmpty()) {
                found.add(
                        new WeightedTrace(
                                trace.withSpanSets(List.of(new SpanSetMatch(first, 1, List.of()))),
                                one.weight(),
                                one.key(),
                                one.sources()));
            }
        }
        return found;
    }

    private static List<ErrorImpact.Field> distinctive(
            ExamplePaths paths, List<WeightedTrace> bad, List<WeightedTrace> others) {
        return AttributeFrequencies.distinctive(paths.fields(), bad, others)
                .filter(field -> field.values().getFirst().share() >= MIN_SHARE)
                .limit(MAX_FIELDS)
                .toList();
    }
}
