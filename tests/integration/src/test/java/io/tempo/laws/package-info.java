/**
 * Sends generated TraceQL queries to simulated servers, and checks laws that all results obey.
 * {@code QueryLawsTest} runs them, {@code Laws} states them, and {@code StoredTraces} puts the same
 * traces into memory, small blocks and indexed blocks.
 */
package io.tempo.laws;
