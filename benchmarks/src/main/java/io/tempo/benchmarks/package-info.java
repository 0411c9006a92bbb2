/**
 * JMH benchmarks of the data's way: scanning, columns, blocks, searches. Each checks its output
 * before it is timed. Run with {@code java -jar benchmarks/target/benchmarks.jar [pattern]}; never
 * part of the tests. Programs that are run by their class measure queries ({@code QueryBenchmark})
 * and traces by id ({@code TraceByIdBenchmark}) over a directory of blocks ({@code StoredBlocks}).
 * {@code ServerBenchmark} measures a whole server, this one or another with Tempo's API, or
 * compares two jars on all shapes of traffic. {@code Soak} checks that a server is steady for an
 * hour. {@code BucketBenchmark} measures queries over days of traces in a slow bucket.
 */
package io.tempo.benchmarks;
