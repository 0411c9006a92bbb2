/**
 * Builds the service map for the web UI, the command line and MCP, by counting the span summaries
 * in the blocks' indexes. This package does not deal with HTTP.
 */
package io.tempo.querier.diagnosis.map;
