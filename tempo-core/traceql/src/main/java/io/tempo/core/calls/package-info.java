/**
 * Finds the calls among spans, for the service map: what each call goes to, and how it ended. The
 * precomputed span counts in indexes ("rollups") store the results, so a change to these rules
 * needs a new version of the rollups.
 */
package io.tempo.core.calls;
