/**
 * The census of some traces: exact counts by {@link io.tempo.core.census.Stratum} and time, and for
 * each stratum the few traces whose ids hash lowest. It is taken from a table alone, and censuses
 * add up, so each block can store its own. The format is in {@code docs/internals/index-format.md}.
 */
package io.tempo.core.census;
