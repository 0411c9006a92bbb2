package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.model.TraceId;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;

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
            Sides sides, List<ChangeReport.Finding> findings, double maxDataShare)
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
        Sides.Samples samples =
                sides.spans(paths.filter(), paths.select())
                        .draw(
                                DetailsHint.CAUSE,
                                FieldShares.SAMPLE_SIZE,
                                FieldShares.SPANS_PER_TRACE,
                                maxDataShare);
        return FieldShares.compare(paths.fields(), samples.current(), samples.baseline()).stream()
                .filter(ErrorImpact.Field::distinctive)
                .sorted(Comparator.comparingDouble(DifferingAttributes::excess).reversed())
                .limit(MAX_FIELDS)
                .toList();
    }

    private static double excess(ErrorImpact.Field field) {
        ErrorImpact.Value first = field.values().getFirst();
        return first.share() - first.othersShare();
    }
}
