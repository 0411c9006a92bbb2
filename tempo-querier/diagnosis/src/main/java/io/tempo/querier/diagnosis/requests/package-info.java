/**
 * Counts requests by time and duration, finds those that a slowdown has affected, and reports how
 * complete the stored traces are.
 */
package io.tempo.querier.diagnosis.requests;
