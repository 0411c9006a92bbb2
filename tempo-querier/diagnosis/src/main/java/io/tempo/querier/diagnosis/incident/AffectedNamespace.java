package io.tempo.querier.diagnosis.incident;

import io.tempo.core.facts.Deployment;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;

import java.util.Comparator;

/**
 * Finds the namespace of the service that an incident affects: its {@code k8s.namespace.name}, or
 * else its {@code service.namespace}. The namespace is a label of the alert, and must not change
 * while the alert fires. So only the spans around the incident's start are read.
 */
final class AffectedNamespace {
    private static final String FIELD = "resource.k8s.namespace.name";

    /** A start that was found in the older steps of a search is this imprecise. */
    private static final long SECONDS = StepGrid.COARSE_SECONDS;

    private AffectedNamespace() {}

    /** Returns "" if the service states none, or if all services are silent. */
    static String of(DetectedIncident incident, DiagnosisSession session)
            throws InterruptedException {
        Anomaly cause = incident.cause();
        String service = cause.subject().service();
        if (service.isEmpty()) {
            return "";
        }
        // A service may run in several namespaces. That with most of the errors counts.
        String spans =
                ServiceNamer.condition(service)
                        + (cause instanceof ErrorAnomaly ? " && span:outcome != \"ok\"" : "")
                        + incident.series()
                                .environment()
                                .map(name -> " && (" + Deployment.condition(name) + ")")
                                .orElse("");
        long start = cause.period().startSecond() - (incident.isSilence() ? SECONDS : 0);
        String query = "{ %s && %s != nil } | count_over_time() by (%2$s)".formatted(spans, FIELD);
        return session
                .metrics(query, DiagnosisFilter.of("", start, start + SECONDS).instant())
                .series()
                .stream()
                .max(Comparator.comparingDouble((Series one) -> one.values()[0]))
                .map(one -> KeyValues.text(one.labels(), FIELD))
                .orElse(ServiceNamer.namespaceIn(service));
    }
}
