package io.tempo.querier.diagnosis.alert;

import io.tempo.core.model.TenantId;
import io.tempo.querier.diagnosis.incident.IncidentKind;

import java.time.Instant;

/**
 * An alert in the form in which it is sent to Alertmanager.
 *
 * @param latest the incident as it was last seen
 * @param endsAt the end of the incident or, if it is ongoing, the time at which the alert expires
 */
record Alert(Labels labels, Poll.Observation latest, Instant startsAt, Instant endsAt) {

    /** The labels that identify an alert in Alertmanager, whichever process sends it. */
    record Labels(TenantId tenant, String service, IncidentKind kind, String cause) {

        static Labels of(TenantId tenant, Poll.Observation incident) {
            // An incident of errors turns into "failing" as it ages. Use one label for both, so
            // that two senders agree.
            IncidentKind kind = incident.isFailing() ? IncidentKind.ERRORS : incident.kind();
            return new Labels(tenant, incident.service(), kind, incident.cause());
        }
    }
}
