/**
 * Redaction requests, their progress, and their HTTP and gRPC APIs. Requests are stored in the
 * shared state, and the scheduler that holds the lease carries them out.
 */
package io.tempo.backend.redaction;
