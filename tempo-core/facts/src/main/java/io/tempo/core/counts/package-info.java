/**
 * Counts of traces, requests, errors and spans by {@link io.tempo.core.counts.CountKey} (a group
 * such as the failed spans of one operation) and by time. Such counts can be added up, so each
 * block can store its own. The format is described in {@code docs/internals/index-format.md}.
 */
package io.tempo.core.counts;
