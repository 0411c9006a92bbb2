/** Exponential back-off and intervals for work that is repeated. */
package io.tempo.core.retry;
