/**
 * Sends incidents to Prometheus' Alertmanager. {@code IncidentAlerts} polls for each tenant's
 * faults, and passes the {@code IncidentPollResult} to the tenant's {@code TenantAlerts}. A {@code
 * AlertSender} for each Alertmanager posts the alerts that are due.
 */
package io.tempo.querier.diagnosis.alert;
