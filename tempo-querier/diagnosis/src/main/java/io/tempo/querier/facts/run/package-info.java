/** Runs the jobs of the diagnosis in a querier or a live-store. Start with {@code FactRun}. */
package io.tempo.querier.facts.run;
