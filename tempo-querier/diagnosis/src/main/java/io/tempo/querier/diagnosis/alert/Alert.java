package io.tempo.querier.diagnosis.alert;

import io.tempo.core.model.TenantId;
import io.tempo.querier.diagnosis.incident.FaultState;
import io.tempo.querier.diagnosis.incident.IncidentKind;
import io.tempo.querier.diagnosis.incident.Severity;

import java.time.Instant;

/**
 * An alert as it is sent to Alertmanager.
 *
 * @param latest the fault as it was last seen
 * @param isLost whether the fault has disappeared from later searches without a sign of recovery
 * @param endsAt when the alert is resolved, unless it is renewed before
 */
record Alert(Labels labels, FaultState latest, boolean isLost, Instant startsAt, Instant endsAt) {

    /**
     * The labels that identify an alert. They follow from the fault alone, so that every process
     * sends the same, also after a restart.
     */
    record Labels(
            TenantId tenant,
            String environment,
            String namespace,
            IncidentKind kind,
            FaultState.Culprit culprit,
            Severity severity) {

        static Labels of(TenantId tenant, FaultState fault) {
            return new Labels(
                    tenant,
                    fault.environment(),
                    fault.namespace(),
                    fault.kind(),
                    fault.culprit(),
                    fault.severity());
        }
    }
}
