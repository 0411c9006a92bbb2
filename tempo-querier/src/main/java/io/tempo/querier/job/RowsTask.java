package io.tempo.querier.job;

import io.tempo.querier.diagnosis.count.RowsQuery;

/** Answers a question of a page from the rows of a place. */
public record RowsTask(RowsQuery question) implements Task<Answer.Rows> {}
