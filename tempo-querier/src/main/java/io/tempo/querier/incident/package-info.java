/**
 * Incidents: the periods in which an operation failed more, took longer, or was called more or less
 * than before. The counts of a census tell when; {@link io.tempo.querier.diagnosis.Changes} between
 * such a period and the time before it confirms it, and tells what changed.
 */
package io.tempo.querier.incident;
