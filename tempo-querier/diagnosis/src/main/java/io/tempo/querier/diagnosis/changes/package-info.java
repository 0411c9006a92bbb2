/**
 * Finds what differs between the current traces and a baseline, by comparing their call trees. Read
 * {@link io.tempo.querier.diagnosis.changes.ChangeAnalyzer} first.
 */
package io.tempo.querier.diagnosis.changes;
