/**
 * The service map, for the web UI, the command line and MCP. It counts the rows of spans, and knows
 * nothing of HTTP.
 */
package io.tempo.querier.diagnosis.map;
