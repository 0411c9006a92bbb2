package io.tempo.querier.diagnosis.alert;

import io.tempo.core.model.TenantId;

import java.time.Instant;

/**
 * An alert as it is sent.
 *
 * @param latest the incident as it was last seen
 * @param endsAt the end of the incident, or the time at which the alert expires
 */
record Alert(Labels labels, Poll.Observation latest, Instant startsAt, Instant endsAt) {

    /** What identifies an alert in Alertmanager, whoever sends it. */
    record Labels(TenantId tenant, String service, String kind, String cause) {

        static Labels of(TenantId tenant, Poll.Observation incident) {
            // Errors become "failing" with age, so two senders may see either kind.
            String kind = incident.isFailing() ? "errors" : incident.kind();
            return new Labels(tenant, incident.service(), kind, incident.cause());
        }
    }
}
