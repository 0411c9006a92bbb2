/**
 * Finds and counts the traces that one diagnosis covers, and draws samples of them. Read {@link
 * io.tempo.querier.diagnosis.traces.FilteredTraces} first.
 */
package io.tempo.querier.diagnosis.traces;
