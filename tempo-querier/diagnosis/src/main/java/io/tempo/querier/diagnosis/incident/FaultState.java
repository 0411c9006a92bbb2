package io.tempo.querier.diagnosis.incident;

import io.tempo.querier.diagnosis.incident.series.CallGraph;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The latest state of a fault, as far as an alert needs it.
 *
 * @param id the ID of the incident
 * @param namespace see {@link AffectedNamespace}; "" if the namespace is unknown, or if the search
 *     did not describe this incident in detail
 * @param kind the symptom that determines the fault's severity; never {@link IncidentKind#FAILING}
 * @param suspects the services and dependencies to which the symptoms point. The one that is
 *     blamed, the culprit, may change while the fault lasts
 * @param since the start of the fault's first occurrence
 * @param end the last time at which the fault was observed
 * @param incident the incident as users see it; empty if the search did not describe it in detail
 */
public record FaultState(
        String id,
        String environment,
        String namespace,
        IncidentKind kind,
        Severity severity,
        Culprit culprit,
        Set<Culprit> suspects,
        Phase phase,
        Instant since,
        Instant end,
        int occurrences,
        Optional<IncidentReport.Incident> incident) {

    /** How far a fault has come, in the order of the attention that it needs. */
    public enum Phase {
        ONGOING,
        /** The fault no longer shows, but only because its routes have no requests. */
        WITHOUT_TRAFFIC,
        RECOVERED,
        /** The fault has lasted for a day, and so has become the baseline. */
        BASELINE
    }

    /**
     * A service, or a dependency that sends no spans. The other name is "", and both are if all
     * services are silent.
     */
    public record Culprit(String service, String dependency) {

        private static Culprit of(CallGraph.Node node, IncidentText wording) {
            return node.isService()
                    ? new Culprit(node.name().isEmpty() ? "" : wording.shown(node.name()), "")
                    : new Culprit("", node.name());
        }
    }

    static FaultState of(
            RatedIncident rated, String namespace, Optional<IncidentReport.Incident> incident) {
        DetectedIncident detected = rated.detected();
        // All occurrences get the kind and the culprit of the first.
        Fault first = rated.first().fault();
        Anomaly.Kind symptom = rated.rating().anomaly().kind();
        IncidentText wording = IncidentText.of(detected);
        return new FaultState(
                detected.id().text(),
                detected.environment(),
                namespace,
                switch (first.cause(symptom)) {
                    case ErrorAnomaly _ -> IncidentKind.ERRORS;
                    case DelayAnomaly delay ->
                            delay.hasMoreCalls() ? IncidentKind.MORE_CALLS : IncidentKind.SLOWER;
                    case SilenceAnomaly _ -> IncidentKind.FEWER_CALLS;
                },
                rated.severity(),
                Culprit.of(first.suspect(symptom), wording),
                detected.fault().suspects().stream()
                        .map(node -> Culprit.of(node, wording))
                        .collect(Collectors.toSet()),
                phaseOf(rated),
                Instant.ofEpochSecond(rated.first().start()),
                Instant.ofEpochSecond(detected.end()),
                rated.occurrences(),
                incident);
    }

    static Phase phaseOf(RatedIncident rated) {
        if (rated.hasLastedADay()) {
            return Phase.BASELINE;
        }
        if (rated.detected().isOngoing()) {
            return Phase.ONGOING;
        }
        return rated.detected().hasRecovered() ? Phase.RECOVERED : Phase.WITHOUT_TRAFFIC;
    }
}
