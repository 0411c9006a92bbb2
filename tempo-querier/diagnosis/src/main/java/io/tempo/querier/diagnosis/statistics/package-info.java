/** Tests whether a difference between two samples is too large to be chance. */
package io.tempo.querier.diagnosis.statistics;
