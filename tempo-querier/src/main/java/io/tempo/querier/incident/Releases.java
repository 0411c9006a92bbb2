package io.tempo.querier.incident;

import io.tempo.core.census.CensusPlan;
import io.tempo.core.names.Services;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.diagnosis.ErrorImpact;
import io.tempo.querier.diagnosis.TraceSource;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the version of a service that appeared when an incident began. Not thread-safe. */
final class Releases {

    private static final String VERSION = "resource.service.version";

    /** With or without ".name", as the conventions have had both. */
    private static final String ENVIRONMENT = "resource.deployment.environment";

    /** A rollout takes a while to do harm. */
    private static final int LEAD_STEPS = 3;

    private final TraceSource source;
    private final TimeAxis axis;
    private final Map<String, List<Series>> versionsByCondition = new HashMap<>();

    Releases(TraceSource source, CensusPlan plan) {
        this.source = source;
        long start = TimeUnit.SECONDS.toNanos(plan.startSecond());
        long step = TimeUnit.SECONDS.toNanos(plan.stepSeconds());
        this.axis = new TimeAxis(start, start + step * plan.steps(), step, true);
    }

    /**
     * By the name of the service in answers.
     *
     * @param shared what the calls of the incident have in common, such as their environment
     */
    Optional<IncidentReport.Release> near(String service, List<ErrorImpact.Field> shared, int step)
            throws InterruptedException {
        String environment = environmentIn(shared);
        List<Series> versions = versionsByCondition.get(environment);
        if (versions == null) {
            versions =
                    source.metrics(
                                    "{ (kind = server || kind = consumer || nestedSetParent < 0) && %s != nil%s } | count_over_time() by (span:service, %s) with (join=false)"
                                            .formatted(VERSION, environment, VERSION),
                                    axis)
                            .series();
            versionsByCondition.put(environment, versions);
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

    /**
     * A condition for the environment that sets an incident apart, which gets a version at its own
     * time. Without one it is empty, so that the rollups can answer.
     */
    private static String environmentIn(List<ErrorImpact.Field> shared) {
        return shared.stream()
                .filter(
                        field ->
                                field.key().startsWith(ENVIRONMENT)
                                        && field.distinctive()
                                        && field.distinct() == 1)
                .filter(field -> field.values().getFirst().literal() != null)
                .map(
                        field ->
                                " && %s = %s"
                                        .formatted(
                                                field.key(), field.values().getFirst().literal()))
                .collect(Collectors.joining());
    }

    private static int firstStep(Series series) {
        return (int) Arrays.stream(series.values()).takeWhile(count -> !(count > 0)).count();
    }
}
