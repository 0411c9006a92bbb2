/**
 * The backend-worker: runs the scheduler's jobs. A block that it writes exists only once the
 * scheduler publishes it.
 */
package io.tempo.backend.worker;
