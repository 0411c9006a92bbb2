/**
 * Groups the errors of some traces by where and how they began, and finds who is affected by each
 * group. Read {@link io.tempo.querier.diagnosis.errors.ErrorReportBuilder} first.
 */
package io.tempo.querier.diagnosis.errors;
