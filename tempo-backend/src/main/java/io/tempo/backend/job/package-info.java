/**
 * Jobs and results that the backend-scheduler and backend-workers exchange. In one process they
 * call each other directly; otherwise {@code remote} carries the same calls.
 */
package io.tempo.backend.job;
