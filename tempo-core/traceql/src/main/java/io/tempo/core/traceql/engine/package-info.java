/**
 * Evaluates TraceQL over {@link io.tempo.core.columns.TraceTable}s, live or stored alike.
 *
 * <p>{@link io.tempo.core.traceql.engine.QueryPlan} is made once per query and shared; {@link
 * io.tempo.core.traceql.engine.TableEvaluation} binds it to one table. Filters run first, over
 * whole columns: each becomes a bitset of spans. Only then, and only for traces that somebody
 * wants, are spansets built and the rest of the pipeline run. Semantics are those of TraceQL's
 * specification, sections 4 and 5, except that {@code attribute != literal} holds for an array if
 * some element differs, as in Tempo.
 *
 * <p>Nothing here knows where a table comes from, or what becomes of the answer.
 *
 * <p>The main groups of classes, each with the one to read first:
 *
 * <ul>
 *   <li>Filters on whole columns: {@code PredicateBinder}, with {@code Predicate}, {@code
 *       FieldTest} and {@code TextTest}.
 *   <li>Expressions on one span at a time: {@code ValueNode}, with {@code Cell} and {@code
 *       Operators}.
 *   <li>Stages: {@code StageNode}, with {@code SpansetNode}, {@code TreeRelation} and {@code
 *       Aggregator}.
 *   <li>Values for grouping and for metrics: {@code SpanKeys}, {@code SpanNumbers}. {@code
 *       MatchedValueSource} chooses among the events, links and array elements of a span.
 *   <li>The columns that a query reads and shows: {@code PlanColumns}, {@code DisplayedFields}.
 * </ul>
 */
package io.tempo.core.traceql.engine;
