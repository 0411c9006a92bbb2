/**
 * Measures whole servers with Tempo's API, started by any command. {@link
 * io.tempo.benchmarks.Benchmarks} lists the benchmarks, and {@code docs/performance.md} has their
 * results. None is part of the tests.
 */
package io.tempo.benchmarks;
