/**
 * Conclusions from many traces: groups of errors, who is hit by one, and what changed between two
 * sets of traces. All of it is computed from ordinary searches and trace lookups ({@link
 * io.tempo.querier.diagnosis.TraceSource}); the public records are the JSON of the API. Nothing
 * here knows HTTP, jobs or storage.
 *
 * <p>The main groups of classes, each with the one to read first:
 *
 * <ul>
 *   <li>The traces behind an answer: {@code Population}, with {@code Selection}, {@code Drawing}
 *       and {@code Sample}.
 *   <li>Counts of requests: {@code Requests}.
 *   <li>Errors: {@code ErrorGroups}, with {@code Occurrences}, {@code ErrorTimeline} and {@code
 *       ImpactSearch}.
 *   <li>What changed: {@code Changes}, with {@code CallTree}, {@code Differences} and {@code
 *       DifferingAttributes}.
 *   <li>Statistical tests: {@code TimeChange}, {@code ErrorChange}, {@code CallChange}, with {@code
 *       RankScore} and {@code RatioScore}.
 * </ul>
 */
package io.tempo.querier.diagnosis;
