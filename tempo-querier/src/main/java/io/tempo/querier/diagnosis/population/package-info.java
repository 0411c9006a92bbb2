/**
 * Finds and counts the traces that one diagnosis covers, and draws samples of them. Read {@link
 * io.tempo.querier.diagnosis.population.Population} first.
 */
package io.tempo.querier.diagnosis.population;
