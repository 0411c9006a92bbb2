package io.tempo.querier.job;

import io.tempo.querier.diagnosis.count.RowsQuery;

/** Answers a query of the diagnosis from the rows of a source. */
public record RowsTask(RowsQuery question) implements Task<Answer.Rows> {}
