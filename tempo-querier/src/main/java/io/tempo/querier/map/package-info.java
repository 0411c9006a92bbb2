/**
 * The service map, for the web UI, the command line and MCP. It rests on ordinary metrics queries
 * over all spans, which rollups answer, and knows nothing of HTTP.
 */
package io.tempo.querier.map;
