/**
 * Incidents: the periods in which requests failed or were slow, or a service was silent. They are
 * found in {@linkplain io.tempo.core.index.tracerows.RouteSeries series} on a grid of absolute
 * time, so they do not depend on the range that is asked for.
 *
 * <ol>
 *   <li>{@code PeriodSearch} and {@code SilenceSearch} find the periods in which a series differs
 *       from the hour before.
 *   <li>{@code Fault} joins the periods that begin and end together in related services.
 *   <li>{@code Explanation} reads the rows of a fault's time, and describes it.
 * </ol>
 */
package io.tempo.querier.diagnosis.incident;
