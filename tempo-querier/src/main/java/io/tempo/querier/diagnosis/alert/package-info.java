/**
 * Sends incidents to Prometheus' Alertmanager. {@code IncidentAlerts} runs two tasks. One polls for
 * each tenant's incidents, and passes the {@code Poll} to the tenant's {@code TenantAlerts}. The
 * other posts the alerts that are due.
 */
package io.tempo.querier.diagnosis.alert;
