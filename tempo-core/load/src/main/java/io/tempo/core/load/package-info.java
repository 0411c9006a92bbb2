/**
 * Synthetic OTLP requests for {@code tempo loadgen}, benchmarks and tests. No server component
 * depends on this package.
 */
package io.tempo.core.load;
