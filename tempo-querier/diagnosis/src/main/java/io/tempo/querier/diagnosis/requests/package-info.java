/** Counts requests by time and duration, and reports how complete the stored traces are. */
package io.tempo.querier.diagnosis.requests;
