/** Exponential back-off for work that is retried. */
package io.tempo.core.retry;
