/**
 * The one name of an operation, of a service and of a dependency. TraceQL has them as {@code
 * span:operation}, {@code span:service} and {@code span:callTarget}. Rollups store them, so other
 * rules need a new version of those.
 */
package io.tempo.core.names;
