/**
 * The public query API over HTTP, gRPC and MCP: parses parameters, checks limits, calls the
 * query-frontend, and writes responses in the formats that Tempo's clients read.
 */
package io.tempo.querier.api;
