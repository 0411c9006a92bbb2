/**
 * The cost budgets: counts the work of ingest, of queries and of an idle hour in a {@link
 * io.tempo.simulation simulation}, and compares it with {@code cost-budgets.txt}. Nothing is timed.
 *
 * <p>{@code CostBudgetsTest} starts {@code Measurement} in one JVM for each mode, which runs each
 * {@code Scenario}, and in one for the requests on generated blocks. {@code CostInterceptors}
 * count, and remove the races between threads that would change the counts. Allocation is that of
 * the heap without escape analysis. It includes the simulated bucket and Kafka, but not their real
 * clients.
 */
package io.tempo.cost;
