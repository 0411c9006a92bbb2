package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.model.TraceId;
import io.tempo.querier.frontend.SampleExtent;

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
        Sides spans = sides.spans(paths.filter(), paths.select());
        Sides.Samples samples =
                spans.draw(
                        new Sample.Request(
                                        spans.current(),
                                        DetailsHint.CAUSE,
                                        FieldShares.SAMPLE_SIZE,
                                        FieldShares.SPANS_PER_TRACE)
                                .from(new SampleExtent(0, maxDataShare, 0)));
        return FieldShares.distinctive(paths.fields(), samples.current(), samples.baseline())
                .limit(MAX_FIELDS)
                .toList();
    }
}
