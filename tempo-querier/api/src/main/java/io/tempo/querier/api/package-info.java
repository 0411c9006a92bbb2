/**
 * The public query API over HTTP, gRPC and MCP: parses parameters, checks limits, calls the
 * query-frontend, and writes responses in the formats that Tempo's clients read.
 *
 * <p>The main groups of classes, each with the one to read first:
 *
 * <ul>
 *   <li>Routes: {@code QueryApi} for HTTP and {@code StreamingApi} for gRPC. {@code ApiHandler}
 *       runs each HTTP request.
 *   <li>One class for each kind of query: {@code SearchApi}, {@code TraceApi}, {@code TagApi},
 *       {@code MetricsApi}, {@code DiagnosisApi} and their like.
 *   <li>Requests: {@code Parameters}, with {@code SearchParameters}, {@code MetricsParameters} and
 *       {@code QueryLimits}.
 *   <li>Answers: {@code ResponseFormat}, with {@code ProtoJson}, {@code LlmFormat} and {@code
 *       TraceResponseWriter}. Errors: {@code Failure}.
 *   <li>Tools for language models: {@code McpTools}. The protocol itself is in the package below,
 *       {@code mcp}.
 * </ul>
 */
package io.tempo.querier.api;
