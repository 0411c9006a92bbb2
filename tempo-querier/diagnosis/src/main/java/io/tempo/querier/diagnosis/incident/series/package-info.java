/**
 * The time series of routes that are searched for incidents, and the classes that classify their
 * requests as normal, failed or slow.
 */
package io.tempo.querier.diagnosis.incident.series;
