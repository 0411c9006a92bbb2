/**
 * Sends incidents to Prometheus' Alertmanager. {@code IncidentAlerts} runs two tasks: one gives
 * each tenant's {@code Look} to its {@code TenantAlerts}, and the other posts what is due.
 */
package io.tempo.querier.diagnosis.alert;
