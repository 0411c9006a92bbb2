/** The tasks that the diagnosis sends to queriers, their answers, and the codec of both. */
package io.tempo.querier.facts.job;
