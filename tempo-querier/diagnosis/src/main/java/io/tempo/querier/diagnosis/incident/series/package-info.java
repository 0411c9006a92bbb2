/** The time series of routes in which incidents are searched, and the signals derived from them. */
package io.tempo.querier.diagnosis.incident.series;
