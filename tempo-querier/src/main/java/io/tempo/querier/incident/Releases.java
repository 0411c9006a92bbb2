package io.tempo.querier.incident;

import io.tempo.core.census.CensusPlan;
import io.tempo.core.names.Services;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.diagnosis.TraceSource;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Finds the version of a service that appeared when an incident began. Not thread-safe. */
final class Releases {

    private static final String VERSION = "resource.service.version";

    /** A rollout takes a while to do harm. */
    private static final int LEAD_STEPS = 3;

    private final TraceSource source;
    private final TimeAxis axis;
    private List<Series> versions;

    Releases(TraceSource source, CensusPlan plan) {
        this.source = source;
        long start = TimeUnit.SECONDS.toNanos(plan.startSecond());
        long step = TimeUnit.SECONDS.toNanos(plan.stepSeconds());
        this.axis = new TimeAxis(start, start + step * plan.steps(), step, true);
    }

    /** By the name of the service in answers. */
    Optional<IncidentReport.Release> near(String service, int step) throws InterruptedException {
        if (versions == null) {
            versions =
                    source.metrics(
                                    "{ (kind = server || kind = consumer || nestedSetParent < 0) && %s != nil } | count_over_time() by (span:service, %s) with (join=false)"
                                            .formatted(VERSION, VERSION),
                                    axis)
                            .series();
        }
        List<Series> own =
                versions.stream()
                        .filter(
                                one ->
                                        Stream.of(KeyValues.text(one.labels(), "span:service"))
                                                .anyMatch(
                                                        full ->
                                                                full.equals(service)
                                                                        || Services.nameIn(full)
                                                                                .equals(service)))
                        .sorted(Comparator.comparingInt(Releases::firstStep))
                        .toList();
        for (int i = own.size() - 1; i > 0; i--) {
            int first = firstStep(own.get(i));
            if (first >= step - LEAD_STEPS
                    && first <= step + 1
                    && first > firstStep(own.get(i - 1))) {
                return Optional.of(
                        new IncidentReport.Release(
                                KeyValues.text(own.get(i).labels(), VERSION),
                                KeyValues.text(own.get(i - 1).labels(), VERSION),
                                TimeUnit.NANOSECONDS.toMillis(
                                        axis.startNanos() + first * axis.stepNanos())));
            }
        }
        return Optional.empty();
    }

    private static int firstStep(Series series) {
        return (int) Arrays.stream(series.values()).takeWhile(count -> !(count > 0)).count();
    }
}
