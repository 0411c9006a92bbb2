/**
 * The model context protocol (JSON-RPC 2.0 over streamable HTTP, revision 2025-11-25), with which
 * language models find tools and documents: messages, and the documents themselves. What
 * the tools do comes from outside; nothing here knows of queries or tenants.
 */
package io.tempo.querier.api.mcp;
