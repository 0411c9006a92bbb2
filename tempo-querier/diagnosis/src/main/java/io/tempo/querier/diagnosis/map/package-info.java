/**
 * Builds the service map for the web UI, the command line and MCP, by counting the facts of spans
 * in the blocks' indexes. This package does not deal with HTTP.
 */
package io.tempo.querier.diagnosis.map;
