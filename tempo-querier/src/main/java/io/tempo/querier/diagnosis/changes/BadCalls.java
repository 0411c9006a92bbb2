package io.tempo.querier.diagnosis.changes;

import io.tempo.core.model.SpanOutcome;
import io.tempo.core.model.TraceId;
import io.tempo.core.names.Operations;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.count.ListMatchingTraces;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.errors.ExamplePaths;
import io.tempo.querier.diagnosis.errors.FieldShares;
import io.tempo.querier.diagnosis.population.AttributeSampler;
import io.tempo.querier.diagnosis.population.Population;

import java.util.List;
import java.util.stream.LongStream;

/** The slow or the failed calls of an operation, against its other calls. Immutable. */
public final class BadCalls {

    private static final int SAMPLE_SIZE = 150;
    private static final int MAX_FIELDS = 2;

    /** Of the bad calls, for a value that they share. */
    private static final double MIN_SHARE = 0.4;

    private final Operation operation;
    private final boolean fail;
    private final String bad;
    private final String others;

    private BadCalls(Operation operation, boolean fail, String bad, String others) {
        this.operation = operation;
        this.fail = fail;
        this.bad = bad;
        this.others = others;
    }

    /** The calls with an error, by the full name of their service. */
    public static BadCalls failed(String service, String operation) {
        return new BadCalls(
                new Operation(service, operation),
                true,
                SpanOutcome.ANY_ERROR,
                SpanOutcome.OK.condition());
    }

    /** The calls that take longer than some milliseconds. */
    public static BadCalls slowerThan(String service, String operation, double millis) {
        String limit = Math.round(1000 * Math.max(0, millis)) + "us";
        return new BadCalls(
                new Operation(service, operation),
                false,
                "duration > " + limit,
                "duration <= " + limit);
    }

    /** The TraceQL condition for all calls of the operation. */
    String all() {
        return Operations.condition(operation.service(), operation.name());
    }

    /** The TraceQL condition for the bad ones. */
    String bad() {
        return all() + " && " + bad;
    }

    /**
     * The attributes that set them apart in the time of a population, the largest difference first.
     *
     * @param span one of them; the attributes are those of the spans on its path
     */
    public List<ErrorImpact.Field> shared(Population population, ChangeReport.Example span)
            throws InterruptedException {
        ExamplePaths paths = new ExamplePaths();
        paths.add(
                population.session().trace(TraceId.fromHex(span.traceID()), population.selection()),
                span.spanID());
        if (paths.fields().isEmpty()) {
            return List.of();
        }
        AttributeSampler all = new AttributeSampler(population.everything());
        AttributeSampler.Picked calls = all.withAny(List.of(operation), SAMPLE_SIZE);
        AttributeSampler.Picked hit =
                fail
                        ? all.pick(
                                ListMatchingTraces.Test.FAILED_OPERATION,
                                LongStream.of(operation.hash()),
                                SAMPLE_SIZE)
                        : calls;
        Selection time = population.selection().everything();
        return FieldShares.distinctive(
                        paths.fields(),
                        hit.search(time.spans("{ " + bad() + " }", paths.select()), 1),
                        calls.search(
                                time.spans("{ " + all() + " && " + others + " }", paths.select()),
                                1))
                .filter(field -> field.values().getFirst().share() >= MIN_SHARE)
                .limit(MAX_FIELDS)
                .toList();
    }
}
