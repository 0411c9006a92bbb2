/**
 * A JUnit extension that runs Tempo and asserts on traces with TraceQL; see {@link
 * io.tempo.junit.TempoExtension}. Runs on Java 17 and depends only on JUnit. The public classes are
 * a stable API.
 */
package io.tempo.junit;
