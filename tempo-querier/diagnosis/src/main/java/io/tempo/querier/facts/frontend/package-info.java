/**
 * Submits the jobs of the diagnosis in the query-frontend, and gathers its planner's statistics.
 */
package io.tempo.querier.facts.frontend;
