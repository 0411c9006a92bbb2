package io.tempo.querier.incident;

import io.tempo.core.names.Services;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.diagnosis.ErrorImpact;
import io.tempo.querier.diagnosis.TraceSource;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Finds the version of a service that appeared when an incident began. Not thread-safe. */
final class Releases {

    private static final String VERSION = "resource.service.version";
    private static final String SERVICE = "span:service";

    /** With or without ".name", as the conventions have had both. */
    private static final String ENVIRONMENT = "resource.deployment.environment";

    /** A rollout takes a while to do harm. */
    private static final int LEAD_STEPS = 3;

    private final TraceSource source;
    private final TimeAxis axis;
    private final Map<String, List<Series>> versionsByCondition = new HashMap<>();

    Releases(TraceSource source, TimeAxis axis) {
        this.source = source;
        this.axis = axis;
    }

    /**
     * By the name of the service in answers.
     *
     * @param shared what the calls of the incident have in common, such as their environment
     */
    Optional<IncidentReport.Release> near(String service, List<ErrorImpact.Field> shared, int step)
            throws InterruptedException {
        String environment = environmentIn(shared);
        if (!versionsByCondition.containsKey(environment)) {
            String spans = "(kind = server || kind = consumer || nestedSetParent < 0)";
            String query =
                    "{ %s && %s != nil%s } | count_over_time() by (%s, %s) with (join=false)"
                            .formatted(spans, VERSION, environment, SERVICE, VERSION);
            versionsByCondition.put(environment, source.metrics(query, axis).series());
        }
        List<Series> own = new ArrayList<>(versionsByCondition.get(environment));
        own.removeIf(one -> !Services.isShownAs(KeyValues.text(one.labels(), SERVICE), service));
        own.sort(Comparator.comparingInt(Releases::firstStep));
        for (int i = own.size() - 1; i > 0; i--) {
            int first = firstStep(own.get(i));
            if (first >= step - LEAD_STEPS
                    && first <= step + 1
                    && first > firstStep(own.get(i - 1))) {
                String version = KeyValues.text(own.get(i).labels(), VERSION);
                String previous = KeyValues.text(own.get(i - 1).labels(), VERSION);
                long start = (axis.startNanos() + first * axis.stepNanos()) / 1_000_000;
                return Optional.of(new IncidentReport.Release(version, previous, start));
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
                .filter(field -> field.key().startsWith(ENVIRONMENT))
                .filter(field -> field.distinctive() && field.distinct() == 1)
                .filter(field -> field.values().getFirst().literal() != null)
                .map(field -> " && " + field.key() + " = " + field.values().getFirst().literal())
                .collect(Collectors.joining());
    }

    private static int firstStep(Series series) {
        return (int) Arrays.stream(series.values()).takeWhile(count -> !(count > 0)).count();
    }
}
