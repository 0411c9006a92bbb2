/** Helpers for the metrics that a process has about itself. */
package io.tempo.core.metrics;
