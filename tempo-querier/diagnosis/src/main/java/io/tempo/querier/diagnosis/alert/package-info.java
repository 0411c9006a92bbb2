/**
 * Sends incidents to Prometheus' Alertmanager. {@code IncidentAlerts} polls for each tenant's
 * faults, and passes the {@code Poll} to the tenant's {@code TenantAlerts}. A {@code Delivery} for
 * each Alertmanager posts the alerts that are due.
 */
package io.tempo.querier.diagnosis.alert;
