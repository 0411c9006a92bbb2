/**
 * Decides what a query reads: which sources, how much of them, and how split traces are joined.
 * Start with {@link io.tempo.querier.plan.ReadPlanner}. Nothing here runs a job.
 */
package io.tempo.querier.plan;
