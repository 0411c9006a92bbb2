/**
 * Hands the jobs of all queries to queriers, with tenants and queries taking turns ({@link
 * io.tempo.querier.frontend.queue.JobQueue}).
 */
package io.tempo.querier.frontend.queue;
