/**
 * Finds and counts the traces behind one answer, and draws samples of them. Read {@link
 * io.tempo.querier.diagnosis.population.Population} first.
 */
package io.tempo.querier.diagnosis.population;
