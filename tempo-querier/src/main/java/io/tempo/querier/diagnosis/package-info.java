/**
 * The diagnosis draws conclusions from many traces, so that the web UI, the command line and MCP
 * agree. It counts every trace that a query selects, and reads a sample of them only to explain
 * what it has counted. Its public records are the JSON of the API, but nothing here knows HTTP.
 *
 * <p>This package has the values that all parts share. The parts are, from the bottom up:
 *
 * <ul>
 *   <li>{@code count}: the queries that jobs run on the rows of an index, and their results.
 *   <li>{@code population}: the traces behind one answer, and samples of them.
 *   <li>{@code statistics}: the tests that tell a change from chance.
 *   <li>{@code requests}: the counts of requests by time and duration.
 *   <li>{@code errors}: the groups of errors, and who is hit by each.
 *   <li>{@code changes}: what differs between the current traces and a baseline.
 *   <li>{@code incident}: the faults in a time range, and {@code alert}, which sends them to an
 *       Alertmanager.
 *   <li>{@code map}: the service map.
 * </ul>
 */
package io.tempo.querier.diagnosis;
