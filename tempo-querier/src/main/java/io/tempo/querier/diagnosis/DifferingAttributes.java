package io.tempo.querier.diagnosis;

import com.google.common.collect.Lists;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.model.TraceId;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Finds the values, such as a version or a tenant, that set the requests of findings apart from the
 * baseline.
 */
final class DifferingAttributes {

    private static final int FINDINGS = 3;
    private static final int MAX_FIELDS = 5;

    private DifferingAttributes() {}

    /** The largest difference first. */
    static List<ErrorImpact.Field> of(
            Sides sides, List<ChangeReport.Finding> findings, List<Operation> roots)
            throws InterruptedException {
        ExamplePaths paths = new ExamplePaths();
        var examples =
                findings.stream().map(ChangeReport.Finding::example).filter(Objects::nonNull);
        for (ChangeReport.Example example : examples.limit(FINDINGS).toList()) {
            TraceId trace = TraceId.fromHex(example.traceID());
            paths.add(sides.source().trace(trace, sides.current()), example.spanID());
        }
        if (paths.fields().isEmpty()) {
            return List.of();
        }
        Population now = sides.now().population();
        Population before = sides.before().population();
        List<WeightedTrace> current = draw(now, paths, roots);
        List<WeightedTrace> baseline = new ArrayList<>(draw(before, paths, roots));
        if (sides.current().overlaps(sides.baseline())) {
            Set<TraceId> shared =
                    now.among(Lists.transform(baseline, WeightedTrace::member), before.copies());
            baseline.removeIf(one -> shared.contains(one.id()));
        }
        return FieldShares.distinctive(paths.fields(), current, baseline)
                .limit(MAX_FIELDS)
                .toList();
    }

    private static List<WeightedTrace> draw(
            Population side, ExamplePaths paths, List<Operation> roots)
            throws InterruptedException {
        int size = FieldShares.SAMPLE_SIZE;
        var sizes =
                side.isCounted() ? side.sizesOf(roots, size) : side.sizes(2 * size, size / 5, 0);
        return side.draw(sizes, paths.request(side.selection(), DetailsHint.CAUSE)).traces();
    }
}
