/**
 * Conclusions from many traces: groups of errors, who is hit by one, and what changed between two
 * sets of traces. All of it is computed from ordinary searches and trace lookups ({@link
 * io.tempo.querier.diagnosis.TraceSource}); the public records are the JSON of the API. Nothing
 * here knows HTTP, jobs or storage.
 */
package io.tempo.querier.diagnosis;
