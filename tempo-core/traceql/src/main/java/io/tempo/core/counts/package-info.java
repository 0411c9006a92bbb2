/**
 * Counts of spans, requests and errors by {@link io.tempo.core.counts.Stratum} and time. Such
 * counts add up, so each block can store its own. The format is in {@code
 * docs/internals/index-format.md}.
 */
package io.tempo.core.counts;
