/**
 * Runs whole servers on a simulated clock, bucket and Kafka, with their background work in a seeded
 * order. The servers are the production {@code TempoProcess}, configured by YAML and called over
 * HTTP and gRPC on the loopback interface.
 *
 * <p>A test class with {@code @ExtendWith(InSimulation.class)} runs in an {@link
 * io.tempo.simulation.InterceptingLoader}, which redirects the product's calls for time, random
 * numbers, background threads, the bucket and Kafka to the methods that are marked with {@link
 * io.tempo.simulation.Intercepts}. So the product needs no hooks, and a new {@code PeriodicTask} or
 * a new use of {@code System.nanoTime} is simulated without a change here.
 *
 * <p>Start with {@link io.tempo.simulation.Simulation} and {@link io.tempo.simulation.Deployment}.
 * Only one background task runs at a time. The jobs of a query run on their usual threads, while
 * the test waits for the response.
 */
package io.tempo.simulation;
