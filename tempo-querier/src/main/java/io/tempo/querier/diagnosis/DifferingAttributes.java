package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.model.TraceId;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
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
        for (ChangeReport.Example example :
                findings.stream()
                        .map(ChangeReport.Finding::example)
                        .filter(Objects::nonNull)
                        .limit(FINDINGS)
                        .toList()) {
            paths.add(
                    sides.source().trace(TraceId.fromHex(example.traceID()), sides.current()),
                    example.spanID());
        }
        if (paths.fields().isEmpty()) {
            return List.of();
        }
        List<WeightedTrace> current = draw(sides.now().population(), paths, roots);
        List<WeightedTrace> baseline = draw(sides.before().population(), paths, roots);
        Set<TraceId> shared =
                sides.current().overlaps(sides.baseline())
                        ? sides.now()
                                .population()
                                .among(baseline, sides.before().population().copies())
                        : Set.of();
        return FieldShares.distinctive(
                        paths.fields(),
                        current,
                        baseline.stream()
                                .filter(one -> !shared.contains(one.trace().traceId()))
                                .toList())
                .limit(MAX_FIELDS)
                .toList();
    }

    private static List<WeightedTrace> draw(
            Population side, ExamplePaths paths, List<Operation> roots)
            throws InterruptedException {
        return side.draw(
                        side.isCounted()
                                ? side.sizesOf(roots, FieldShares.SAMPLE_SIZE)
                                : side.sizes(
                                        2 * FieldShares.SAMPLE_SIZE,
                                        FieldShares.SAMPLE_SIZE / 5,
                                        0),
                        new Sample.Request(
                                side.selection().spans(paths.filter(), paths.select()),
                                Optional.of(DetailsHint.CAUSE),
                                FieldShares.SPANS_PER_TRACE))
                .traces();
    }
}
