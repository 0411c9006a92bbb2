/**
 * Finds incidents: times in which requests failed or were slow, or a service was silent. They are
 * found in the {@linkplain io.tempo.core.facts.RouteSeries time series of routes} for each service.
 * The time steps of these series are aligned to the clock, so incidents do not depend on the
 * queried range.
 *
 * <ol>
 *   <li>{@code AnomalyDetector} and {@code SilenceDetector} find the anomalies, in which a series
 *       differs from the hour before.
 *   <li>{@code Fault} groups the anomalies that begin and end together in related services.
 *   <li>{@code RatedIncident} links the occurrences of a fault, and {@code SeverityRules} compares
 *       them with the day before.
 *   <li>{@code IncidentDescriber} examines the traces during a fault, and describes the fault to
 *       users.
 * </ol>
 */
package io.tempo.querier.diagnosis.incident;
