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
            // A long incident of errors changes its kind from ERRORS to FAILING once no healthy
            // time before it is read any more. A changed label would make a new alert, so label
            // both kinds as ERRORS.
            IncidentKind kind = incident.isFailing() ? IncidentKind.ERRORS : incident.kind();
            return new Labels(tenant, incident.service(), kind, incident.cause());
        }
    }
}
