/**
 * What tests of all modules share: makers of traces, faulty and in-memory stand-ins, and the
 * contracts that every implementation of a seam has to pass. Each class is in the test jar of the
 * lowest module of core that it needs.
 */
package io.tempo.core.testing;
