package io.tempo.querier.diagnosis.changes;

import io.tempo.core.model.TraceId;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.WeightedTrace;
import io.tempo.querier.diagnosis.errors.AttributeFrequencies;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.errors.ExamplePaths;
import io.tempo.querier.diagnosis.traces.AttributeSampler;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.plan.ReadBudget;

import java.util.List;
import java.util.Objects;

/**
 * Finds the attribute values, such as a version or a tenant, in which the changed requests differ
 * from the baseline. It does so for the three most important changes.
 */
final class DifferingAttributes {

    private static final int MAX_FIELDS = 5;

    private DifferingAttributes() {}

    /** Returns the distinguishing attributes, the largest difference first. */
    static List<ErrorImpact.Field> of(
            ComparedSamples sides, List<ChangeReport.Finding> findings, List<Operation> roots)
            throws InterruptedException {
        ExamplePaths paths = new ExamplePaths();
        var examples =
                findings.stream().map(ChangeReport.Finding::example).filter(Objects::nonNull);
        for (ChangeReport.Example example :
                examples.limit(ReadBudget.FINDINGS_WITH_ATTRIBUTES).toList()) {
            TraceId trace = TraceId.fromHex(example.traceID());
            paths.add(sides.session().trace(trace, sides.current()), example.spanID());
        }
        if (paths.fields().isEmpty()) {
            return List.of();
        }
        FilteredTraces now = sides.now().filteredTraces();
        FilteredTraces before = sides.before().filteredTraces();
        int size = ReadBudget.ATTRIBUTE_TRACES;
        AttributeSampler.Picked earlier =
                new AttributeSampler(before).stable().withAny(roots, size);
        List<WeightedTrace> current =
                paths.search(
                        new AttributeSampler(now).stable().withAny(roots, size), sides.current());
        List<WeightedTrace> baseline =
                paths.search(
                        sides.current().overlaps(sides.baseline()) ? earlier.without(now) : earlier,
                        sides.baseline());
        return AttributeFrequencies.distinctive(paths.fields(), current, baseline)
                .limit(MAX_FIELDS)
                .toList();
    }
}
