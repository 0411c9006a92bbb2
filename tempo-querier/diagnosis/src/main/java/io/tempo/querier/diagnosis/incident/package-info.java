/**
 * Finds incidents: times in which requests failed or were slow, or a service was silent. They are
 * found in the {@linkplain io.tempo.core.index.facts.RouteSeries time series of routes} on a grid
 * of absolute time, so they do not depend on the queried range.
 *
 * <ol>
 *   <li>{@code AnomalyDetector} and {@code SilenceDetector} find the anomalies, in which a series
 *       differs from the hour before.
 *   <li>{@code Fault} groups the anomalies that begin and end together in related services.
 *   <li>{@code RatedIncident} links the occurrences of a fault, and {@code SeverityRules} compares
 *       them with the day before.
 *   <li>{@code IncidentDescriber} reads the facts of a fault's time, and describes the fault.
 * </ol>
 */
package io.tempo.querier.diagnosis.incident;
