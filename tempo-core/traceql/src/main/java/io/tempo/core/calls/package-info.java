/**
 * Finds the calls among spans, for the service map: what each one calls, and how it ended. Rollups
 * store the results, so other rules need a new version of them.
 */
package io.tempo.core.calls;
