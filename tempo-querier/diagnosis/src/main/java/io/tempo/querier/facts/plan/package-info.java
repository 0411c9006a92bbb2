/**
 * Decides which facts a request of the diagnosis reads, and how it samples a large range. Start
 * with {@link io.tempo.querier.facts.plan.FactPlanner}; {@link
 * io.tempo.querier.facts.plan.ReadBudget} has its thresholds. Nothing here runs a job.
 */
package io.tempo.querier.facts.plan;
