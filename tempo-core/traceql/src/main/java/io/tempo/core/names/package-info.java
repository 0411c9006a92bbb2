/**
 * Gives each operation, service and dependency one name, however its spans were instrumented.
 * TraceQL has these names as {@code span:operation}, {@code span:service} and {@code
 * span:callTarget}. The precomputed span counts in indexes ("rollups") store them, so a change to
 * these rules needs a new version of the rollups.
 */
package io.tempo.core.names;
