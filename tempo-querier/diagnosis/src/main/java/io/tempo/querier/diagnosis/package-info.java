/**
 * The diagnosis draws conclusions from many traces on the server, so that the web UI, the command
 * line and MCP agree. It counts every trace that a query selects, and reads a sample of them only
 * to explain the counts. Its public records are the JSON of the API, but it does not deal with
 * HTTP.
 *
 * <p>This package has the values that all subpackages share. The subpackages are listed here from
 * the most basic to the most specific:
 *
 * <ul>
 *   <li>{@code traces}: the traces that one report covers, and samples of them.
 *   <li>{@code statistics}: the tests that tell a change from chance.
 *   <li>{@code requests}: the counts of requests by time and duration.
 *   <li>{@code errors}: the groups of errors, and who is affected by each.
 *   <li>{@code changes}: what differs between the current traces and a baseline.
 *   <li>{@code incident}: the faults in a time range, and {@code alert}, which sends them to an
 *       Alertmanager.
 *   <li>{@code map}: the service map.
 * </ul>
 */
package io.tempo.querier.diagnosis;
