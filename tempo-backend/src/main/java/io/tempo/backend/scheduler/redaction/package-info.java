/**
 * The scheduler's side of redactions: plans their jobs, and verifies each step before it is
 * reported.
 */
package io.tempo.backend.scheduler.redaction;
